package io.balsa.kv.request;

import com.google.protobuf.Empty;
import com.google.protobuf.Int64Value;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Fitness;
import io.balsa.kv.call.Fitness.State;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides the member's {@link Fitness} (decision 82). The member probes itself with a read barrier, which passes only if it
 * reaches a leader and has applied what is committed. While a probe waits, the member asks the voters when theirs last
 * passed. It becomes unfit only if one of them keeps doing clearly better, or has room while this member's disk is
 * full. Thread-safe; doesn't block.
 */
public final class FitnessMonitor implements Feature {
  private static final Logger log = LoggerFactory.getLogger(FitnessMonitor.class);

  /**
   * The election timeouts after which a member without a leader counts as cut off, if another voter serves. Finding an existing
   * leader takes much less time.
   */
  private static final int CUT_OFF_TIMEOUTS = 3;

  /**
   * The number of consecutive probes (read barriers) that must pass within the request timeout before an unfit member serves
   * clients again.
   */
  private static final int PROBES_TO_RECOVER = 2;

  private final Fitness fitness;
  private final RaftNode<?> node;
  private final PeerCalls peers;
  private final RaftRuntime runtime;
  private final Duration electionTimeout;
  private final Duration diskCheckInterval;
  private final long requestTimeoutNanos;

  /** The monitor's own lane. It isn't shared, so that a task that waits for a hung disk can't delay a change of the fitness. */
  private final Lane lane;

  /** The start time of this member's latest successful probe (a read barrier). */
  private volatile long servedAt;

  // The following fields are used only on the lane. Times are those of the runtime's nanoTime.
  private boolean isProbing;
  private int timelyProbes;
  private long leaderSeenAt;

  /** The latest {@link #servedAt} of any other voter. */
  private long peerServedAt;

  /** The time since which this member has been waiting for a probe (a read barrier) to pass; null if it isn't waiting. */
  private @Nullable Long waitingSince;

  /** The time since which {@link #checkDisk} has found the disk full; null if it has room. */
  private @Nullable Long fullSince;

  /** The time since which another voter has kept passing its read barriers while this member's is stuck; null if no voter does. */
  private @Nullable Long outdoneSince;

  public FitnessMonitor(MemberContext context, PeerCalls peers) {
    this.fitness = context.fitness();
    this.node = context.node();
    this.peers = peers;
    this.runtime = context.runtime();
    this.electionTimeout = context.electionTimeout();
    this.diskCheckInterval = electionTimeout.dividedBy(10);
    this.requestTimeoutNanos = context.router().timeout().toNanos();
    this.lane = runtime.lane("kv-fitness");
    this.leaderSeenAt = runtime.nanoTime();
    this.servedAt = leaderSeenAt - requestTimeoutNanos;
    this.peerServedAt = servedAt;
  }

  @Override
  public void onReady() {
    fitness.set(State.FIT);
    peers.serve(PeerMethod.LAST_SERVED, (request, caller) -> answer());
    lane.repeat(electionTimeout.dividedBy(2), this::tick);
    lane.repeat(diskCheckInterval, this::checkDisk);
  }

  private CompletableFuture<Int64Value> answer() {
    return fitness.state() == State.FIT && !node.isDiskFull()
        ? CompletableFuture.completedFuture(Int64Value.of(runtime.nanoTime() - servedAt))
        : CompletableFuture.failedFuture(KvError.NOT_READY.exception());
  }

  /**
   * If the disk is full, probes and asks the other voters at once. Runs often, because each write that reaches a full member
   * fails.
   */
  private void checkDisk() {
    if (!node.isDiskFull()) {
      fullSince = null;
      return;
    }
    fullSince = fullSince == null ? runtime.nanoTime() : fullSince;
    if (fitness.state() == State.FIT) {
      probe();
      askVoters();
    }
  }

  /**
   * Returns whether the disk is full and a probe is stuck. A full disk alone isn't enough: while a majority is full, nothing is
   * committed, and a full member serves as well as any other. A wait from before the disk filled doesn't count, because a change
   * of the leader also makes a probe fail.
   */
  private boolean isFullAndBehind() {
    return node.isDiskFull() && hasLastedOneCheck(fullSince) && hasLastedOneCheck(waitingSince);
  }

