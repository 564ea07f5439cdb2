package io.balsa.examples.chaos.model;

/** One operation in a request. */
public sealed interface KvOp {
  String key();

  /** @param value a value that is unique in the run */
  record Put(String key, String value, long lease) implements KvOp {}

  record Delete(String key) implements KvOp {}

  record Get(String key) implements KvOp {}
}
