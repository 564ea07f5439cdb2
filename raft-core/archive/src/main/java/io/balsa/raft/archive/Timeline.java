package io.balsa.raft.archive;

import io.balsa.raft.model.Internal;
import java.util.Optional;

/**
 * The identity of one log. A restored group reuses indexes for other entries, so it needs a new timeline.
 *
 * @param id 1 to 64 ASCII letters, digits, {@code _} and {@code -}; the same on all nodes, and never used again
 * @param history the id of the first timeline among the ancestors. An archive contains only one history
 * @param branchIndex the parent's last entry that the initial state contains
 */
@Internal
public record Timeline(String id, String history, Optional<String> parent, long branchIndex) {
  public Timeline {
    ObjectNames.checkId(id);
  }

  /** Returns the timeline of a new group. */
  public static Timeline first(String id) {
    return new Timeline(id, id, Optional.empty(), 0);
  }

  /** Returns the timeline of a group that was restored to this timeline's entry {@code index}. */
  public Timeline branch(String newId, long index) {
    return new Timeline(newId, history, Optional.of(id), index);
  }
}
