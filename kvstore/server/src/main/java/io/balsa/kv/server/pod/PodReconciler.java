package io.balsa.kv.server.pod;

import io.balsa.kv.api.KvException;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.members.PodNames;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.server.config.StatefulSetApi;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps one member for each pod of a StatefulSet, and restores a deleted bootstrap record (decision 87). Thread-safe. */
public final class PodReconciler {
  private static final Logger log = LoggerFactory.getLogger(PodReconciler.class);

  /** How long a stop waits for the removal of members. The chart's grace period must exceed it. */
  public static final Duration SCALE_DOWN_MAX = Duration.ofSeconds(90);

  /** How long a stop waits for an answer of Kubernetes. After an uninstallation, none will come. */
  private static final Duration API_FAILURE_MAX = Duration.ofSeconds(10);

  private static final Duration PERIOD = Duration.ofSeconds(2);
  private static final Duration RECORD_PERIOD = Duration.ofMinutes(1);

  /**
   * How long a problem must last before it is logged. Shorter ones are normal: for example, a new member must be stable before
   * the next one is added.
   */
  private static final Duration WARN_AFTER = Duration.ofSeconds(30);

  private final PodNames pods;
  private final StatefulSetApi api;
  private final Engine engine;
  private final MemberContext member;
  private final RaftRuntime runtime;
  private final CompletableFuture<Void> replaced = new CompletableFuture<>();

  /** The time of the last successful reconciliation or logged warning. Used only on the reconciler's serial executor. */
  private long quietSince;

  public PodReconciler(PodNames pods, StatefulSetApi api, Engine engine, ResourceStack resources) {
    this.pods = pods;
    this.api = api;
    this.engine = engine;
    this.member = engine.context();
    this.runtime = member.runtime();
    this.quietSince = runtime.nanoTime();
    RaftRuntime.Lane lane = runtime.lane("kv-pods");
    resources.add("the reconciliation of pods", lane::shutdown);
    lane.repeat(PERIOD, this::reconcile);
    lane.repeat(RECORD_PERIOD, this::keepRecord);
  }

  /** Fails if a restore has replaced the cluster while this member ran, for example on a node that was cut off. */
  public CompletableFuture<Void> replaced() {
    return replaced;
  }

  private void reconcile() {
    Optional<String> problem = step();
    if (problem.isEmpty() || runtime.nanoTime() - quietSince > WARN_AFTER.toNanos()) {
      quietSince = runtime.nanoTime();
      problem.ifPresent(
          text -> log.warn("the members can't follow the StatefulSet {}: {}", pods.set(), text));
    }
  }

  /**
   * On the leader, makes at most one membership change towards the StatefulSet's size. Returns the problem that prevents scaling,
   * if any.
   */
  private Optional<String> step() {
    try {
      if (member.node().status().isLeader()) {
        runtime.join(
            engine
                .membership()
                .scale(pods, api.replicas(), new MemberId(runtime.random().nextLong())));
      } else if (!member.hasLeader()) {
        return surplus(api.replicas()).stream()
            .max(Integer::compare)
            .map(last ->
                "there is no leader, and pods were deleted before their members could leave. Scale back to "
                    + (last + 1)
                    + " replicas");
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(PodStart.describe(e));
    } catch (CompletionException e) {
      return Optional.of(KvException.unwrap(e).getMessage() + ". Check the pods that aren't ready");
    }
  }

  private void keepRecord() {
    try {
      BootstrapRecord record = new BootstrapRecord(pods, api);
      if (record.hasReplaced(member.clusterId())) {
        replaced.completeExceptionally(BootstrapRecord.replaced());
      } else {
        record.claim(member.clusterId(), /* replacesLost= */ false);
      }
    } catch (IOException e) {
      log.warn("can't check the bootstrap record: {}", PodStart.describe(e));
    } catch (StartupException e) {
      log.error("the next start of this member will fail: {}", e.getMessage());
    }
  }

  /**
   * Blocks a stop while the cluster has members without a pod, because their removal may need this member's vote. This also applies to a
   * pod that stays: a rollback can restart it at the same time.
   *
   * @param stopped completes when this member has failed or was removed
   */
  public void awaitScaleDown(CompletableFuture<Void> stopped) {
    long start = runtime.nanoTime();
    Duration limit = API_FAILURE_MAX;
    String reason = "";
    while (!stopped.isDone() && !Thread.currentThread().isInterrupted()) {
      if (runtime.nanoTime() - start > limit.toNanos()) {
        log.warn("stopping anyway: {}", reason);
        return;
      }
      try {
        List<String> leaving = surplus(api.replicas()).stream().sorted().map(pods::name).toList();
        if (leaving.isEmpty()) {
          return;
        }
        log.info("delaying the stop until {} have left the cluster", leaving);
        limit = SCALE_DOWN_MAX;
        reason = leaving + " are still members. If the others lose their majority, scale up again";
      } catch (IOException e) {
        reason = PodStart.describe(e);
      }
      runtime.awaitQuietly(stopped, PERIOD);
    }
  }

  /** Returns the ordinals of the members that must leave. */
  private List<Integer> surplus(int replicas) {
    return pods.surplus(member.members().members(), replicas).stream()
        .flatMap(leaving -> pods.ordinal(leaving).stream())
        .toList();
  }
}
