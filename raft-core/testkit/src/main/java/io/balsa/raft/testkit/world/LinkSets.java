package io.balsa.raft.testkit.world;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiPredicate;

/** Computes the links to cut for various kinds of partitions. Graphs refer to nodes by their positions in a list. */
public final class LinkSets {
  private LinkSets() {}

  /** The shapes of partitions. */
  public enum Shape {
    ISOLATED,
    SPLIT,
    ONE_WAY_CUT,
    BRIDGE,
    PAIR_CUT,
    CHAIN,
    STAR,
    RING,
    LEADER_WITH_MINORITY,
    RANDOM_GRAPH;

    /** Returns the links to cut. The first host is the victim or the centre; shuffle the others. */
    public List<Link> links(List<String> hosts, SplittableRandom random) {
      int size = hosts.size();
      if (size < 2) {
        return List.of();
      }
      return switch (this) {
        case ISOLATED -> missingIn(hosts, (i, j) -> i > 0);
        case SPLIT -> {
          int left = random.nextInt(1, size);
          yield between(hosts.subList(0, left), hosts.subList(left, size));
        }
        case ONE_WAY_CUT -> {
          boolean isMute = random.nextBoolean();
          yield ISOLATED.links(hosts, random).stream()
              .filter(link -> link.from().equals(hosts.get(0)) == isMute)
              .toList();
        }
        case BRIDGE -> missingIn(hosts, (i, j) -> i == 0 || i % 2 == j % 2);
        case PAIR_CUT -> missingIn(hosts, (i, j) -> j > 1);
        case CHAIN -> outsideChain(hosts);
        case STAR -> outsideStar(hosts);
        case RING -> outsideRing(hosts);
        case LEADER_WITH_MINORITY -> outsideMinorityOfFirst(hosts);
        case RANDOM_GRAPH -> outsideRandom(hosts, random);
      };
    }
  }

  /** Returns both directions of every link between the two sides. */
  public static List<Link> between(List<String> left, List<String> right) {
    List<Link> links = new ArrayList<>();
    for (String one : left) {
      for (String other : right) {
        links.add(new Link(one, other));
        links.add(new Link(other, one));
      }
    }
    return links;
  }

  /** Returns both directions of every link that isn't in the graph. */
  private static List<Link> missingIn(List<String> nodes, BiPredicate<Integer, Integer> graph) {
    List<Link> links = new ArrayList<>();
    for (int i = 0; i < nodes.size(); i++) {
      for (int j = i + 1; j < nodes.size(); j++) {
        if (!graph.test(i, j)) {
          links.addAll(between(List.of(nodes.get(i)), List.of(nodes.get(j))));
        }
      }
    }
    return links;
  }

  /** Returns the links to cut so that each pair of nodes stays connected with a probability of 50 %. */
  private static List<Link> outsideRandom(List<String> nodes, SplittableRandom random) {
    return missingIn(nodes, (i, j) -> random.nextBoolean());
  }

  /** Returns the links to cut so that each node reaches only its neighbours in the list. */
  private static List<Link> outsideChain(List<String> nodes) {
    return missingIn(nodes, (i, j) -> j == i + 1);
  }

  /** Returns the links to cut so that only the links of the first node remain. */
  private static List<Link> outsideStar(List<String> nodes) {
    return missingIn(nodes, (i, j) -> i == 0);
  }

  /**
   * Returns the links to cut so that the nodes form a ring, in which each node reaches just enough neighbours on both
   * sides for a majority. In clusters of four or more nodes, each node reaches a different majority.
   */
  private static List<Link> outsideRing(List<String> nodes) {
    int size = nodes.size();
    int reach = (size / 2 + 1) / 2;
    return missingIn(nodes, (i, j) -> Math.min(j - i, size - (j - i)) <= reach);
  }

  /**
   * Returns the links to cut so that the first node reaches fewer than half of the other nodes. The other nodes all
   * reach each other.
   */
  private static List<Link> outsideMinorityOfFirst(List<String> nodes) {
    int connected = (nodes.size() - 1) / 2;
    return missingIn(nodes, (i, j) -> i > 0 || j < connected);
  }
}
