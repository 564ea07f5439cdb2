package io.balsa.kv.embedded;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.raft.model.Bytes;

/** Builds requests of the etcd v3 API. Stateless. */
final class Requests {
  /** The keys from {@code from} (inclusive) to {@code end} (exclusive). With an empty end, only the key {@code from}. */
  record Keys(ByteString from, ByteString end) {
    static Keys one(String key) {
      return new Keys(ByteString.copyFromUtf8(key), ByteString.EMPTY);
    }

    static Keys withPrefix(String prefix) {
      KeyRange range = KeyRange.prefix(Bytes.utf8(prefix));
      return new Keys(
          ByteString.copyFrom(range.key().asByteBuffer()),
          ByteString.copyFrom(range.end().asByteBuffer()));
    }
  }

  private Requests() {}

  static PutRequest put(String key, Bytes value, long lease) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(value.asByteBuffer()))
        .setLease(lease)
        .build();
  }

  static RangeRequest range(Keys keys) {
    return RangeRequest.newBuilder().setKey(keys.from()).setRangeEnd(keys.end()).build();
  }

  static DeleteRangeRequest delete(Keys keys) {
    return DeleteRangeRequest.newBuilder().setKey(keys.from()).setRangeEnd(keys.end()).build();
  }
}
