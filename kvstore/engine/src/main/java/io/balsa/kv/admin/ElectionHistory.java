package io.balsa.kv.admin;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.admin.ElectionResult;
import io.balsa.raft.NodeStatus;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The latest leaders that this member has seen since its start. Thread-safe. */
final class ElectionHistory {
  private static final int RESULTS_MAX = 20;

  private final LongSupplier unixMillis;

  // Guarded by this.
  private final Deque<ElectionResult> results = new ArrayDeque<>();

  ElectionHistory(LongSupplier unixMillis) {
    this.unixMillis = unixMillis;
  }

  synchronized void onStatus(NodeStatus status) {
    @Nullable ElectionResult latest = results.peekFirst();
    if (status.leader().isEmpty() || (latest != null && latest.getTerm() == status.term())) {
      return;
    }
    results.addFirst(
        ElectionResult.newBuilder()
            .setTerm(status.term())
            .setLeader(MemberId.of(status.leader().get()).value())
            .setUnixMs(unixMillis.getAsLong())
            .build());
    if (results.size() > RESULTS_MAX) {
      results.removeLast();
    }
  }

  /** Returns the results, newest first. */
  synchronized List<ElectionResult> results() {
    return List.copyOf(results);
  }

  /** Merges the histories of several members. The first member that saw a leader determines the election's time. */
  static List<ElectionResult> merge(Collection<ElectionResult> results) {
    TreeMap<Long, ElectionResult> byTerm = new TreeMap<>(Comparator.reverseOrder());
    for (ElectionResult result : results) {
      byTerm.merge(result.getTerm(), result, (a, b) -> a.getUnixMs() <= b.getUnixMs() ? a : b);
    }
    return byTerm.values().stream().limit(RESULTS_MAX).toList();
  }
}
