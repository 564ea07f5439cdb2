package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.model.Version;
import java.util.Map;
import java.util.TreeMap;

/** The data that one member has stored after the last write, and the result of its HashKV call. Immutable. */
public record FinalState(String member, long revision, long hash, Map<String, Version> keys) {
  public FinalState {
    keys = new TreeMap<>(keys);
  }
}
