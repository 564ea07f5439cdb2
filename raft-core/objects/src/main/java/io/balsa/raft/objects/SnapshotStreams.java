package io.balsa.raft.objects;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the failure of a snapshot's stream, which codecs wrap in their own exceptions. The node must tell a full or damaged
 * disk from a state that this version can't store or read. Not thread-safe.
 */
final class SnapshotStreams {
  private @Nullable Exception failure;

  OutputStream watch(OutputStream sink) {
    return new OutputStream() {
      @Override
      public void write(int oneByte) throws IOException {
        write(new byte[] {(byte) oneByte}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        if (failure != null) {
          throw new IOException("an earlier write has failed");
        }
        try {
          sink.write(bytes, offset, length);
        } catch (IOException | RuntimeException e) {
          failure = e;
          throw e;
        }
      }
    };
  }

  InputStream watch(InputStream source) {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = readNBytes(1);
        return one.length == 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        try {
          return source.read(bytes, offset, length);
        } catch (IOException | RuntimeException e) {
          failure = e;
          throw e;
        }
      }
    };
  }

  void rethrowFailure() throws IOException {
    if (failure instanceof IOException checked) {
      throw checked;
    } else if (failure instanceof RuntimeException unchecked) {
      throw unchecked;
    }
  }
}
