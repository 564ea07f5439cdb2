package io.balsa.raft.protocol.membership;

import static io.balsa.raft.model.EntryId.TERMS_PER_BRANCH;
import static io.balsa.raft.model.EntryId.TERMS_PER_EPOCH;

/**
 * Separates a recovered group from its lost members, whose committed entries may conflict with its own (decision 75). An epoch
 * is a range of terms, and a recovery starts the next one. Only a blank node adopts the term of a later epoch, so the messages
 * of the lost members stay outdated forever.
 *
 * <p>Two recoveries that don't know of each other start the same epoch. Each therefore uses only one branch of the epoch: a
 * range of terms that elections never exhaust, and that no node leaves.
 */
public final class Epochs {
  private static final long BRANCHES = TERMS_PER_EPOCH / TERMS_PER_BRANCH;

  private Epochs() {}

  /**
   * Returns the term in which a group continues after a recovery or restore: the start of a branch of the next epoch.
   *
   * @param epoch the latest epoch that the group is known to have had
   * @param name selects the branch. Names that differ only in the last character, or in two last digits, never share one
   */
  public static long firstTermAfter(long epoch, String name) {
    long branch = Math.floorMod(name.hashCode(), BRANCHES);
    return Math.multiplyExact(epoch + 1, TERMS_PER_EPOCH) + branch * TERMS_PER_BRANCH;
  }

  public static long of(long term) {
    return term / TERMS_PER_EPOCH;
  }

  /** Returns whether the terms come from two recoveries that didn't know of each other: from different branches of one epoch. */
  public static boolean areRivals(long term, long other) {
    return of(term) == of(other) && term / TERMS_PER_BRANCH != other / TERMS_PER_BRANCH;
  }
}
