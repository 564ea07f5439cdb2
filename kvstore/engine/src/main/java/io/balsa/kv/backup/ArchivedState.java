package io.balsa.kv.backup;

import io.balsa.kv.model.DataOrigin;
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
  private long knownRevision;
  private @Nullable Reached reached;

  /** The time and the checkpoint at which the replay has ended, and the highest revision that the archive shows. */
  public record Reached(long timeMillis, Checkpoint checkpoint, long highestRevision) {}

  public ArchivedState(
      Archive archive, TimelineReader timeline, Moment moment, Consumer<LogPoint> onProgress) {
    this.archive = archive;
    this.timeline = timeline;
    this.moment = moment;
    this.onProgress = onProgress;
  }

  /**
   * Makes the replay fail if a timeline begins above this revision, unless it is 0. That happens if the options of an earlier restore were
   * left in a script, which would roll the restored cluster back.
   */
  public void requireNoTimelineAfter(long revision) {
    knownRevision = revision;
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
    if (knownRevision > 0
        && ArchivedRevisions.hasTimelineAfter(
            archive, Math.max(knownRevision, replay.revision()))) {
      throw new IOException(
          ("the archive has a history that is newer than --bump-revision=%d. Nothing was changed."
                  + " If a cluster was already restored with these options, repeating them discards its changes. If it still runs, start this member of it"
                  + " with an empty directory and --balsa-refill-empty-directory. To restore again on purpose, omit --bump-revision")
              .formatted(knownRevision));
    }
    long highest = Math.max(replay.revision(), ArchivedRevisions.highest(archive));
    reached = new Reached(replay.position().timeMillis(), Checkpoint.of(state), highest);
  }

  public Reached reached() {
    return Objects.requireNonNull(reached, "the archive wasn't replayed");
  }

  @Override
  public String hash() {
    Checkpoint end = reached().checkpoint();
    return timeline.id() + "/" + end.index() + "/" + end.hash();
  }

  /** The archive names only the cluster that has written the timeline. */
  @Override
  public DataOrigin origin() {
    try {
      return DataOrigin.OWN.ofCopyFrom(timeline.head().cluster());
    } catch (IOException damaged) {
      return DataOrigin.UNDATED; // The replay needs no head.
    }
  }

  @Override
  public long highestRevision() {
    return reached().highestRevision();
  }

  @Override
  public boolean knowsLaterHistories() {
    return true;
  }

  @Override
  public List<Alarm> alarms() {
    return List.of();
  }
}
