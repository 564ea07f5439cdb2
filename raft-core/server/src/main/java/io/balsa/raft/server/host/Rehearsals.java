package io.balsa.raft.server.host;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport.Rehearsal;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs trial finalizations of an upgrade (rehearsals) on this host's replicas. They can take longer than a request may, so the
 * host's status reports carry the results. Thread-safe.
 */
final class Rehearsals {
  private static final Logger log = LoggerFactory.getLogger(Rehearsals.class);

  /**
   * The time after which a rehearsal is reported as overdue. It is shorter than a client's default timeout, so that the
   * administrator's first call learns the cause.
   */
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  private final String self;
  private final LongFunction<@Nullable Replica> replicas;
  private final RaftRuntime.Lane timers;

  /** The group and the class of each replica, for messages. */
  private final Map<RaftNode<?>, String> descriptions = new WeakHashMap<>();

  /** The latest rehearsal of each replica. The keys are weak, so that a result is dropped together with its replica. */
  private final Map<RaftNode<?>, Rehearsal> results = new WeakHashMap<>();

  /**
   * Completes when the next rehearsal may start. Rehearsals run one after the other, because each needs memory for a copy of a
   * state. At most one overdue rehearsal runs in addition.
   */
  private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

  Rehearsals(String self, LongFunction<@Nullable Replica> replicas, RaftRuntime.Lane timers) {
    this.self = self;
    this.replicas = replicas;
    this.timers = timers;
  }

  synchronized void onOpen(String group, RaftNode<?> node, String className) {
    descriptions.put(node, "the group %s (%s)".formatted(group, className));
  }

  /**
   * Starts the trial finalization that the group's metadata record asks of this host, unless one runs or has passed. Returns the
   * record without this request.
   */
  synchronized GroupRecord accept(GroupRecord group) {
    if (!group.getRehearsal().getHost().equals(self)) {
      return group;
    }
    nodeOf(group.getId()).ifPresent(node -> start(node, group.getRehearsal().getVersion()));
    return group.toBuilder().clearRehearsal().build();
  }

  private void start(RaftNode<?> node, long request) {
    Rehearsal former = results.get(node);
    if (former == null || (!former.getFailure().isEmpty() && former.getRequest() != request)) {
      Rehearsal running = Rehearsal.newBuilder().setRequest(request).build();
      results.put(node, running);
      last = last.thenComposeAsync(previous -> run(node, running), timers);
    }
  }

  /** Runs a trial finalization on the replica. The future completes when the next replica's trial may begin. */
  private CompletableFuture<Boolean> run(RaftNode<?> node, Rehearsal running) {
    CompletableFuture<Boolean> turn = new CompletableFuture<>();
    RaftRuntime.Timer deadline =
        timers.schedule(
            DEADLINE,
            () -> {
              boolean isFirst = !isAnyOverdue();
              markOverdue(node, running);
              if (isFirst) {
                turn.complete(true);
              }
            });
    var _ =
        node.rehearseFinalization()
            .whenCompleteAsync(
                (done, failure) -> {
                  deadline.cancel();
                  finish(node, running, failure);
                  turn.complete(true);
                },
                timers);
    return turn;
  }

  private synchronized boolean isAnyOverdue() {
    return results.values().stream().anyMatch(result -> !result.getOverdue().isEmpty());
  }

  /**
   * Reports a rehearsal as overdue. Its later result still counts, because the application's code can't be stopped, and may only
   * be slow.
   */
  private synchronized void markOverdue(RaftNode<?> node, Rehearsal running) {
    String overdue =
        "%s hasn't finished the rehearsal of its finalization within %d s. If it hangs, restart %s with a corrected or the former release"
            .formatted(descriptions.getOrDefault(node, Metadata.NAME), DEADLINE.toSeconds(), self);
    log.error("{}: {}", self, overdue);
    results.put(node, running.toBuilder().setOverdue(overdue).build());
  }

  private synchronized void finish(
      RaftNode<?> node, Rehearsal running, @Nullable Throwable failure) {
    if (failure == null) {
      results.put(node, running.toBuilder().setPassed(true).build());
    } else if (Failures.unwrap(failure) instanceof InvalidConfigException refusal) {
      results.put(
          node, running.toBuilder().setFailure(String.valueOf(refusal.getMessage())).build());
    } else {
      results.remove(node); // It hasn't run, so the administrator asks again.
    }
  }

  synchronized void explain(ReplicaReport.Builder report) {
    nodeOf(report.getGroup()).map(results::get).ifPresent(report::setRehearsal);
  }

  private Optional<RaftNode<?>> nodeOf(long group) {
    return Optional.ofNullable(replicas.apply(group)).flatMap(Replica::node);
  }
}
