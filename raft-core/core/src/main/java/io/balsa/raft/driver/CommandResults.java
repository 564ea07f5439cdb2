package io.balsa.raft.driver;

import io.balsa.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The results of consecutive commands. Confined to the apply thread. */
final class CommandResults<R> implements StateMachine.Results<R> {
  private final List<@Nullable R> results;
  private final Runnable onResult;
  private final Runnable onStep;

  /** Maps the position of each refused command in {@link #results} to the reason. Usually empty. */
  private Map<Integer, String> refusals = Map.of();

  /**
   * @param onResult called after each command
   * @param onStep called after each step of a long command
   */
  CommandResults(int commands, Runnable onResult, Runnable onStep) {
    this.results = new ArrayList<>(commands);
    this.onResult = onResult;
    this.onStep = onStep;
  }

  @Override
  public void add(R result) {
    results.add(result);
    onResult.run();
  }

  @Override
  public void refuse(String reason) {
    if (refusals.isEmpty()) {
      refusals = new HashMap<>();
    }
    refusals.put(results.size(), reason);
    results.add(null);
    onResult.run();
  }

  @Override
  public void progress() {
    onStep.run();
  }

  int size() {
    return results.size();
  }

  @Nullable R result(int position) {
    return results.get(position);
  }

  /** Returns why the state machine has refused the command, or null if it has applied the command. */
  @Nullable String refusal(int position) {
    return refusals.isEmpty() ? null : refusals.get(position);
  }
}
