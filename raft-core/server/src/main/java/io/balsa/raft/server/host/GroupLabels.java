package io.balsa.raft.server.host;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.spi.NodeNames;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The names of the groups that this host has used since its start, for its log and its errors. Thread-safe. */
final class GroupLabels implements NodeNames {
  private final Map<Long, String> names =
      new ConcurrentHashMap<>(Map.of(Metadata.GROUP, Metadata.NAME));

  void add(long group, String name) {
    names.put(group, name);
  }

  String of(long group) {
    return of(GroupId.of(group));
  }

  @Override
  public String of(GroupId group) {
    String name = names.get(group.value());
    return name == null ? group.toString() : name;
  }

  @Override
  public String inText(String text) {
    return text; // The id of a host is its name.
  }
}
