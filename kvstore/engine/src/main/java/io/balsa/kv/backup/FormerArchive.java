package io.balsa.kv.backup;

import io.balsa.kv.proto.admin.MoveMark;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Writes a mark into the archive that a cluster has moved away from, so that a restore from it isn't mistaken for the latest
 * state. Thread-safe.
 */
final class FormerArchive implements AutoCloseable {
  /**
   * How long to wait for the former archive. A cluster often moves because that archive is gone or hangs, which must not keep it
   * from archiving.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final RaftRuntime runtime;
  private final BackupConfig config;
  private final RaftRuntime.Pool pool;

  FormerArchive(RaftRuntime runtime, BackupConfig config) {
    this.runtime = runtime;
    this.config = config;
    this.pool = runtime.pool("kv-backup-former", 1);
  }

  /**
   * Writes the note "moved" into the archive at the row's URL, unless that is the present archive. Waits up to 3 s for the write.
   *
   * @throws IOException if the present archive can't be listed; nothing is then marked
   */
  Optional<MoveMark> mark(TimelineRow row, Archive present) throws IOException {
    if (row.getUrl().isEmpty() || row.getUrl().equals(config.url()) || contains(present, row)) {
      return Optional.empty();
    }
    var error = CompletableFuture.supplyAsync(() -> tryMark(row), pool);
    boolean isDone;
    try {
      isDone = runtime.await(error, TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      isDone = false;
    }
    return Optional.of(
        MoveMark.newBuilder()
            .setUrl(row.getUrl())
            .setError(isDone ? error.join() : "no response within " + TIMEOUT.toSeconds() + " s")
            .build());
  }

  /**
   * Returns whether the archive has snapshots of the row's timeline. Comparing URLs wouldn't suffice, because two URLs can name
   * one location.
   */
  private static boolean contains(Archive archive, TimelineRow row) throws IOException {
    return !archive.read(row.getId()).snapshots().isEmpty();
  }

  /** Marks the former archive as moved. Returns the error, or the empty string on success. */
  private String tryMark(TimelineRow row) {
    try {
      config.locations().apply(row.getUrl()).markMoved(row.getId(), config.url());
      return "";
    } catch (IOException | RuntimeException e) {
      return e.toString();
    }
  }

  @Override
  public void close() {
    pool.shutdown();
  }
}
