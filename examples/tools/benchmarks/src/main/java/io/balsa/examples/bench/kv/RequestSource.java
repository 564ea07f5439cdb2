package io.balsa.examples.bench.kv;

import org.jspecify.annotations.Nullable;

/** Supplies the clients' requests. Called on the load generator's thread. */
@FunctionalInterface
public interface RequestSource {
  /** Returns the request with this number, counted from 0 in each round, or null if there are no more. */
  @Nullable Request<?> at(long number);
}
