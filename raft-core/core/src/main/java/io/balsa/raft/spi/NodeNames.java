package io.balsa.raft.spi;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Internal;

/** The names by which operators know the nodes and groups, where these differ from their ids. Thread-safe; never blocks. */
@Internal
@FunctionalInterface
public interface NodeNames {
  /** Leaves all node ids unchanged. */
  NodeNames IDS = text -> text;

  /**
   * Replaces the node ids in a text with their names. Whole texts are translated, because some come from the protocol core or
   * from a peer.
   */
  String inText(String text);

  /** Returns the name of a group for messages. Stores keep using its id. */
  default String of(GroupId group) {
    return group.toString();
  }

  /** Returns a log for lines that mention nodes. */
  default NodeLog log(Class<?> source) {
    return new NodeLog(source, this);
  }
}
