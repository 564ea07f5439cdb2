package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.rows.Tables;

/** Iterates over the keys that existed at one revision. Reads a value only when it is requested. Not thread-safe. */
public interface VersionCursor extends AutoCloseable {

  /** Moves to the next key. Returns false if there is none. */
  boolean next();

  ByteString key();

  /** The key's row in the table of newest versions, even if the key no longer exists. */
  default byte[] row() {
    return Tables.latest(key());
  }

  KeyValue read();

  KeyValue readWithoutValue();

  /** Reads a key for a {@code keys_only} request. As in etcd since 3.7, the result contains no lease. */
  default KeyValue readKeyOnly() {
    return readWithoutValue().toBuilder().clearLease().build();
  }

  /** Reads the key with its value and lease, or only the key. */
  void readInto(RangeSink sink, boolean withValue);

  @Override
  void close();
}
