package io.balsa.raft.archive;

import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.spi.StateMachine;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Reads a snapshot part by part. A state machine receives only bytes whose checksum was verified. */
final class SnapshotDownload extends InputStream {
  private final ReadAhead objects;
  private final ObjectCodec.Manifest manifest;
  private ByteBuffer part = ByteBuffer.allocate(0);
  private long nextPart;
  private @Nullable IOException failure;

  SnapshotDownload(Archive archive, ObjectCodec.Manifest manifest) {
    this.objects = new ReadAhead(archive);
    this.manifest = manifest;
  }

  /**
   * Restores the state machine from the snapshot. If the download of a part fails, throws that exception, even if the state
   * machine wraps or ignores it.
   */
  void restore(StateMachine<?> machine) throws IOException {
    try {
      machine.restore(manifest.meta(), new DataInputStream(new BufferedInputStream(this)));
    } catch (IOException | RuntimeException e) {
      if (failure == null && e instanceof UnsupportedFormatException) {
        throw new IOException("can't restore the archive: " + e.getMessage(), e);
      } else if (failure == null) {
        throw e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  @Override
  public int read() throws IOException {
    return fill() ? Byte.toUnsignedInt(part.get()) : -1;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, part.remaining());
    part.get(target, offset, count);
    return count;
  }

  private boolean fill() throws IOException {
    try {
      for (; !part.hasRemaining() && nextPart < manifest.parts(); nextPart++) {
        part = objects.get(manifest.partPrefix() + nextPart, body -> body);
        // Prefetches the remaining parts. The size of this part is an upper bound for theirs.
        objects.expect(
            LongStream.range(nextPart + 1, manifest.parts())
                .mapToObj(later ->
                    new ReadAhead.Wanted(manifest.partPrefix() + later, part.remaining())));
      }
      return part.hasRemaining();
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }
}
