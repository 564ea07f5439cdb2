package io.balsa.kv.admin;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.admin.ElectionResult;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The latest leaders that this member has seen since its start. Thread-safe. */
final class ElectionHistory {
  private static final int RESULTS_MAX = 20;

  private final RaftRuntime runtime;

  // Guarded by this.
  private final Deque<ElectionResult> results = new ArrayDeque<>();
  private boolean hasLeader;
  private long leaderLostNanos;

  ElectionHistory(RaftRuntime runtime) {
    this.runtime = runtime;
    this.leaderLostNanos = runtime.nanoTime();
  }

  /** Returns for how long this member has had no leader. */
  synchronized Duration leaderless() {
    return Duration.ofNanos(hasLeader ? 0 : runtime.nanoTime() - leaderLostNanos);
  }

  synchronized void onStatus(NodeStatus status) {
    if (hasLeader && status.leader().isEmpty()) {
      leaderLostNanos = runtime.nanoTime();
    }
    hasLeader = status.leader().isPresent();
    @Nullable ElectionResult latest = results.peekFirst();
    if (status.leader().isEmpty() || (latest != null && latest.getTerm() == status.term())) {
      return;
    }
    results.addFirst(
        ElectionResult.newBuilder()
            .setTerm(status.term())
            .setLeader(MemberId.of(status.leader().get()).value())
            .setUnixMs(runtime.currentTimeMillis())
            .build());
    if (results.size() > RESULTS_MAX) {
      results.removeLast();
    }
  }

  /** Returns the results of the latest elections, newest first. */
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
