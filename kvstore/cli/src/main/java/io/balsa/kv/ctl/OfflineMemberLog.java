package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.raft.file.FileLogAudit;
import io.balsa.raft.file.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The log of a stopped member. Locks the member's data directory until it is closed. Used by one thread. */
final class OfflineMemberLog implements AutoCloseable {
  private final Path directory;

  private final Optional<Closeable> lock;

  private OfflineMemberLog(Path directory, Optional<Closeable> lock) {
    this.directory = directory;

    this.lock = lock;
  }

  /**
   * @param path data directory of a member, or its log directory
   * @throws CtlException if the path is neither a data directory nor a log directory, or if the member is running
   */
  static OfflineMemberLog at(Path path) throws IOException {
    Path dir = path.toAbsolutePath().normalize();
    if (!Files.isDirectory(dir)) {
      throw new CtlException("the directory " + dir + " doesn't exist");
    }
    Path member = owner(dir);
    if (member != null) {
      DataDirectory.requireSupportedFormat(Disk.ofSystem(), member);
    }
    Path log = dir.equals(member) ? DataDirectory.findLog(Disk.ofSystem(), dir) : dir;
    DataDirectory.requireSupportedStore(Disk.ofSystem(), log);
    if (!FileLogAudit.isLog(Disk.ofSystem(), log)) {
      throw new CtlException(
          member != null
              ? "the log of this member is missing in "
                  + log
                  + ". At its next start, the member tries to repair itself"
              : dir + " is neither the data directory of a member nor a log directory");
    }
    return new OfflineMemberLog(log, member != null ? Optional.of(lock(member)) : Optional.empty());
  }

  /** Returns the data directory that is, or contains, the given directory. */
  private static @Nullable Path owner(Path dir) {
    Path owner = dir;
    while (owner != null && !DataDirectory.hasIdentity(owner)) {
      owner = owner.getParent();
    }
    return owner;
  }

  private static Closeable lock(Path member) throws IOException {
    return Disk.ofSystem()
        .lock(DataDirectory.filesIn(member).resolve("lock"))
        .orElseThrow(
            () -> new CtlException("the member in " + member + " is running: stop it first"));
  }

  Path directory() {
    return directory;
  }

  FileLogAudit audit() {
    return FileLogAudit.open(Disk.ofSystem(), directory);
  }

  @Override
  public void close() throws IOException {
    if (lock.isPresent()) {
      lock.get().close();
    }
  }
}
