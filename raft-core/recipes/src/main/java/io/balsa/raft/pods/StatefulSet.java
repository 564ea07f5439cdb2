package io.balsa.raft.pods;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The pods {@code NAME-0}, {@code NAME-1}, …, up to {@code NAME-99}. The name of a pod is the id of its node.
 *
 * @param suffix turns the name of a pod into its endpoint, for example {@code .orders:2380}
 * @param voters how many pods vote, starting with the first. At least 3. Never scale below this number
 */
public record StatefulSet(String name, String suffix, int voters) {
  private static final String ORDINAL = "-[1-9]?[0-9]";

  /** @throws InvalidConfigException if there are too few voters */
  public StatefulSet {
    if (voters < 3) {
      throw new InvalidConfigException(
          "a StatefulSet needs at least 3 voters to replace a lost volume, but has " + voters);
    }
  }

  /** Returns the set of this pod. Throws an {@link InvalidConfigException} if the name has no ordinal. */
  public static StatefulSet of(NodeId pod, String suffix, int voters) {
    StatefulSet set = new StatefulSet(pod.value().replaceFirst(ORDINAL + "$", ""), suffix, voters);
    if (!set.contains(pod)) {
      throw new InvalidConfigException(
          "the node id must be the name of a StatefulSet's pod, from NAME-0 to NAME-99, but is "
              + pod);
    }
    return set;
  }

  public boolean contains(NodeId node) {
    return node.value().matches(Pattern.quote(name) + ORDINAL);
  }

  public String endpoint(NodeId pod) {
    return pod + suffix;
  }

  /** Returns the voting pods with their endpoints: the initial membership, and the transport's peers, of every pod. */
  public Membership initialMembership() {
    SortedMap<NodeId, String> endpoints = new TreeMap<>();
    for (int ordinal = 0; ordinal < voters; ordinal++) {
      NodeId pod = NodeId.of(name + "-" + ordinal);
      endpoints.put(pod, endpoint(pod));
    }
    return Membership.ofVoters(endpoints.keySet()).withEndpoints(endpoints);
  }
}
