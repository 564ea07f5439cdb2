package io.balsa.raft.archive;

import io.balsa.raft.model.Internal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The identity of a leader that uploads to the archive. The group records it in the replicated state before the first upload, and
 * it is part of the uploaded objects' names. An object of an unrecorded writer therefore reveals a copy of the group, even after
 * the log was compacted (decision 78). The first writer also determines the location of the timeline.
 *
 * @param nonce a random number, because a copy can reach the same term
 */
@Internal
public record Writer(long term, long nonce) {
  /** The writer of a group without a {@link Registry}. */
  static final Writer NONE = new Writer(0, 0);

  private static final int RECORDED_MAX = 32;

  /** The part of a group's replicated state that records the writers of its timeline. Thread-safe. Methods don't block. */
  public interface Registry {
    /** Returns the committed writers in the order of their terms. After a read barrier, none is missing. */
    List<Writer> writers();

    /** Proposes to replace the writers by {@link Writer#addedTo}. The archiver tries again until it finds the writer. */
    CompletableFuture<?> add(Writer writer);
  }

  /**
   * Returns the list with this writer appended, or unchanged unless this writer's term is higher than the last one's. A full list
   * keeps its first writer and the last 31.
   */
  public List<Writer> addedTo(List<Writer> writers) {
    if (!writers.isEmpty() && writers.get(writers.size() - 1).term() >= term) {
      return writers;
    }
    List<Writer> all = new ArrayList<>(writers);
    all.add(this);
    if (all.size() > RECORDED_MAX) {
      all.remove(1);
    }
    return List.copyOf(all);
  }

  /**
   * Returns whether this writer certainly belongs to another group. False if the list is empty, or may have dropped it for its
   * age.
   */
  boolean isForeignTo(List<Writer> writers) {
    boolean isUnknowable =
        writers.isEmpty() || (writers.size() >= RECORDED_MAX && term < writers.get(1).term());
    return !equals(NONE) && !isUnknowable && !writers.contains(this);
  }
}
