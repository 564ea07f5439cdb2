package io.balsa.raft.testkit.careless;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** What the operator has done since all hosts last served, and which harm this explains. */
final class Excuses {
  /** All sets of voters that each group has ever had. An image can bring any of them back. */
  private final Map<String, Set<Set<String>>> voters = new TreeMap<>();

  /** The voters of all groups when all hosts last served. */
  private List<List<String>> places = List.of();

  /** The hosts whose data was emptied, damaged or rolled back. */
  private final Set<String> harmed = new TreeSet<>();

  /** For each image in use, what was acknowledged when it was taken. */
  private final List<Map<String, String>> images = new ArrayList<>();

  private final Map<String, Integer> changes = new TreeMap<>();
  private boolean isRecovering;

  /** Whether an image may be from an abandoned history. */
  private boolean mayHaveBranched;

  void onVoters(String group, Collection<String> names) {
    if (!names.isEmpty()) {
      voters.computeIfAbsent(group, any -> new HashSet<>()).add(new TreeSet<>(names));
    }
  }

  /** Ends all excuses. */
  void onServing(List<List<String>> presentPlaces) {
    mayHaveBranched |= isRecovering || !images.isEmpty();
    places = presentPlaces;
    harmed.clear();
    images.clear();
    changes.clear();
    isRecovering = false;
  }

  void inherit(Excuses original) {
    original.voters.forEach((group, sets) -> sets.forEach(names -> onVoters(group, names)));
    places = original.places;
    harmed.addAll(original.harmed);
    images.addAll(original.images);
    mayHaveBranched = original.mayHaveBranched;
  }

  void onHarm(String host) {
    harmed.add(host);
  }

  void onRollback(Map<String, String> acknowledgedAtImage) {
    images.add(acknowledgedAtImage);
  }

  void onRecovery() {
    isRecovering = true;
  }

  /** Returns whether these hosts can elect no leader, whatever their images, if all others have all commands. */
  boolean isHarmlessRollback(List<String> hosts) {
    return !mayHaveBranched
        && voters.values().stream()
            .flatMap(Set::stream)
            .allMatch(set -> common(set, hosts) < majority(set));
  }

  boolean explainsLostMajority() {
    return !images.isEmpty()
        || places.stream().anyMatch(set -> set.size() - common(set, harmed) < majority(set));
  }

  boolean explainsLostGroup() {
    return !images.isEmpty() || places.stream().anyMatch(harmed::containsAll);
  }

  /** A rollback loses only what was acknowledged after one of its images. The workload "cluster" checks what a recovery loses. */
  boolean explainsLoss(String group, String before, String after) {
    return isRecovering
        || images.stream()
            .map(image -> image.getOrDefault(group, ""))
            .anyMatch(kept -> after.startsWith(kept) || !before.startsWith(kept));
  }

  /**
   * Counts a change of the history, and returns whether it is explained. Each image can begin a history, and the former one can win once
   * more. Two histories can take turns only if two majorities have no host in common, and only until these have met.
   */
  boolean takeChange(String group, boolean haveHostsMet) {
    return (maySplit(group) && !haveHostsMet)
        || changes.merge(group, 1, Integer::sum) <= 2 * images.size() + (isRecovering ? 1 : 0);
  }

  /** Returns whether images may have given the group two majorities without a common host. */
  boolean maySplit(String group) {
    Set<Set<String>> sets = voters.getOrDefault(group, Set.of());
    return !images.isEmpty()
        && sets.stream()
            .anyMatch(one -> sets.stream().anyMatch(other -> haveDisjointMajorities(one, other)));
  }

  private static boolean haveDisjointMajorities(Set<String> one, Set<String> other) {
    long shared = common(one, other);
    return Stream.of(one, other)
            .mapToLong(set -> Math.max(0, majority(set) - (set.size() - shared)))
            .sum()
        <= shared;
  }

  private static long common(Collection<String> one, Collection<String> other) {
    return one.stream().filter(other::contains).count();
  }

  private static int majority(Collection<String> set) {
    return set.size() / 2 + 1;
  }
}
