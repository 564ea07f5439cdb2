package io.balsa.kv.maintenance;

import java.util.Collection;
import java.util.Collections;

/** What the voters' hashes say about the state of one member. */
enum HashVerdict {
  /** A majority of all voters has the same hash. */
  CONFIRMED,
  /** A majority of all voters agrees on another hash. */
  OUTVOTED,
  /** All voters have answered, and no majority agrees, so the correct state is unknown. */
  NO_MAJORITY,
  /** Too few voters have answered. */
  UNDECIDED;

  /** @param votes the hashes of the voters that have answered, including the member's own if it is a voter */
  static HashVerdict of(int own, Collection<Integer> votes, int voters) {
    for (int vote : votes) {
      if (2 * Collections.frequency(votes, vote) > voters) {
        return vote == own ? CONFIRMED : OUTVOTED;
      }
    }
    return voters > 0 && votes.size() == voters ? NO_MAJORITY : UNDECIDED;
  }
}
