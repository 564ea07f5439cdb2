package io.balsa.raft.server.host;

import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.divergence.DivergenceChecks;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Takes the snapshots that the metadata asks of this host. Runs on the lane of the {@link HostAgent}. */
final class RequestedSnapshots {
  private static final int FAILURE_CHARS_MAX = 300;

  private final String self;
  private final DivergenceChecks checks;
  private final Replicas replicas;
  private final Runnable onDone;
  private final Map<Long, Attempt> attempts = new HashMap<>();

  /**
   * One attempt to take the snapshot that an administrator has requested.
   *
   * @param failure completes with "" when the snapshot is durable. Fails if the replica has reached no leader
   */
  private record Attempt(long request, CompletableFuture<String> failure) {}

  RequestedSnapshots(ServerContext server, Replicas replicas, Runnable onDone) {
    this.self = server.name();
    this.checks = server.checks();
    this.replicas = replicas;
    this.onDone = onDone;
  }

  /**
   * Starts a snapshot if the group's metadata record requests one from this host. Once the attempt has ended, returns the record
   * with its outcome; until then, the unchanged record.
   */
  GroupRecord answer(GroupRecord group) {
    GroupRecord.SnapshotRequest request = group.getSnapshot();
    if (!request.getHostsList().contains(self)) {
      attempts.remove(group.getId());
      return group;
    }
    Attempt attempt = attempts.get(group.getId());
    if (attempt == null
        || attempt.request() != request.getVersion()
        || attempt.failure().isCompletedExceptionally()) {
      attempt = new Attempt(request.getVersion(), take(group.getId()));
      attempts.put(group.getId(), attempt);
      var _ = attempt.failure().thenRun(onDone);
    }
    if (!attempt.failure().isDone() || attempt.failure().isCompletedExceptionally()) {
      return group;
    }
    var answered =
        request.toBuilder()
            .clearHosts()
            .addAllHosts(
                request.getHostsList().stream().filter(host -> !host.equals(self)).toList());
    String failure = attempt.failure().join();
    if (!failure.isEmpty()) {
      answered.setFailure(
          self + ": " + failure.substring(0, Math.min(failure.length(), FAILURE_CHARS_MAX)));
    }
    return group.toBuilder().setSnapshot(answered).build();
  }

  private static String describe(@Nullable Throwable failure) {
    if (failure != null && Failures.unwrap(failure) instanceof ReadFailedException leaderless) {
      throw leaderless;
    }
    return failure == null ? "" : Failures.unwrap(failure).toString();
  }

  private CompletableFuture<Void> requireTrusted(long group) {
    return checks
        .of(group)
        .map(DivergenceCheck::whenTrusted)
        .orElseGet(() -> CompletableFuture.completedFuture(true))
        .thenAccept(isTrusted -> {
          if (!isTrusted) {
            throw new IllegalStateException(
                "its replica has diverged, or hasn't been compared yet");
          }
        });
  }

  private CompletableFuture<String> take(long group) {
    return Optional.ofNullable(replicas.get(group))
        .flatMap(Replica::node)
        .map(node ->
            node.readBarrier()
                .thenCompose(_ -> requireTrusted(group))
                .thenCompose(_ -> node.takeSnapshot())
                .handle((index, failure) -> describe(failure)))
        .orElseGet(() -> CompletableFuture.completedFuture("it has no running replica"));
  }
}
