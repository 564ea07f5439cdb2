package io.balsa.raft.server.divergence;

import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.comparison.Comparison.Entries;
import io.balsa.raft.comparison.ComparisonCommand.Begin;
import io.balsa.raft.comparison.ComparisonState;
import io.balsa.raft.comparison.Standing;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.Snapshot;
import java.util.Optional;
import java.util.function.Supplier;

/** Checks the replay of an archive against the verdicts in it. Confined to the thread of the restore. */
public final class RestoreCheck implements ComparisonState.Observer {
  private final ComparisonState state;
  private final Findings findings;
  private final ReplayCheck replay;

  RestoreCheck(String group, SessionStateMachine<?> machine, ReplayCheck replay) {
    this.state = machine.comparisonState();
    this.findings = new Findings(group, machine.describeClass());
    this.replay = replay;
    state.observe(this);
  }

  /**
   * Call it after the replay, and before the state is stored.
   *
   * @throws InvalidConfigException if the results or the state aren't those that the archived group had
   */
  public void requireAgreement() {
    Optional<Entries> contradiction = state.comparison().contradiction().or(replay::contradiction);
    if (contradiction.isPresent()) {
      throw new InvalidConfigException(findings.contradictedArchive(contradiction.get()));
    }
  }

  @Override
  public void onRound(Comparison begun, Begin begin) {
    replay.onRound(begun, begin);
  }

  @Override
  public void onLoaded(Comparison loaded, ComparisonState.Summary summary) {
    replay.onLoaded(loaded);
  }

  @Override
  public void onChange() {
    replay.onChange(state.comparison());
  }

  @Override
  public void onSuperseded(SnapshotMeta meta, Supplier<Snapshot> former) {}

  @Override
  public Standing standing() {
    return Standing.LOADED;
  }

  @Override
  public boolean isQuarantined() {
    return false;
  }
}
