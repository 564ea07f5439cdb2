package io.balsa.kv.rpc.wire;

import com.google.protobuf.CodedOutputStream;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;

/**
 * The first bytes of a {@link MessageBundle}, and of a placeholder of {@link DeferredMessages}:
 * a zero, which never starts a Protobuf message, and 16 random bytes per
 * process. Clients never receive the mark, so they can't store a value that looks like a bundle.
 */
final class BundleMark {
  static final int BYTES = 1 + 2 * Long.BYTES;

  private static final byte[] MARK = new byte[BYTES];
  private static final long FIRST;
  private static final long SECOND;

  static {
    new SecureRandom().nextBytes(MARK);
    MARK[0] = 0;
    FIRST = ByteBuffer.wrap(MARK).getLong(1);
    SECOND = ByteBuffer.wrap(MARK).getLong(1 + Long.BYTES);
  }

  private BundleMark() {}

  static void writeTo(CodedOutputStream target) throws IOException {
    target.writeRawBytes(MARK);
  }

  /** Whether the buffer contains the mark at this index. */
  static boolean isAt(ByteBuf buffer, int index) {
    return buffer.writerIndex() - index >= BYTES
        && buffer.getByte(index) == 0
        && buffer.getLong(index + 1) == FIRST
        && buffer.getLong(index + 1 + Long.BYTES) == SECOND;
  }
}
