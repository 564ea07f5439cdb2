package io.balsa.kv.ctl;

import io.balsa.raft.file.FileLogAudit;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.spi.LogStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;

/**
 * Builds a new log from the readable entries of a damaged log. The damaged log isn't deleted. Stateless.
 */
final class LogRebuild {
  /*
   * The new log is written next to the old log. Then the old log is renamed, and the new log is moved to the old log's
   * path. After a crash between the two renames, the member has no log and refuses to start. The old log is never
   * deleted.
   */
  private LogRebuild() {}

  /** Replaces the damaged log with its readable entries, and returns the new path of the damaged log. */
  static Path replace(Path directory, FileLogAudit audit) throws IOException {
    Optional<Bytes> identity = audit.identity(); // Without it, the log would count as restored.
    Path rebuilt = directory.resolveSibling(directory.getFileName() + ".rebuilding");
    Disk.ofSystem().deleteAll(rebuilt);
    try (LogStore store = FileLogStore.at(rebuilt)) {
      identity.ifPresent(store::writeIdentity);
      audit.groups().forEach((group, old) -> write(store, audit, group, old));
    }
    Path retained = directory.resolveSibling(directory.getFileName() + ".damaged-1");
    for (int i = 2; Files.exists(retained); i++) {
      retained = directory.resolveSibling(directory.getFileName() + ".damaged-" + i);
    }
    Files.move(directory, retained, StandardCopyOption.ATOMIC_MOVE);
    Files.move(rebuilt, directory, StandardCopyOption.ATOMIC_MOVE);
    Disk.ofSystem().force(directory.resolveSibling("."));
    return retained;
  }

  /**
   * Writes the new log of a group. Continues the old log's incarnation numbers, because the transfer ids derived from
   * them must stay unique.
   */
  private static void write(LogStore store, FileLogAudit audit, GroupId group, RestoredState old) {
    while (store.open(group).incarnation() < old.incarnation()) {}
    store.persist(
        List.of(
            new PersistBatch(
                group,
                1,
                Optional.of(afterLoss(old.hardState())),
                Optional.of(old.base()),
                List.of())));
    audit.readChunks(
        group,
        old.base().index() + 1,
        old.lastIndex() + 1,
        chunk ->
            store.persist(
                List.of(new PersistBatch(group, 1, Optional.empty(), Optional.empty(), chunk))));
  }

  /**
   * Returns a hard state that makes the member vote as if its log still contained the lost entries, because it may have
   * acknowledged them. The end of the old log is unknown, so the member votes only for candidates whose last entry has
   * a higher term than the member had at the repair.
   */
  private static HardState afterLoss(HardState old) {
    EntryId acknowledged = new EntryId(old.term(), Long.MAX_VALUE);
    return acknowledged.compareTo(old.lostThrough()) > 0
        ? new HardState(old.term(), old.votedFor(), acknowledged)
        : old;
  }
}
