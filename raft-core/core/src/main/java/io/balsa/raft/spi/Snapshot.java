package io.balsa.raft.spi;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A captured state. A background thread calls {@link #writeTo}, possibly several times, while the state machine
 * continues to apply entries. It then calls {@link #close}.
 */
@FunctionalInterface
public interface Snapshot extends AutoCloseable {
  /** Like {@link #ofFiles(Path, Consumer)}, without a verifier. */
  static Snapshot ofFiles(Path directory) {
    return ofFiles(directory, file -> {});
  }

  /**
   * Returns a snapshot of the files in a directory, such as a checkpoint of hard links. The files must not change.
   * {@link #close} deletes the directory; after a crash, the state machine must do so.
   *
   * @param verifier called on a background thread before a file is read; throws an exception if the file is corrupt
   * @throws IllegalArgumentException if there is a subdirectory, or a name doesn't match {@code \w[\w.-]{0,200}}
   * @throws io.balsa.raft.model.StorageException if the directory can't be read
   */
  static Snapshot ofFiles(Path directory, Consumer<Path> verifier) {
    return new FileSet(directory, verifier);
  }

  /**
   * Durably writes the files of a snapshot from {@link #ofFiles} into an empty directory, for {@link StateMachine#restore}.
   *
   * @throws IOException if a name, size or checksum is invalid, or a write fails. Some files may then remain
   */
  static void restoreFiles(DataInputStream snapshot, Path directory) throws IOException {
    FileSet.restore(snapshot, directory);
  }

  void writeTo(DataOutputStream sink) throws IOException;

  /**
   * Opens a stream with the bytes that {@link #writeTo} writes, if this snapshot can. Worthwhile for a large
   * {@link DurableStateMachine}: the node reads the stream as fast as a follower receives it, on changing threads, whereas
   * {@code writeTo} occupies a thread for the whole transfer. The caller closes the stream before the snapshot.
   */
  default Optional<InputStream> open() throws IOException {
    return Optional.empty();
  }

  /** Returns the number of bytes that {@link #writeTo} writes, or 0 if unknown. Only used to report progress. */
  default long sizeBytes() {
    return 0;
  }

  /** Releases the resources of the capture, such as a checkpoint directory. */
  @Override
  default void close() {}
}
