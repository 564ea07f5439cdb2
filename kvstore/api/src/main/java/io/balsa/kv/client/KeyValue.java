package io.balsa.kv.client;

import io.balsa.raft.model.Bytes;

/**
 * A key and its value at one revision.
 *
 * @param createRevision the revision that created the key
 * @param modRevision the revision that wrote this value
 * @param version the number of writes since the key was created
 * @param lease the id of the lease whose end deletes the key, or 0
 */
public record KeyValue(
    String key, Bytes value, long createRevision, long modRevision, long version, long lease) {

  static KeyValue of(io.balsa.kv.proto.KeyValue kv) {
    return new KeyValue(
        kv.getKey().toStringUtf8(),
        Bytes.wrap(kv.getValue().toByteArray()),
        kv.getCreateRevision(),
        kv.getModRevision(),
        kv.getVersion(),
        kv.getLease());
  }

  /** Returns the value as UTF-8 text. */
  public String text() {
    return value.toUtf8();
  }
}
