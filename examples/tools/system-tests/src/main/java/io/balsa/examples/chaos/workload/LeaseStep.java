package io.balsa.examples.chaos.workload;

/** A lease request. Immutable. */
public sealed interface LeaseStep {
  long id();

  /** Grants a lease with an ID chosen by the client. */
  record Grant(long id, long ttlSeconds) implements LeaseStep {}

  record KeepAlive(long id) implements LeaseStep {}

  record Revoke(long id) implements LeaseStep {}

  /** The response: the remaining TTL, which is 0 or less if the lease doesn't exist. */
  record Ttl(long ttlSeconds) {}
}
