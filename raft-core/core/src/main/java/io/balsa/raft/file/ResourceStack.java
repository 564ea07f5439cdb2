package io.balsa.raft.file;

import io.balsa.raft.model.StorageException;
import java.util.ArrayDeque;
import java.util.Deque;

/** Closes resources in reverse order, even if closing some of them fails. Not thread-safe. */
final class ResourceStack implements AutoCloseable {
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  <T extends AutoCloseable> T with(T part) {
    opened.push(part);
    return part;
  }

  /** Transfers the ownership of all resources to the caller. */
  void detach() {
    opened.clear();
  }

  /** Closes all resources. Throws the first exception, and adds later ones as suppressed exceptions. */
  @Override
  public void close() {
    StorageException failure = null;
    while (!opened.isEmpty()) {
      try {
        opened.pop().close();
      } catch (Exception e) {
        if (failure == null) {
          failure =
              e instanceof StorageException storageException
                  ? storageException
                  : new StorageException("can't close the log: " + e, e);
        } else {
          failure.addSuppressed(e);
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }
}
