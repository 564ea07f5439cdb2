package io.balsa.raft.server.events;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClientWire.WireEventPoll;

/** Selects the events of one key, or of all keys with a prefix. */
public record Filter(Bytes key, boolean isPrefix) {
  public static Filter key(Bytes key) {
    return new Filter(key, false);
  }

  public static Filter prefix(Bytes prefix) {
    return new Filter(prefix, true);
  }

  static Filter of(WireEventPoll.Filter wire) {
    return new Filter(Protobuf.unwrap(wire.getKey()), wire.getIsPrefix());
  }

  public WireEventPoll.Filter toWire() {
    return WireEventPoll.Filter.newBuilder()
        .setKey(Protobuf.wrap(key))
        .setIsPrefix(isPrefix)
        .build();
  }
}
