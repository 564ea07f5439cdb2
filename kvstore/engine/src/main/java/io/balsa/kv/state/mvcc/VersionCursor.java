package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionRow;

/** Iterates over the keys that existed at one revision. Reads a value only when it is requested. Not thread-safe. */
public interface VersionCursor extends AutoCloseable {

  /** Moves to the next key. Returns false if there is none. */
  boolean next();

  ByteString key();

  /** The key's row in the table of newest versions, even if the key no longer exists. */
  default byte[] row() {
    return Tables.latest(key());
  }

  /** The key's version. Unless it is read {@code withValue}, a small value that its row contains may be missing. */
  VersionRow version(boolean withValue);

  /** The value of the key's {@link #version}. */
  ByteString value(VersionRow version);

  default KeyValue read() {
    VersionRow version = version(true);
    return version.toKeyValue(key(), value(version));
  }

  default KeyValue readWithoutValue() {
    return version(false).withoutValue(key()).build();
  }

  /** Reads a key for a {@code keys_only} request. As in etcd since 3.7, the result contains no lease. */
  default KeyValue readKeyOnly() {
    return readWithoutValue().toBuilder().clearLease().build();
  }

  /** Reads the key with its value and lease, or only the key. */
  default void readInto(RangeSink sink, boolean withValue) {
    VersionRow version = version(withValue);
    if (withValue) {
      sink.add(key(), version, value(version));
    } else {
      sink.add(key(), version.withoutLease(), ByteString.EMPTY);
    }
  }

  @Override
  void close();
}
