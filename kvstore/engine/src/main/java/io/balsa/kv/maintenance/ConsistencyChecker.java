package io.balsa.kv.maintenance;

import com.google.protobuf.Int64Value;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.peer.StateHashResponse;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.state.StateHashTrail;
import io.balsa.kv.state.StateHashTrail.Point;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this member's latest state hash with the voters' hashes at the same index: before the member becomes ready, and then
 * periodically. If a majority agrees on another state, the member must stop, and its next start repairs it (decision 85). Thread-safe.
 */
public final class ConsistencyChecker {
  private static final Logger log = LoggerFactory.getLogger(ConsistencyChecker.class);

  public static final Duration PAUSE = Duration.ofSeconds(10);

  private static final int RESPONSE_ELECTION_TIMEOUTS = 5;

  private final MemberContext context;
  private final StateHashTrail hashes;

  private final PeerCalls peers;
  private final CompletableFuture<Void> outvoted = new CompletableFuture<>();

  /** Whether this process has raised the CORRUPT alarm. It does so only once, so that an operator can disarm the alarm. */
  private volatile boolean isAlarmRaised;

  ConsistencyChecker(MemberContext context, PeerCalls peers) {
    this.context = context;
    this.hashes = context.state().stateHashes();

    this.peers = peers;
    peers.serve(PeerMethod.STATE_HASH, (index, caller) -> answer(index.getValue()));
  }

  private CompletableFuture<StateHashResponse> answer(long index) {
    CompletableFuture<Void> applied =
        index > hashes.latest().index()
            ? context.router().readBarrier()
            : CompletableFuture.completedFuture(null);
    return applied.thenApply(passed -> {
      StateHashResponse.Builder response = StateHashResponse.newBuilder();
      hashes.at(index).ifPresent(response::setHash);
      return response.build();
    });
  }

  /** Starts to compare the state hashes periodically, with this pause between two comparisons, until the member stops. */
  void start(Duration pause) {
    context
        .timers()
        .schedule(
            pause,
            () -> {
              var _ = compare().whenComplete((done, undecided) -> start(pause));
            });
  }

  /** Fails with a {@link DataCorruptionException} when a majority agrees on a state that differs from this member's. */
  public CompletableFuture<Void> outvoted() {
    return outvoted;
  }

  /** Completes if this member may serve its present state, or the CORRUPT alarm is raised. Otherwise, fails with the reason. */
  CompletableFuture<Void> compare() {

    Round round = new Round();
    round.start();
    return round.decided.thenComposeAsync(decided -> act(round), context.timers());
  }

  private CompletableFuture<Void> act(Round round) {
    long index = round.own.index();
    return switch (round.verdict()) {
      case CONFIRMED -> CompletableFuture.completedFuture(null);
      case OUTVOTED -> {
        outvoted.completeExceptionally(
            new DataCorruptionException.Outvoted(
                "this member's state at entry "
                    + index
                    + " differs from the majority's. It is corrupt, or disks were restored from older copies"));
        yield outvoted;
      }
      case NO_MAJORITY -> raiseCorrupt(index);
      case UNDECIDED -> {
        if (!round.differing().isEmpty()) {
          log.error("{}", round.whyUndecided());
        }
        yield CompletableFuture.failedFuture(new IllegalStateException(round.whyUndecided()));
      }
    };
  }

  /** Raises the CORRUPT alarm, which blocks all writes until an operator has decided which state is correct. */
  private CompletableFuture<Void> raiseCorrupt(long index) {
    if (isAlarmRaised) {
      return CompletableFuture.completedFuture(null);
    }
    log.error(
        "the members' states differ at entry {}, and no majority agrees; raising the CORRUPT alarm",
        index);
    AlarmRequest raise =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.CORRUPT)
            .setMemberID(context.self().value())
            .build();
    return context
        .router()
        .propose(KvCommand.newBuilder().setAutoAlarm(raise))
        .thenRun(() -> isAlarmRaised = true);
  }

  /** One comparison, which ends as soon as a majority agrees. */
  private final class Round {
    final Point own = hashes.latest();
    final CompletableFuture<Void> decided = new CompletableFuture<>();
    private final NodeStatus status = context.node().status();
    private final Set<NodeId> voters = status.committedMembership().voters();
    private final Map<NodeId, Integer> votes = new TreeMap<>(); // Guarded by this.

    void start() {
      CompletableFuture<?>[] answers =
          voters.stream()
              .map(voter ->
                  hashOf(voter).thenAccept(hash -> hash.ifPresent(vote -> count(voter, vote))))
              .toArray(CompletableFuture<?>[]::new);
      var _ =
          CompletableFuture.allOf(answers)
              .whenComplete((all, unanswered) -> decided.complete(null));
    }

    private CompletableFuture<Optional<Integer>> hashOf(NodeId voter) {
      if (voter.equals(status.self())) {
        return CompletableFuture.completedFuture(Optional.of(own.hash()));
      }
      Duration timeout = context.electionTimeout().multipliedBy(RESPONSE_ELECTION_TIMEOUTS);
      return peers
          .call(voter, PeerMethod.STATE_HASH, Int64Value.of(own.index()), null, timeout)
          .thenApply(
              response -> response.hasHash() ? Optional.of(response.getHash()) : Optional.empty());
    }

    private synchronized void count(NodeId voter, int hash) {
      votes.put(voter, hash);
      if (HashVerdict.of(own.hash(), votes.values(), voters.size()) != HashVerdict.UNDECIDED) {
        decided.complete(null);
      }
    }

    /**
     * Returns whether the hashes received so far confirm or contradict this member's state. A follower needs no majority if its
     * leader has the same hash and no voter has reported another.
     */
    synchronized HashVerdict verdict() {
      boolean agreesWithLeader =
          !status.isLeader()
              && status.leader().filter(votes::containsKey).isPresent()
              && differing().isEmpty();
      return agreesWithLeader
          ? HashVerdict.CONFIRMED
          : HashVerdict.of(own.hash(), votes.values(), voters.size());
    }

    synchronized String whyUndecided() {
      List<NodeId> missing = voters.stream().filter(voter -> !votes.containsKey(voter)).toList();
      String why =
          differing().isEmpty()
              ? "the voters " + missing + " haven't confirmed this member's state"
              : "this member's state differs from that of %s. Start the voters %s, so that a majority decides"
                  .formatted(differing(), missing);
      return peers.names().inText(why);
    }

    synchronized List<NodeId> differing() {
      return votes.entrySet().stream()
          .filter(vote -> vote.getValue() != own.hash())
          .map(Map.Entry::getKey)
          .toList();
    }
  }
}
