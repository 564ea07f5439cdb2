package io.balsa.kv.maintenance;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.kv.call.StreamPump;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.snapshot.SnapshotHash;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/** Splits a snapshot into etcd's messages: chunks with the number of bytes left, and a final message with the hash. */
final class SnapshotSource implements StreamPump.Source<SnapshotResponse> {
  private static final int CHUNK_BYTES = 32 * 1024;

  private final InputStream in;
  private final String version;
  private final Runnable onClose;
  private final MessageDigest hash = SnapshotHash.newDigest();
  private long bytesLeft;
  private boolean hashSent;

  /**
   * @param in contains {@code bytes} bytes, and is closed with the source
   * @param onClose called after {@code in} is closed
   */
  SnapshotSource(InputStream in, long bytes, String version, Runnable onClose) {
    this.in = in;
    this.bytesLeft = bytes;
    this.version = version;
    this.onClose = onClose;
  }

  @Override
  public @Nullable SnapshotResponse next() throws IOException {
    if (hashSent) {
      return null;
    }
    if (bytesLeft > 0) {
      byte[] chunk = new byte[(int) Math.min(CHUNK_BYTES, bytesLeft)];
      int read = in.readNBytes(chunk, 0, chunk.length);
      bytesLeft -= read;
      if (read < chunk.length) {
        throw new IOException("snapshot ended early: " + bytesLeft + " bytes are missing");
      }
      hash.update(chunk);
      return message(UnsafeByteOperations.unsafeWrap(chunk));
    }
    hashSent = true;
    return message(UnsafeByteOperations.unsafeWrap(hash.digest()));
  }

  private SnapshotResponse message(ByteString blob) {
    return SnapshotResponse.newBuilder()
        .setRemainingBytes(bytesLeft)
        .setBlob(blob)
        .setVersion(version)
        .build();
  }

  @Override
  public void close() {
    try {
      in.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      onClose.run();
    }
  }
}
