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
  private final Runnable onProgress;

  /** Maps the position of each refused command in {@link #results} to the reason. Usually empty. */
  private Map<Integer, String> refusals = Map.of();

  /** @param onProgress called after each command, and after each step of a long one */
  CommandResults(int commands, Runnable onProgress) {
    this.results = new ArrayList<>(commands);
    this.onProgress = onProgress;
  }

  @Override
  public void add(R result) {
    results.add(result);
    onProgress.run();
  }

  @Override
  public void refuse(String reason) {
    if (refusals.isEmpty()) {
      refusals = new HashMap<>();
    }
    refusals.put(results.size(), reason);
    results.add(null);
    onProgress.run();
  }

  @Override
  public void progress() {
    onProgress.run();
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
