package io.balsa.examples.chaos.model;

import java.util.Optional;

/** The result of one operation in a request. */
public sealed interface KvResult {
  record Done() implements KvResult {}

  record Deleted(long count) implements KvResult {}

  record Got(Optional<Version> version) implements KvResult {}
}
