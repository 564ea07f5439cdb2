package io.balsa.raft.server.divergence;

import io.balsa.raft.RaftNode;
import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.comparison.ComparisonState;
import io.balsa.raft.comparison.Standing;
import io.balsa.raft.model.NodeId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Takes snapshots of the agreed state while another replica has diverged, because a replay of the log can't be trusted then. Runs on
 * the lane of the {@link DivergenceChecks}; any thread may ask.
 */
final class HistorySaver {
  /** Taking a snapshot before each answer to a client counts as cheap if this many snapshots fit into an election timeout. */
  private static final int CHEAP_SAVES_PER_ELECTION = 50;

  /** The snapshot that was taken for the round or dispute at this index, and how long that took. */
  private record Saved(long index, long nanos) {
    static final Saved NOTHING = new Saved(0, 0);
  }

  private final DivergenceChecks host;
  private final RaftNode<?> node;
  private final ComparisonState state;
  private final Attempt snapshot;

  private volatile Saved saved = Saved.NOTHING;

  /** The digest of the command results that the last snapshot of {@link #saveBeforeAnswer} covers. */
  private volatile long savedResults;

  /** The other replicas whose digests matched the winning digest of the last comparison. */
  private volatile List<NodeId> agreeingPeers = List.of();

  HistorySaver(DivergenceChecks host, RaftNode<?> node, ComparisonState state, Runnable onSaved) {
    this.host = host;
    this.node = node;
    this.state = state;
    this.snapshot = new Attempt(host.lane, onSaved);
  }

  void onTick() {
    snapshot.onTick();
  }

  /**
   * Takes a snapshot if one is due. It preserves the state across a restart or an upgrade. The log's first entry is compacted, so
   * that new replicas receive the snapshot too.
   */
  void advance(Comparison now, Standing standing) {
    NodeId self = host.settings.self();
    if (!now.awaitsVerdict()) {
      agreeingPeers =
          now.reports().keySet().stream()
              .filter(id -> !id.equals(self) && VerdictRule.hasAgreed(now, id))
              .toList();
    }
    long index = Math.max(now.round(), now.disputedAt());
    if (now.diverged().isEmpty() || !now.loss().isEmpty() || !standing.hasAgreed()) {
      saved = Saved.NOTHING;
    } else if (saved.index() < index && VerdictRule.hasAgreed(now, self)) {
      long start = node.runtime().nanoTime();
      snapshot.maybeStart(() ->
          node.compactLog(1)
              .thenApply(_ -> {
                saved = new Saved(index, node.runtime().nanoTime() - start);
                return true;
              }));
    }
  }

  boolean hasSaved() {
    return saved.index() > 0;
  }

  long costNanos() {
    return saved.nanos();
  }

  /**
   * Returns whether an answer to a client must wait for {@link #saveBeforeAnswer}. While other replicas agree with this one, answers
   * wait only if snapshots are cheap, because all these replicas would have to crash to lose the result.
   */
  boolean hasUnsavedHistory() {
    return !state.comparison().diverged().isEmpty()
        && (agreesAlone()
            || (hasSaved() && costNanos() * CHEAP_SAVES_PER_ELECTION <= host.electionNanos()))
        && state.results() != savedResults;
  }

  private boolean agreesAlone() {
    return state.comparison().diverged().containsAll(agreeingPeers);
  }

  /** Takes a snapshot with all applied commands, and tells whether the answer may be sent. Concurrent calls share a snapshot. */
  CompletableFuture<Boolean> saveBeforeAnswer() {
    return node.queryApplied(_ -> state.results())
        .thenCompose(results -> node.takeSnapshot().thenRun(() -> savedResults = results))
        .handle((_, failure) -> failure == null || !agreesAlone());
  }
}
