package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.StorageException;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Converts exceptions of RocksDB. Stateless. */
@Internal
public final class RocksFailures {
  private RocksFailures() {}

  /** Returns a {@link DataCorruptionException} if a file is corrupt or missing, else a {@code StorageException}. */
  public static StorageException of(String what, RocksDBException e) {
    String message = what + ": " + e.getMessage();
    return isDamage(e) ? new DataCorruptionException(message, e) : new StorageException(message, e);
  }

  /** Like {@link #of}, but the exception is retryable if the disk is full. Use this only for repeatable operations. */
  public static StorageException ofRepeatable(String what, RocksDBException e) {
    Status status = e.getStatus();
    boolean isFull = status != null && status.getSubCode() == Status.SubCode.NoSpace;
    return isFull ? new StorageException.Retryable(what + ": " + e.getMessage(), e) : of(what, e);
  }

  private static boolean isDamage(RocksDBException e) {
    Status status = e.getStatus();
    if (status == null) {
      return false;
    }
    String message = String.valueOf(e.getMessage());
    return switch (status.getCode()) {
      case Corruption -> true;
      case IOError -> message.contains("No such file or directory");
      case InvalidArgument -> message.contains("does not exist (create_if_missing is false)");
      default -> false;
    };
  }
}
