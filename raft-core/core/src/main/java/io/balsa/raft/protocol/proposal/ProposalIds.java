package io.balsa.raft.protocol.proposal;

import java.util.random.RandomGenerator;

/**
 * The numbering of a node's proposals. The upper half of an id is a random number for the current run of the node, and
 * the lower half is a counter. A durable counter would restart after the loss of a disk, and the leader would then
 * mistake new proposals for duplicates.
 */
public final class ProposalIds {
  private static final int COUNTER_BITS = 32;

  private ProposalIds() {}

  /** Returns the id of the first command of a run. The ids of commands are positive and consecutive. */
  public static long first(RandomGenerator random) {
    return (random.nextLong(Long.MAX_VALUE >>> COUNTER_BITS) << COUNTER_BITS) + 1;
  }

  /**
   * Returns the id of a membership change. Changes travel in the same messages as commands, but have a counter of their own.
   * Their ids are negative, so that the two counters never produce the same id.
   *
   * @param number the value of a counter that began at {@link #first}
   */
  public static long ofMembershipChange(long number) {
    return -number;
  }

  /** Returns whether an id belongs to a membership change, and not to a command. */
  public static boolean isMembershipChange(long id) {
    return id < 0;
  }

  /** Returns the upper half of the id, which identifies the run. A counter overflow also starts a new run. */
  static long runOf(long id) {
    return id >>> COUNTER_BITS;
  }
}
