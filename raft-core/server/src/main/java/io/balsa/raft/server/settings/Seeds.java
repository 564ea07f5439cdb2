package io.balsa.raft.server.settings;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The parsed form of {@code n1=a:7000,n2=b:7000}. A client needs only the endpoints.
 *
 * @param named the seeds that have a name
 */
public record Seeds(List<String> endpoints, SortedMap<NodeId, String> named) {
  /** @throws InvalidConfigException if a seed is empty, or a name occurs twice */
  public static Seeds parse(String text) {
    List<String> endpoints = new ArrayList<>();
    SortedMap<NodeId, String> named = new TreeMap<>();
    for (String seed : text.split(",", -1)) {
      int separator = seed.indexOf('=');
      String endpoint = seed.substring(separator + 1).trim();
      if (endpoint.isEmpty() || separator == 0) {
        throw new InvalidConfigException(
            "seeds must look like n1=a:7000,n2=b:7000, but are '" + text + "'");
      }
      endpoints.add(endpoint);
      String earlier =
          separator < 0
              ? null
              : named.put(NodeId.of(seed.substring(0, separator).trim()), endpoint);
      if (earlier != null && !earlier.equals(endpoint)) {
        throw new InvalidConfigException("a name has two endpoints in the seeds '" + text + "'");
      }
    }
    return new Seeds(endpoints, named);
  }

  /** Like {@link #parse}, for a server, which needs all names. */
  public static SortedMap<NodeId, String> parseNamed(String text) {
    Seeds seeds = parse(text);
    if (!seeds.named.values().containsAll(seeds.endpoints)) {
      throw new InvalidConfigException(
          "a server needs the name of each host, as in n1=a:7000, but has '" + text + "'");
    }
    return seeds.named;
  }
}
