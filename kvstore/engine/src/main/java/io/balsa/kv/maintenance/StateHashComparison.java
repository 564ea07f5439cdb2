package io.balsa.kv.maintenance;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;

/** The result of comparing this member's state hashes with those of the other members. Immutable. */
record StateHashComparison(Verdict verdict, long index) {

  enum Verdict {
    /** The hashes match, the majority agrees with this member, or there aren't enough hashes to compare. */
    CONSISTENT,
    /** A majority of all voters agrees on a state that differs from this member's state. */
    OUTVOTED,
    /** The hashes differ, no majority agrees, and no more are expected: the correct state is unknown. */
    NO_MAJORITY
  }

  /**
   * Compares the hashes at the newest log index first, and stops when they suffice for a verdict. Once two states have
   * diverged, their hashes differ at every later index, so older indexes needn't be compared.
   *
   * @param ownHashes this member's state hashes, by log index
   * @param others the state hashes from every other voter that responded
   */
  static StateHashComparison of(
      NavigableMap<Long, Long> ownHashes,
      List<Map<Long, Long>> others,
      int voters,
      boolean isVoter) {
    for (Map.Entry<Long, Long> own : ownHashes.descendingMap().entrySet()) {
      long index = own.getKey();
      List<Long> votes = new ArrayList<>();
      for (Map<Long, Long> hashes : others) {
        Long vote = hashes.get(index);
        if (vote != null) {
          votes.add(vote);
        }
      }
      if (votes.isEmpty()) {
        continue;
      }
      long ownHash = own.getValue();
      if (votes.stream().allMatch(vote -> vote == ownHash)) {
        return new StateHashComparison(Verdict.CONSISTENT, index);
      }
      if (isVoter) {
        votes.add(ownHash);
      }
      OptionalLong majorityHash = majority(votes, voters);
      if (majorityHash.isPresent()) {
        return new StateHashComparison(
            majorityHash.getAsLong() == ownHash ? Verdict.CONSISTENT : Verdict.OUTVOTED, index);
      }
      if (votes.size() >= voters) {
        return new StateHashComparison(Verdict.NO_MAJORITY, index);
      }
    }
    return new StateHashComparison(Verdict.CONSISTENT, 0);
  }

  private static OptionalLong majority(List<Long> votes, int voters) {
    Map<Long, Integer> counts = new HashMap<>();
    votes.forEach(vote -> counts.merge(vote, 1, Integer::sum));
    return counts.entrySet().stream()
        .filter(count -> count.getValue() * 2 > voters)
        .mapToLong(Map.Entry::getKey)
        .findFirst();
  }
}
