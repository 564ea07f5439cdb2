package io.balsa.kv.state.history;

import com.google.protobuf.CodedOutputStream;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * A CRC-32C of events, as etcd stores them in its bucket "key". Not thread-safe.
 *
 * <pre>
 * +--------------+----------+---------+-------------------------+------------------
 * | revision (8) | '_' (1)  | sub (8) | 't' (1), deletions only | mvccpb.KeyValue
 * +--------------+----------+---------+-------------------------+------------------
 * </pre>
 */
final class KeyBucketChecksum {
  private static final byte[] BUCKET = "key".getBytes(StandardCharsets.US_ASCII);
  private static final int KEY_BYTES = 17;
  private static final int BUFFER_BYTES = 64 << 10;

  private final CRC32C crc = new CRC32C();
  private final CodedOutputStream out =
      CodedOutputStream.newInstance(
          new CheckedOutputStream(OutputStream.nullOutputStream(), crc), BUFFER_BYTES);
  private final ByteBuffer key = ByteBuffer.allocate(KEY_BYTES + 1);

  KeyBucketChecksum() {
    crc.update(BUCKET);
  }

  void add(HistoryPosition position, EventRow event) {
    key.clear().putLong(position.revision()).put((byte) '_').putLong(position.sub());
    key.put((byte) 't');
    try {
      out.writeRawBytes(key.array(), 0, event.isDelete() ? KEY_BYTES + 1 : KEY_BYTES);
      EtcdKeyValue.write(position.revision(), event, out);
    } catch (IOException e) {
      throw new UncheckedIOException("can't happen: the output is discarded", e);
    }
  }

  /** Returns the checksum of the bucket's name and of all events so far. */
  int value() {
    try {
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("can't happen: the output is discarded", e);
    }
    return (int) crc.getValue();
  }
}
