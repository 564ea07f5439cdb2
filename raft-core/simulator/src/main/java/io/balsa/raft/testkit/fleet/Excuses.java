package io.balsa.raft.testkit.fleet;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Records the operator's mistakes since all hosts last served, and decides which losses they excuse. An <i>image</i> is an
 * earlier copy of a host's disk, to which the operator can roll the host back.
 */
final class Excuses {
  /** All sets of voters that each group has ever had. A rollback to a disk image can bring any of them back. */
  private final Map<String, Set<Set<String>>> voters = new TreeMap<>();

  /** The voters of all groups when all hosts last served. */
  private List<List<String>> places = List.of();

  /** The hosts whose data was emptied, damaged or rolled back. */
  private final Set<String> harmed = new TreeSet<>();

  /** For each disk image to which a host was rolled back: the acknowledged history of each group when the image was taken. */
  private final List<Map<String, Chain>> images = new ArrayList<>();

  /** The latest of these images for each host. */
  private final Map<String, Map<String, Chain>> latestImages = new TreeMap<>();

  /** For each rollback: the acknowledged history, just before it, of each group of which it has spared a voter. */
  private final List<Map<String, Chain>> beforeRollbacks = new ArrayList<>();

  private final Map<String, Integer> changes = new TreeMap<>();
  private boolean isRecovering;

  /** Whether an earlier recovery or rollback may have abandoned a history, from which a disk image could come. */
  private boolean mayHaveBranched;

  void onVoters(String group, Collection<String> names) {
    if (!names.isEmpty()) {
      voters.computeIfAbsent(group, any -> new HashSet<>()).add(new TreeSet<>(names));
    }
  }

  /** Called when all hosts serve again. From then on, the operator's earlier mistakes no longer justify any loss of data. */
  void onServing(List<List<String>> presentPlaces) {
    mayHaveBranched |= isRecovering || !images.isEmpty();
    places = presentPlaces;
    harmed.clear();
    images.clear();
    latestImages.clear();
    beforeRollbacks.clear();
    changes.clear();
    isRecovering = false;
  }

  void inherit(Excuses original) {
    original.voters.forEach((group, sets) -> sets.forEach(names -> onVoters(group, names)));
    places = original.places;
    harmed.addAll(original.harmed);
    images.addAll(original.images);
    beforeRollbacks.addAll(original.beforeRollbacks);
    mayHaveBranched = original.mayHaveBranched;
  }

  void onHarm(String host) {
    harmed.add(host);
  }

  /**
   * Records that these hosts were rolled back together. The others can bring back the present history of each group in which they have
   * voted.
   */
  void onRollbacks(List<String> rolledBack, List<String> all, Map<String, Chain> acknowledgedNow) {
    List<String> hosts = all.stream().filter(host -> !rolledBack.contains(host)).toList();
    Map<String, Chain> surviving = new TreeMap<>(acknowledgedNow);
    surviving.keySet().removeIf(group -> !hasVoterAmong(group, hosts));
    if (!rolledBack.isEmpty()) {
      beforeRollbacks.add(surviving);
    }
  }

  private boolean hasVoterAmong(String group, List<String> hosts) {
    return voters.getOrDefault(group, Set.of()).stream().anyMatch(set -> common(set, hosts) > 0);
  }

  void onRollback(String host, Map<String, Chain> acknowledgedAtImage) {
    images.add(acknowledgedAtImage);
    latestImages.put(host, acknowledgedAtImage);
  }

  /**
   * Returns the part of an acknowledged history that a new image of this host must preserve. If the host was just rolled back, its
   * disk already lacks the rest, even if no response has shown that yet.
   */
  Chain keptBy(String host, String group, Chain acknowledged) {
    Map<String, Chain> image = latestImages.get(host);
    Chain kept = image == null ? acknowledged : image.getOrDefault(group, Chain.EMPTY);
    return acknowledged.startsWith(kept) ? kept : acknowledged;
  }

  void onRecovery() {
    isRecovering = true;
  }

  /**
   * Returns whether rolling back these hosts can't lose data, because they are a minority of every set of voters so far. Assumes
   * that all other hosts have all commands.
   */
  boolean isHarmlessRollback(List<String> hosts) {
    return !mayHaveBranched
        && voters.values().stream()
            .flatMap(Set::stream)
            .allMatch(set -> common(set, hosts) < majority(set));
  }

  boolean explains(Operator.Need need) {
    return switch (need) {
      case RECOVERY, GIVING_UP_A_DIRECTORY ->
          !images.isEmpty()
              || places.stream().anyMatch(set -> set.size() - common(set, harmed) < majority(set));
      case GIVING_UP_A_GROUP -> !images.isEmpty() || places.stream().anyMatch(harmed::containsAll);
      case ADDING_A_FORGOTTEN_HOST, RESTART_DESPITE_LEADERS -> true;
      case REOPENING_A_REPLICA -> false;
    };
  }

  /**
   * Returns whether the change of a group's history from {@code before} to {@code after} is excused. A rollback may lose only
   * what was acknowledged after one of its disk images. If it has spared a voter, the group may also return to its history from
   * before the rollback, which lacks an image's commands if they had been given up. A recovery may lose anything here; the
   * workload "cluster" checks it.
   */
  boolean explainsLoss(String group, Chain before, Chain after) {
    return isRecovering
        || beforeRollbacks.stream()
            .anyMatch(then -> then.containsKey(group) && after.startsWith(then.get(group)))
        || images.stream()
            .map(image -> image.getOrDefault(group, Chain.EMPTY))
            .anyMatch(kept -> after.startsWith(kept) || !before.startsWith(kept));
  }

  /**
   * Counts a switch of the group to another history, and returns whether it is excused. Each rollback excuses two: to a new
   * history, and back. Histories may alternate more often only if two majorities have no host in common, and only until their
   * hosts have met.
   */
  boolean takeChange(String group, boolean haveHostsMet) {
    return (maySplit(group) && !haveHostsMet)
        || changes.merge(group, 1, Integer::sum) <= 2 * images.size() + (isRecovering ? 1 : 0);
  }

  /** Returns whether rollbacks may have given the group two majorities without a common host. */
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
