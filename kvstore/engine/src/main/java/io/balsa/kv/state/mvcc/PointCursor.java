package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.rows.VersionRow;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** A cursor over at most one current key, found with a point lookup instead of a scan. Not thread-safe. */
final class PointCursor implements VersionCursor {
  private final ByteString key;
  private final @Nullable VersionRow version;
  private final BiFunction<ByteString, VersionRow, ByteString> values;
  private boolean passed;

  /** @param values reads the value of the key's version */
  PointCursor(
      ByteString key,
      @Nullable VersionRow version,
      BiFunction<ByteString, VersionRow, ByteString> values) {
    this.values = values;
    this.key = key;
    this.version = version;
  }

  @Override
  public boolean next() {
    boolean stands = version != null && !passed;
    passed = true;
    return stands;
  }

  @Override
  public ByteString key() {
    return key;
  }

  @Override
  public KeyValue read() {
    return current().toKeyValue(key, values.apply(key, current()));
  }

  @Override
  public KeyValue readWithoutValue() {
    return current().withoutValue(key).build();
  }

  @Override
  public void readInto(RangeSink sink, boolean withValue) {
    VersionRow read = current();
    if (withValue) {
      sink.add(key, read, values.apply(key, read));
    } else {
      sink.add(key, read.withoutLease(), ByteString.EMPTY);
    }
  }

  private VersionRow current() {
    if (version == null) {
      throw new IllegalStateException("the cursor is not on a key");
    }
    return version;
  }

  @Override
  public void close() {}
}
