package io.balsa.raft.spi;

import io.balsa.raft.model.MayGrow;
import io.balsa.raft.model.NodeId;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A captured state. A background thread calls {@link #writeTo}, possibly several times, while the state machine
 * continues to apply entries, or restores another snapshot. It then calls {@link #close}, possibly minutes later.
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
   * <p>Pass the stream of {@code restore} itself, not a wrapper. A {@link DurableStateMachine} then gets hard links to the received
   * files, which take no time and no space. It may rename and delete the files, but must not write to them, because a restore
   * after a crash uses them again.
   *
   * @throws IOException if a name, size or checksum is invalid, or a write fails. Some files may then remain
   */
  static void restoreFiles(DataInputStream snapshot, Path directory) throws IOException {
    FileSet.restore(snapshot, directory);
  }

  /**
   * @throws io.balsa.raft.model.InvalidConfigException if this version of the application can't store the state. The node
   *     then skips the snapshot, and keeps its log
   */
  void writeTo(DataOutputStream sink) throws IOException;

  /**
   * Opens a stream with the bytes that {@link #writeTo} writes, if this snapshot can. Worthwhile for a large
   * {@link DurableStateMachine}: the node reads the stream as fast as a follower receives it, on changing threads, whereas
   * {@code writeTo} occupies a thread for the whole transfer. A follower also reads its own state this way, to find the
   * parts that the leader needn't send, so {@code skip} should be fast. The caller may open several streams, and closes them
   * before the snapshot.
   */
  default Optional<InputStream> open() throws IOException {
    return Optional.empty();
  }

  /** Returns the number of bytes that {@link #writeTo} writes, or 0 if unknown. A wrapper of {@link #ofFiles} must forward it. */
  default long sizeBytes() {
    return 0;
  }

  /** Releases the resources of the capture, such as a checkpoint directory. */
  @Override
  default void close() {}

  /**
   * The progress of a snapshot's transfer. All sizes are 0 until the receiver has written the first chunk.
   *
   * @param totalBytes the {@linkplain #sizeBytes size} of the snapshot, or 0 if unknown
   * @param writtenBytes the bytes that the receiver has written
   * @param reusedBytes the part of {@code writtenBytes} that wasn't sent, because the receiver already had it
   */
  @MayGrow
  record Transfer(NodeId from, NodeId to, long totalBytes, long writtenBytes, long reusedBytes) {}
}
