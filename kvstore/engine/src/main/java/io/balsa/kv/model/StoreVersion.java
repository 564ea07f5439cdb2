package io.balsa.kv.model;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.model.UnsupportedFormatException.Origin;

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

  /** Returns the refusal of data whose version is too new for this build. {@code data} names it, for example "the state". */
  public static UnsupportedFormatException tooNew(String data, int version) {
    return new UnsupportedFormatException(
            data, Origin.NEWER, "store version " + version, "store versions up to " + supported())
        .withAdvice("Use the newer release: a finalized upgrade can't be undone");
  }

  /** Returns a refusal of the store's data, with the store's way to keep older data in place of the library's. */
  public static UnsupportedFormatException withWayAcross(UnsupportedFormatException refusal) {
    return switch (refusal.origin()) {
      case NEWER -> refusal;
      case OLDER ->
          refusal.withAdvice(
              "Nothing was changed. To keep the data, start the cluster with the build that wrote it, run"
                  + " 'etcdctl snapshot save FILE', and restore FILE into new directories with this build's"
                  + " 'balsactl snapshot restore FILE --bump-revision=0': see docs/store/upgrade.md");
    };
  }
}
