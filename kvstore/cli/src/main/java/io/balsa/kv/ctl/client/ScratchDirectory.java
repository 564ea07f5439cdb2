package io.balsa.kv.ctl.client;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A private directory for a copy of the store, which is decrypted and has the password hashes. It is deleted when it is closed, also
 * by Ctrl-C or SIGTERM. Its process locks a file in it, so that the next command recognizes and deletes the directory of a killed
 * one. Thread-safe.
 */
public final class ScratchDirectory implements AutoCloseable {
  private static final String PREFIX = "balsactl-";
  private static final String LOCK = "in-use";
  private static final String CONTENT = "work";

  /**
   * The directories of this process, by name. Their locks must not be probed, because closing any descriptor of a file releases the
   * process's lock. Guarded by the class.
   */
  private static final Map<String, ScratchDirectory> open = new HashMap<>();

  static {
    Runtime.getRuntime().addShutdownHook(new Thread(ScratchDirectory::closeAll, "cleanup"));
  }

  private final Path root;
  private final FileChannel lock;

  private ScratchDirectory(Path root, FileChannel lock) {
    this.root = root;
    this.lock = lock;
  }

  public static synchronized ScratchDirectory create(Path parent) throws IOException {
    Path root = Files.createTempDirectory(parent, PREFIX);
    Path unlocked = root.resolve(LOCK + ".new");
    var created = new ScratchDirectory(root, FileChannel.open(unlocked, CREATE_NEW, WRITE));
    open.put(nameOf(root), created);
    Files.createDirectory(created.path());
    if (tryLock(created.lock)) {
      Files.move(unlocked, root.resolve(LOCK));
      deleteAbandoned(parent, Files.getOwner(root));
    }
    return created;
  }

  /** Returns the directory, which is empty at first. */
  public Path path() {
    return root.resolve(CONTENT);
  }

  /** Returns false if another process has the lock, or if the file system has no locks. */
  private static boolean tryLock(FileChannel file) {
    try {
      return Optional.ofNullable(file.tryLock()).isPresent();
    } catch (IOException _) {
      return false;
    }
  }

  /** The command doesn't depend on this, so whatever can't be listed or deleted is left for the next one. */
  private static void deleteAbandoned(Path parent, UserPrincipal user) {
    try (DirectoryStream<Path> candidates = Files.newDirectoryStream(parent, PREFIX + "*")) {
      candidates.forEach(candidate -> deleteIfAbandoned(candidate, user));
    } catch (IOException | DirectoryIteratorException _) {
      // A shared directory may be writable without being readable.
    }
  }

  private static void deleteIfAbandoned(Path root, UserPrincipal user) {
    try {
      // Another user could replace a directory of theirs with a link during the deletion.
      if (!open.containsKey(nameOf(root))
          && Files.isDirectory(root, NOFOLLOW_LINKS)
          && Files.getOwner(root, NOFOLLOW_LINKS).equals(user)) {
        try (FileChannel lock = FileChannel.open(root.resolve(LOCK), WRITE, NOFOLLOW_LINKS)) {
          if (!tryLock(lock)) {
            return;
          }
          deleteContent(root);
        }
        Disk.ofSystem().deleteAll(root);
      }
    } catch (IOException _) {
      // It has no lock file, so it isn't ours. Or another command is deleting it.
    }
  }

  /** Leaves the lock file, so that the next command finishes an interrupted deletion. */
  private static void deleteContent(Path root) throws IOException {
    Path deleted = root.resolve(CONTENT + ".deleted");
    if (Files.exists(root.resolve(CONTENT))) {
      // Rename the directory first, so that a database that is still open can't add files during
      // the deletion.
      Files.move(root.resolve(CONTENT), deleted);
    }
    Disk.ofSystem().deleteAll(deleted);
  }

  private static String nameOf(Path root) {
    return String.valueOf(root.getFileName());
  }

  private static synchronized void closeAll() {
    Map.copyOf(open).values().forEach(ScratchDirectory::close);
  }

  @Override
  public void close() {
    synchronized (ScratchDirectory.class) {
      if (!open.remove(nameOf(root), this)) {
        return;
      }
      try {
        try (lock) {
          deleteContent(root);
          Files.deleteIfExists(root.resolve(LOCK));
        }
        Disk.ofSystem().deleteAll(root);
      } catch (IOException e) {
        throw new UncheckedIOException("can't delete the temporary directory " + root, e);
      }
    }
  }
}
