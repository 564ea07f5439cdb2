package io.balsa.kv.state.history;

import com.google.protobuf.CodedOutputStream;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.rows.EventRow;
import java.io.IOException;

/**
 * Encodes events like etcd's database: as a {@link KeyValue}, which contains only the key if the event is a deletion. An
 * event without a key, with which etcd's tools raise the revision, has no value. Doesn't create the message, which would
 * take longer than all the rest. Stateless and thread-safe.
 */
public final class EtcdKeyValue {
  private EtcdKeyValue() {}

  public static int bytes(long revision, EventRow event) {
    if (event.key().isEmpty()) {
      return 0;
    }
    int key = CodedOutputStream.computeBytesSize(KeyValue.KEY_FIELD_NUMBER, event.key());
    if (event.isDelete()) {
      return key;
    }
    return key
        + bytes(KeyValue.CREATE_REVISION_FIELD_NUMBER, event.create())
        + bytes(KeyValue.MOD_REVISION_FIELD_NUMBER, revision)
        + bytes(KeyValue.VERSION_FIELD_NUMBER, event.version())
        + (event.value().isEmpty()
            ? 0
            : CodedOutputStream.computeBytesSize(KeyValue.VALUE_FIELD_NUMBER, event.value()))
        + (event.lease() == 0 ? 0 : bytes(KeyValue.LEASE_FIELD_NUMBER, event.lease()));
  }

  private static int bytes(int field, long value) {
    return CodedOutputStream.computeInt64Size(field, value);
  }

  public static void write(long revision, EventRow event, CodedOutputStream out)
      throws IOException {
    if (event.key().isEmpty()) {
      return;
    }
    out.writeBytes(KeyValue.KEY_FIELD_NUMBER, event.key());
    if (event.isDelete()) {
      return;
    }
    out.writeInt64(KeyValue.CREATE_REVISION_FIELD_NUMBER, event.create());
    out.writeInt64(KeyValue.MOD_REVISION_FIELD_NUMBER, revision);
    out.writeInt64(KeyValue.VERSION_FIELD_NUMBER, event.version());
    if (!event.value().isEmpty()) {
      out.writeBytes(KeyValue.VALUE_FIELD_NUMBER, event.value());
    }
    if (event.lease() != 0) {
      out.writeInt64(KeyValue.LEASE_FIELD_NUMBER, event.lease());
    }
  }
}
