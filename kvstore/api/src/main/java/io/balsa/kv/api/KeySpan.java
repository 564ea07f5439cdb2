package io.balsa.kv.api;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.WatchCreateRequest;

/**
 * A key or a range of keys, as the API of etcd represents it.
 *
 * @param end the first key after the range; empty for a single key; a zero byte if the range has no end
 */
public record KeySpan(ByteString key, ByteString end) {
  /** A single zero byte: the smallest key. As a range end, it means that the range has no upper bound. */
  public static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  public static final KeySpan ALL = new KeySpan(ZERO, ZERO);

  public static KeySpan of(String key) {
    return new KeySpan(ByteString.copyFromUtf8(key), ByteString.EMPTY);
  }

  public static KeySpan ofPrefix(String prefix) {
    return ofPrefix(ByteString.copyFromUtf8(prefix));
  }

  /** Returns the range of all keys with a prefix; all keys if it is empty. */
  public static KeySpan ofPrefix(ByteString prefix) {
    byte[] end = prefix.toByteArray();
    for (int i = end.length - 1; i >= 0; i--) {
      if (end[i] != (byte) 0xff) {
        end[i]++;
        return new KeySpan(prefix, ByteString.copyFrom(end, 0, i + 1));
      }
    }
    return prefix.isEmpty() ? ALL : new KeySpan(prefix, ZERO);
  }

  public RangeRequest.Builder range() {
    return RangeRequest.newBuilder().setKey(key).setRangeEnd(end);
  }

  public DeleteRangeRequest.Builder delete() {
    return DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(end);
  }

  public WatchCreateRequest.Builder watch() {
    return WatchCreateRequest.newBuilder().setKey(key).setRangeEnd(end);
  }
}
