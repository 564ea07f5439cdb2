package io.balsa.kv.simulator.maintenance;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.simulator.history.History;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32C;

/** Computes etcd's {@code HashKV} from the complete history, so that an error shows even if all members share it. */
final class HashModel {
  private HashModel() {}

  /**
   * Returns the checksum of the events after the compacted revision, and of the older versions that still exist at revision
   * {@code hashed}.
   */
  static int of(History history, long compacted, long hashed) {
    CRC32C crc = new CRC32C();
    crc.update("key".getBytes(StandardCharsets.US_ASCII));
    for (long revision = 1; revision <= hashed; revision++) {
      List<Event> events = history.events(revision);
      for (int sub = 0; sub < events.size(); sub++) {
        KeyValue kv = events.get(sub).getKv();
        if (revision > compacted || kv.equals(history.get(kv.getKey(), hashed))) {
          crc.update(ByteBuffer.allocate(17).putLong(revision).put((byte) '_').putLong(sub).flip());
          if (events.get(sub).getType() == Event.EventType.DELETE) {
            crc.update('t');
            kv = KeyValue.newBuilder().setKey(kv.getKey()).build();
          }
          crc.update(kv.toByteArray());
        }
      }
    }
    return (int) crc.getValue();
  }
}
