package io.balsa.raft.model;

import java.util.Optional;

/**
 * When and how a cluster was bootstrapped. Its {@linkplain HostIdentity#cluster id} contains this, so all its hosts know it, and each
 * handshake shows it.
 *
 * @param unixSeconds by the clock of the host that proposed the cluster
 * @param isBlank whether the first hosts had no data, unlike those of a restore
 */
@Internal
public record Founding(long unixSeconds, boolean isBlank) {
  // From the highest bit of the id: 1, isBlank, 32 bits of time, 30 random bits.
  private static final long DATED = 1L << 63;
  private static final long BLANK = 1L << 62;
  private static final long SECONDS = 0xffff_ffffL;
  private static final int RANDOM_BITS = 30;

  /** Empty for no cluster, and for the ids of earlier releases, which are random and positive. Meaningless for a fork. */
  public static Optional<Founding> of(long cluster) {
    return (cluster & DATED) == 0
        ? Optional.empty()
        : Optional.of(new Founding((cluster >>> RANDOM_BITS) & SECONDS, (cluster & BLANK) != 0));
  }

  /** Returns the id of a new cluster. */
  public long clusterId(long random) {
    return DATED
        | (isBlank ? BLANK : 0)
        | ((unixSeconds & SECONDS) << RANDOM_BITS)
        | (random & ((1L << RANDOM_BITS) - 1));
  }
}
