package io.balsa.kv.maintenance;

import com.google.protobuf.Empty;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.peer.StateHashes;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.MemberDirectory;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this member's state hashes with those of the other members at regular intervals. If a
 * majority agrees on a different state, this member's data is damaged. The member must then stop, and its next start
 * replaces the data ({@code SelfRepair}).
 */
public final class ConsistencyChecker {
  private static final Logger log = LoggerFactory.getLogger(ConsistencyChecker.class);

  public static final Duration PAUSE = Duration.ofSeconds(10);

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);

  private final MemberId self;
  private final KvStateMachine state;
  private final MemberDirectory members;
  private final PeerCalls peers;
  private final BiConsumer<MemberId, Duration> roundTrips;
  private final RequestRouter router;
  private final CompletableFuture<Void> outvoted = new CompletableFuture<>();
  private final RaftRuntime runtime;
  private final Lane timers;

  private volatile boolean isAlarmRaised;

  /** @param roundTrips receives the round-trip time of each successful request to another member */
  ConsistencyChecker(
      MemberContext context, PeerCalls peers, BiConsumer<MemberId, Duration> roundTrips) {
    this.runtime = context.runtime();
    this.timers = context.timers();
    this.self = context.self();
    this.state = context.state();
    this.members = context.members();
    this.peers = peers;
    this.roundTrips = roundTrips;
    this.router = context.router();
    peers.serve(
        PeerMethod.STATE_HASHES,
        (request, caller) ->
            CompletableFuture.completedFuture(
                StateHashes.newBuilder().putAllHashes(state.stateHashes()).build()));
  }

  /** Compares after each pause, until the member stops. */
  void start(Duration pause) {
    timers.schedule(pause, () -> compareAndRestart(pause));
  }

  private void compareAndRestart(Duration pause) {
    var unused =
        compare()
            .whenComplete(
                (done, failure) -> {
                  if (failure != null) {
                    log.error(
                        "failed to compare state hashes; retrying at the next interval", failure);
                  }
                  start(pause);
                });
  }

  /** Fails with a {@link DataCorruptionException} when a majority agrees on a state that differs from this member's. */
  public CompletableFuture<Void> outvoted() {
    return outvoted;
  }

  private CompletableFuture<Void> compare() {
    List<Member> voters =
        members.members().stream().filter(member -> !member.getIsLearner()).toList();
    List<CompletableFuture<StateHashes>> requests =
        voters.stream()
            .filter(voter -> voter.getID() != self.value())
            .map(voter -> request(new MemberId(voter.getID())))
            .toList();
    return CompletableFuture.allOf(requests.toArray(CompletableFuture[]::new))
        .exceptionally(unanswered -> null)
        .thenRunAsync(() -> judge(voters, requests), timers);
  }

  private void judge(List<Member> voters, List<CompletableFuture<StateHashes>> answers) {
    List<Map<Long, Long>> stateHashes = new ArrayList<>();
    for (CompletableFuture<StateHashes> answer : answers) {
      try {
        stateHashes.add(answer.join().getHashesMap());
      } catch (CompletionException e) {
        log.debug("a member didn't return its state hashes", e);
      }
    }
    boolean isVoter = voters.stream().anyMatch(voter -> voter.getID() == self.value());
    // This member's hashes are read last, so that they cover the entries that were applied while
    // the other members responded.
    handle(StateHashComparison.of(state.stateHashes(), stateHashes, voters.size(), isVoter));
  }

  private CompletableFuture<StateHashes> request(MemberId peer) {
    long startNanos = runtime.nanoTime();
    return peers
        .call(
            peer.toNodeId(),
            PeerMethod.STATE_HASHES,
            Empty.getDefaultInstance(),
            null,
            RESPONSE_TIMEOUT)
        .thenApply(
            hashes -> {
              roundTrips.accept(peer, Duration.ofNanos(runtime.nanoTime() - startNanos));
              return hashes;
            });
  }

  private void handle(StateHashComparison comparison) {
    switch (comparison.verdict()) {
      case CONSISTENT -> {}
      case OUTVOTED ->
          outvoted.completeExceptionally(
              new DataCorruptionException(
                  "this member's state differs from the majority's: it was corrupted before entry "
                      + comparison.index()));
      case NO_MAJORITY -> raiseCorrupt(comparison.index());
    }
  }

  /** Raises the CORRUPT alarm, which blocks all writes until an operator has decided which state is correct. */
  private void raiseCorrupt(long index) {
    if (isAlarmRaised) {
      return;
    }
    isAlarmRaised = true;
    log.error(
        "the members' states diverged before entry {}, and no majority agrees; raising the CORRUPT alarm",
        index);
    AlarmRequest raise =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.CORRUPT)
            .setMemberID(self.value())
            .build();
    var unused =
        router
            .propose(KvCommand.newBuilder().setAutoAlarm(raise))
            .exceptionally(
                failure -> {
                  isAlarmRaised = false;
                  log.error(
                      "failed to raise the CORRUPT alarm, so writes are still accepted; retrying at the next interval",
                      failure);
                  return null;
                });
  }
}
