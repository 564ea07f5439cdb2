package io.balsa.kv.model;

import io.balsa.raft.model.Membership;

/**
 * The version of everything that the members of a store share: commands and their effects, rows, the state hash, snapshots and the
 * archive. A release raises it if it changes one of them; see {@code docs/internals/changing-formats.md}. Stateless.
 */
public final class StoreVersion {
  public static final int FIRST = 1;

  private StoreVersion() {}

  /** Returns the newest version that this build reads and writes. It also reads and writes all older ones. */
  public static int supported() {
    return FIRST;
  }

  /** Returns the version that a cluster has finalized. */
  public static int of(Membership membership) {
    return Math.max(FIRST, membership.version());
  }

  /** Returns the error message for data whose version is too new for this build. {@code data} names it, for example "the state". */
  public static String tooNew(String data, int version) {
    return "%s has store version %d, but this build of Balsa supports only versions up to %d. Use the newer release: a finalized upgrade can't be undone"
        .formatted(data, version, supported());
  }
}
