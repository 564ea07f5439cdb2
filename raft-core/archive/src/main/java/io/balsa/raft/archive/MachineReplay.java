package io.balsa.raft.archive;

import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotParts;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Replays an archive into a state machine in the same way as a restore. Not thread-safe. */
final class MachineReplay<S> implements ArchiveVerifier.Replay<S> {
  private final StateMachine<?> machine;
  private final Supplier<S> summary;
  private @Nullable ArchiveCursor cursor;

  MachineReplay(StateMachine<?> machine, Supplier<S> summary) {
    this.machine = machine;
    this.summary = summary;
  }

  @Override
  public void restore(TimelineReader timeline, ArchivedObject snapshot) throws IOException {
    cursor = timeline.restoreSnapshot(machine, snapshot);
  }

  /**
   * Replays the archived entries through the index. The archived log may end earlier, because a snapshot can be uploaded before
   * the entries that it covers.
   */
  @Override
  public LogPoint advance(long lastIndex) throws IOException {
    return Objects.requireNonNull(cursor, "no snapshot was restored")
        .replayAvailable(machine, lastIndex)
        .point();
  }

  @Override
  public S summarize() {
    return summary.get();
  }

  static OptionalLong checksum(StateMachine<?> machine) {
    if (machine instanceof DurableStateMachine<?> durable) {
      return durable.checksum();
    }
    CRC32C crc = new CRC32C();
    try (Snapshot state = machine.capture()) {
      SnapshotParts.split(state, 1 << 16, part -> crc.update(part.asByteBuffer()));
    } catch (IOException e) {
      throw new UncheckedIOException("the state machine can't write a snapshot", e);
    }
    return OptionalLong.of(crc.getValue());
  }
}
