package io.balsa.kv.server.grpc;

import io.netty.buffer.ByteBuf;

/** Reads the lengths of the gRPC messages in a stream's data, before the messages are complete. Not thread-safe. */
final class MessageLengths {
  /** The compression flag and the length. */
  static final int PREFIX_BYTES = 5;

  private long missingBytes;
  private long prefix;
  private int prefixBytes;

  /**
   * Scans the next data of the stream and returns the length of the largest message that begins in it; 0 if none does.
   */
  long scan(ByteBuf data) {
    long largest = 0;
    int at = data.readerIndex();
    while (at < data.writerIndex()) {
      if (missingBytes > 0) {
        int body = (int) Math.min(missingBytes, data.writerIndex() - at);
        missingBytes -= body;
        at += body;
        continue;
      }
      prefix = prefix << 8 | data.getUnsignedByte(at++);
      if (++prefixBytes == PREFIX_BYTES) {
        missingBytes = prefix & 0xffff_ffffL;
        largest = Math.max(largest, missingBytes);
        prefixBytes = 0;
        prefix = 0;
      }
    }
    return largest;
  }

  /** Whether the end of the last message hasn't arrived yet. */
  boolean isIncomplete() {
    return missingBytes > 0 || prefixBytes > 0;
  }
}