  private boolean hasLastedOneCheck(@Nullable Long since) {
    return since != null && runtime.nanoTime() - since >= diskCheckInterval.toNanos();
  }

  private void tick() {
    judge();
    if (waitingSince != null || fitness.state().isUnfit()) {
      askVoters();
    }
    probe();
  }

  private void probe() {
    if (isProbing || node.status().membership().members().size() == 1) {
      return;
    }
    long start = runtime.nanoTime();
    long since = waitingSince == null ? start : waitingSince;
    waitingSince = since;
    isProbing = true;
    var _ =
        node.readBarrier(lane)
            .whenCompleteAsync(
                (index, failure) -> {
                  isProbing = false;
                  if (failure == null) {
                    onPassed(start, runtime.nanoTime() - since);
                  }
                },
                lane);
  }

  private void onPassed(long start, long waitedNanos) {
    servedAt = start;
    waitingSince = null;
    outdoneSince = null;
    if (fitness.state().isUnfit() && fitness.state() != State.DISPLACED) {
      timelyProbes = waitedNanos < requestTimeoutNanos ? timelyProbes + 1 : 0;
      if (timelyProbes >= PROBES_TO_RECOVER) {
        log.info("this member has caught up, and serves clients again");
        fitness.set(State.FIT);
      }
    }
  }

  private void askVoters() {
    NodeStatus status = node.status();
    status.membership().voters().stream()
        .filter(voter -> !voter.equals(status.self()))
        .forEach(this::ask);
  }

  private void ask(NodeId voter) {
    // Subtract the reported age from the time of the request. A delayed answer then looks older
    // than it is, but never newer.
    long askedAt = runtime.nanoTime();
    var _ =
        peers
            .call(voter, PeerMethod.LAST_SERVED, Empty.getDefaultInstance(), null, electionTimeout)
            .thenAcceptAsync(age -> onPeerServed(askedAt - age.getValue()), lane);
  }

  private void onPeerServed(long time) {
    if (time - peerServedAt > 0) {
      peerServedAt = time;
    }
    judge();
    // Send clients away only on a fresh answer, which shows that the other voter's disk hasn't
    // filled up too.
    if (fitness.state() == State.FIT
        && isFullAndBehind()
        && runtime.nanoTime() - time < requestTimeoutNanos / 2) {
      letClientsGo(State.DISK_FULL);
    }
  }

  private void judge() {
    if (fitness.state() == State.DISPLACED) {
      return;
    }
    long now = runtime.nanoTime();
    if (node.status().leader().isPresent()) {
      leaderSeenAt = now;
    }
    long peerAge = now - peerServedAt;
    if (leaderSeenAt != now && node.problem().isPresent()) {
      // Even serializable reads are unsafe, because this member's history may contradict the
      // cluster's.
      letClientsGo(State.CUT_OFF);
    } else if (peerAge >= requestTimeoutNanos) {
      outdoneSince = null;
      if (fitness.state().isUnfit()) {
        log.warn("no other member is known to serve clients; this member serves what it can");
        fitness.set(State.FIT);
      }
    } else if (waitingSince == null || 2 * peerAge > now - waitingSince) {
      outdoneSince = null;
    } else {
      outdoneSince = outdoneSince == null ? now : outdoneSince;
      onOutdone(now - outdoneSince, now - leaderSeenAt);
    }
  }

  /**
   * Stops serving clients if another voter has passed its read barriers for long enough while this member's was stuck. A member
   * that is merely slow waits for the request timeout, when its calls fail anyway, because its clients may know no other member.
   */
  private void onOutdone(long outdoneNanos, long leaderlessNanos) {
    if (Math.min(outdoneNanos, leaderlessNanos) >= CUT_OFF_TIMEOUTS * electionTimeout.toNanos()) {
      letClientsGo(State.CUT_OFF);
    } else if (outdoneNanos >= requestTimeoutNanos) {
      letClientsGo(node.isDiskFull() ? State.DISK_FULL : State.BEHIND);
    }
  }

  private void letClientsGo(State cause) {
    timelyProbes = 0;
    if (fitness.state() != cause) {
      fitness.set(cause);
      log.warn(
          "{}. Sending its clients to the other members until it has caught up",
          fitness.problem().orElseThrow());
    }
  }

  @Override
  public void close() {
    lane.shutdown();
  }
}
