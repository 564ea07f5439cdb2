package io.balsa.examples.chaos.model;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;

/** A version of a key. {@code version} is the number of versions since the key's creation. Immutable. */
public record Version(String value, long create, long mod, long version, long lease) {
  public static Version of(KeyValue kv) {
    return new Version(
        kv.getValue().toStringUtf8(),
        kv.getCreateRevision(),
        kv.getModRevision(),
        kv.getVersion(),
        kv.getLease());
  }

  public KeyValue toKeyValue(ByteString key) {
    var kv = KeyValue.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value));
    return kv.setCreateRevision(create)
        .setModRevision(mod)
        .setVersion(version)
        .setLease(lease)
        .build();
  }
}
