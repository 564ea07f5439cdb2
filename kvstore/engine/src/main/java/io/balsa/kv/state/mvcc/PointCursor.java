package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.VersionRow;
import java.util.Objects;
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
    boolean hasNext = version != null && !passed;
    passed = true;
    return hasNext;
  }

  @Override
  public ByteString key() {
    return key;
  }

  @Override
  public VersionRow version(boolean withValue) {
    return Objects.requireNonNull(version, "the cursor is not on a key");
  }

  @Override
  public ByteString value(VersionRow found) {
    return values.apply(key, found);
  }

  @Override
  public void close() {}
}
