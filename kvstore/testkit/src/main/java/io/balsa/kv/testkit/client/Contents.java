package io.balsa.kv.testkit.client;

import io.balsa.kv.proto.KeyValue;
import java.util.List;

/** All key-value pairs of a member at one revision, ordered by key. Immutable. */
public record Contents(long revision, List<KeyValue> kvs) {
  public Contents {
    kvs = List.copyOf(kvs);
  }
}
