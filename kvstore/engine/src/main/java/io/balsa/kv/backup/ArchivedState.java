package io.balsa.kv.backup;

import io.balsa.kv.snapshot.StateSource;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The state of a moment in an archive, as the origin of a new cluster. Not thread-safe. */
public final class ArchivedState implements StateSource {
  private final Archive archive;
  private final TimelineReader timeline;
  private final Moment moment;
  private final Consumer<LogPoint> onProgress;
  private long chosenBump;
  private @Nullable Reached reached;

  /** The time and the checkpoint at which the replay has ended, and the number that a restore adds to the revision by default. */
  public record Reached(long timeMillis, Checkpoint checkpoint, long bump) {}

  public ArchivedState(
      Archive archive, TimelineReader timeline, Moment moment, Consumer<LogPoint> onProgress) {
    this.archive = archive;
    this.timeline = timeline;
    this.moment = moment;
    this.onProgress = onProgress;
  }

  /**
   * Sets the increase of the revision that the operator has chosen. The replay then fails if the increase is positive, but may
   * reuse archived revisions. That happens if the options of an earlier restore were left in a script, which would also roll the
   * restored cluster back.
   */
  public void requireSafe(long bump) {
    chosenBump = bump;
  }

  @Override
  public <T> T createState(
      RaftRuntime runtime, Path directory, KvStateConfig config, Progress progress, Supplier<T> use)
      throws IOException {
    try (KvStateMachine state = KvStateMachine.open(directory, config)) {
      replayInto(state);
      state.flush();
    }
    return use.get();
  }

  /** Replaces the content of a state machine with the archived state of the chosen moment, using an {@link ArchiveReplay}. */
  public void replayInto(KvStateMachine state) throws IOException {
    ArchiveReplay replay = new ArchiveReplay(timeline, state, onProgress);
    replay.restore(moment);
    if (replay.revision() > moment.revision()) {
      throw new IOException(
          ("the cluster never stopped at revision %d, because several leases expired together."
                  + " Use --index=%d for the state before, or --revision=%d for the state after")
              .formatted(moment.revision(), replay.position().index() - 1, replay.revision()));
    }
    long bump = ArchivedRevisions.bumpBeyond(archive, replay.revision());
    if (chosenBump > 0 && chosenBump < bump) {
      throw new IOException(
          ("--bump-revision=%d may reuse revisions that clients have seen: set at least %d. Nothing was changed."
                  + " If a cluster was already restored with these options, that discards its changes. To keep them, restore its"
                  + " timeline ('balsactl backup status'), or, if it still runs, start this member of it with an empty directory and --balsa-refill-empty-directory")
              .formatted(chosenBump, bump));
    }
    reached = new Reached(replay.position().timeMillis(), Checkpoint.of(state), bump);
  }

  public Reached reached() {
    return Objects.requireNonNull(reached, "the archive wasn't replayed");
  }

  @Override
  public String hash() {
    Checkpoint end = reached().checkpoint();
    return timeline.id() + "/" + end.index() + "/" + end.hash();
  }

  @Override
  public long defaultBump() {
    return reached().bump();
  }

  @Override
  public List<Alarm> alarms() {
    return List.of();
  }
}
