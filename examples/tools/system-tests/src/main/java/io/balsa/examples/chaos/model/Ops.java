package io.balsa.examples.chaos.model;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;

/** Builds the operations and conditions of transactions, each for one key. Stateless. */
public final class Ops {
  private Ops() {}

  public static RequestOp put(String key, String value) {
    return put(key, value, 0);
  }

  public static RequestOp put(String key, String value, long lease) {
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(lease);
    return RequestOp.newBuilder()
        .setRequestPut(put.setValue(ByteString.copyFromUtf8(value)))
        .build();
  }

  public static RequestOp delete(String key) {
    return RequestOp.newBuilder().setRequestDeleteRange(KeySpan.of(key).delete()).build();
  }

  public static RequestOp get(String key) {
    return RequestOp.newBuilder().setRequestRange(KeySpan.of(key).range()).build();
  }

  public static RequestOp serializableGet(String key) {
    return RequestOp.newBuilder()
        .setRequestRange(KeySpan.of(key).range().setSerializable(true))
        .build();
  }

  /** Returns a condition to which the caller adds the operand. Its relation is equality, unless the caller sets another one. */
  public static Compare.Builder compare(String key, Compare.CompareTarget target) {
    return Compare.newBuilder().setKey(ByteString.copyFromUtf8(key)).setTarget(target);
  }

  public static Compare modIs(String key, long revision) {
    return compare(key, Compare.CompareTarget.MOD).setModRevision(revision).build();
  }

  public static Compare valueIs(String key, String value) {
    return compare(key, Compare.CompareTarget.VALUE)
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }
}
