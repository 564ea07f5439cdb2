package io.balsa.raft.server.host;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A replica of a group on this host. Thread-safe.
 *
 * @param node empty for a witness
 * @param stopped fails with the reason if the replica has failed
 * @param closer stops the replica, and closes its state machine. Blocks; idempotent
 * @param leaderSeenAt the last time at which the replica was known to hear a leader, or else the time of its start
 * @param barrier the last attempt to catch up with the leader, if any
 */
record Replica(
    GroupId id,
    Supplier<NodeStatus> statuses,
    Optional<RaftNode<?>> node,
    CompletableFuture<Void> stopped,
    Runnable closer,
    AtomicLong leaderSeenAt,
    AtomicReference<@Nullable CompletableFuture<?>> barrier) {
  private static final int CAUSES_MAX = 16;

  NodeStatus status() {
    return statuses.get();
  }

  boolean isRunning() {
    return !stopped.isDone();
  }

  Optional<DataCorruptionException> damage() {
    return stopped.isCompletedExceptionally()
        ? stopped
            .handle((done, failure) -> DataCorruptionException.findIn(failure))
            .getNow(Optional.empty())
        : Optional.empty();
  }

  boolean hasRunOutOfMemory() {
    return stopped.isCompletedExceptionally()
        && stopped.handle((done, failure) -> isOutOfMemory(failure)).join();
  }

  static boolean isOutOfMemory(@Nullable Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(CAUSES_MAX)
        .anyMatch(OutOfMemoryError.class::isInstance);
  }

  /** Returns whether the replica runs, but has never had a term or members. */
  boolean isUnused() {
    return isRunning() && status().term() == 0 && status().membership().voters().isEmpty();
  }

  Optional<String> failure() {
    return stopped.isCompletedExceptionally()
        ? stopped
            .handle((done, failure) ->
                Optional.of(String.valueOf(Failures.unwrap(failure).getMessage())))
            .join()
        : Optional.empty();
  }

  boolean isBlank() {
    return status().participation() == Participation.BLANK;
  }

  /**
   * Returns whether the replica follows a leader, or leads. False if it {@linkplain #hasYielded has yielded}: its status may then name
   * a leader of the other history for a round trip, because a heartbeat doesn't always show the conflict.
   */
  boolean hasLeader() {
    return status().leader().isPresent() && !hasYielded();
  }

  /**
   * Returns whether the replica is the only voter by its own log, but has learned that its group was recovered without it. Its disk
   * was rolled back, or its host was named as lost.
   */
  boolean isOverruledOnlyVoter() {
    NodeStatus status = status();
    return status.participation() == Participation.REMOVED
        && status.membership().voters().equals(Set.of(status.self()));
  }

  /**
   * Returns whether the replica has yielded to a conflicting history: it reports a conflict, and votes as if its log were longer.
   * This ends when it accepts a leader's entries. After a restart, it is false until the replica meets the conflict again.
   */
  boolean hasYielded() {
    NodeStatus status = status();
    return isRunning()
        && !isBlank()
        && node.flatMap(RaftNode::problem).isPresent()
        && status.lastForVoting().index() > status.lastIndex();
  }

  /** Returns whether a read barrier has succeeded since the start. Until then, a replayed log shows states that are long past. */
  boolean hasCaughtUp() {
    CompletableFuture<?> last = barrier.get();
    return node.isEmpty() || (last != null && last.isDone() && !last.isCompletedExceptionally());
  }

  /** Starts a read barrier, unless one is pending or has succeeded. For one thread at a time. */
  void catchUp(Runnable onCaughtUp) {
    CompletableFuture<?> last = barrier.get();
    if (node.isPresent() && isRunning() && (last == null || last.isCompletedExceptionally())) {
      CompletableFuture<?> next = node.get().readBarrier();
      barrier.set(next);
      var _ = next.thenRun(onCaughtUp);
    }
  }

  /**
   * Returns whether the group has committed that this replica votes with this directory. A witness may answer from an outdated
   * membership, which is harmless for a deletion: witnesses alone can't serve a group.
   */
  boolean votesWith(long directory) {
    NodeStatus status = status();
    return hasCaughtUp()
        && Objects.equals(status.committedMembership().directories().get(status.self()), directory);
  }

  long epoch() {
    return Metadata.epochOf(status());
  }

  /** Returns whether a recovery has replaced this replica's history. */
  boolean isSupersededBy(GroupRecord group) {
    NodeStatus status = status();
    boolean isRival =
        status.membershipId().epoch() == group.getEpoch()
            && epoch() == group.getEpoch()
            && group.getEpoch() > 0
            && !GroupTags.of(status.membership()).getTimeline().equals(group.getTimeline());
    return !isBlank() && (epoch() < group.getEpoch() || isRival);
  }

  /**
   * Returns whether a linearizable read succeeds or, for a witness, whether it knows a leader. Repeats a failed attempt, because
   * even a planned change of the leader fails the reads of that moment.
   */
  private CompletableFuture<Boolean> probeReady(
      CompletableFuture<Boolean> tooLate, Executor later) {
    CompletableFuture<Boolean> attempt =
        node.map(data -> data.readBarrier().handle((index, failure) -> failure == null))
            .orElseGet(() -> CompletableFuture.completedFuture(status().leader().isPresent()));
    return attempt.thenCompose(isReady ->
        isReady || tooLate.isDone() || isBlank() || !isRunning()
            ? attempt
            : attempt.thenComposeAsync(unused -> probeReady(tooLate, later), later));
  }

  /**
   * Returns the replica's status for an administrator, including whether a linearizable read succeeds.
   *
   * @param tooLate completes with false when the caller no longer waits for a linearizable read
   * @param later runs a task after a short pause
   */
  CompletableFuture<ReplicaReport> report(CompletableFuture<Boolean> tooLate, Executor later) {
    ReplicaReport.Builder report = ReplicaReport.newBuilder().setGroup(id.value());
    if (!isRunning()) {
      return CompletableFuture.completedFuture(
          report.setFailure(failure().orElse("it is being opened again")).build());
    }
    return tooLate.applyToEither(
        probeReady(tooLate, later),
        isReady -> {
          NodeStatus status = status();
          return report
              .setBlank(isBlank())
              .setWitness(node.isEmpty())
              .setRemoved(status.participation() == Participation.REMOVED)
              .setReady(isReady)
              .setLeader(status.leader().map(NodeId::value).orElse(""))
              .setStall(status.stall().map(Object::toString).orElse(""))
              .setProblem(
                  node.flatMap(RaftNode::problem)
                      .filter(problem -> !isBlank())
                      .map(problem ->
                          problem
                              + ". To give up the history of "
                              + status.self()
                              + ", start it with an empty directory")
                      .orElse(""))
              .setProblemCause(Cause.HISTORY_CONFLICTS.name())
              .setEpoch(epoch())
              .setTerm(status.term())
              .setVotingTerm(status.lastForVoting().term())
              .setVotingIndex(status.lastForVoting().index())
              .setLastTerm(status.lastTerm())
              .setLastIndex(status.lastIndex())
              .setMembership(Protobuf.wrap(status.membership().encode()))
              .build();
        });
  }
}
