package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.Link;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Records messages during the fault phase, to replay them and to interrupt snapshots. */
final class SentMessages {
  private static final int SAMPLE_SIZE = 100;
  private static final int ONE_IN = 16;
  private static final int READ_RESPONSES_KEPT = 40;

  /** @param incarnations the sum of both nodes' incarnations when the message was sent */
  private record Sent(SimNode<?> from, SimNode<?> to, GroupMessage message, long incarnations) {}

  private record Read(NodeId node, GroupMessage request) {}

  private final Simulation<?> simulation;
  private final SplittableRandom random;
  private final List<Sent> sample = new ArrayList<>();

  /** The most recent responses to each node's reads, oldest first. */
  private final Map<NodeId, Deque<Sent>> readResponses = new TreeMap<>();

  /** The most recent proposal on each link. */
  private final Map<Link, Sent> proposals = new TreeMap<>();

  /** The incarnation that sent each request for a read index. Never iterated. */
  private final Map<Read, Long> readers = new HashMap<>();

  private final Map<NodeId, CompletableFuture<Void>> chunkResponses = new TreeMap<>();

  private Consumer<Link> onChunk = link -> {};
  private long snapshotBytesMax;

  SentMessages(Simulation<?> simulation) {
    this.simulation = simulation;
    this.random = simulation.world().random("replays");
  }

  void record(SimNode<?> from, SimNode<?> to, GroupMessage message) {
    if (message.message() instanceof Message.InstallSnapshotRequest chunk) {
      snapshotBytesMax = Math.max(snapshotBytesMax, chunk.offset());
    } else if (message.message() instanceof Message.ReadIndexRequest) {
      checkUnique(new Read(from.id(), message), from.incarnation());
    } else if (message.message() instanceof Message.InstallSnapshotResponse
        && message.group().equals(GroupId.DEFAULT)) {
      Optional.ofNullable(chunkResponses.remove(from.id())).ifPresent(next -> next.complete(null));
    }
    if (simulation.network().isCalm()) {
      return;
    }
    Sent sent = new Sent(from, to, message, from.incarnation() + to.incarnation());
    if (message.message() instanceof Message.ReadIndexResponse) {
      Deque<Sent> newest = readResponses.computeIfAbsent(to.id(), id -> new ArrayDeque<>());
      newest.addLast(sent);
      if (newest.size() > READ_RESPONSES_KEPT) {
        newest.removeFirst();
      }
    } else if (message.message() instanceof Message.ProposeRequest) {
      proposals.put(from.linkTo(to), sent);
      maybeReplayLater(sent, Coverage.PROPOSAL_REPLAYED);
    } else if (message.message() instanceof Message.InstallSnapshotRequest chunk
        && (chunk.last() || random.nextInt(4) == 0)) {
      onChunk.accept(from.linkTo(to));
      onChunk = link -> {};
    }
    if (random.nextInt(ONE_IN) == 0) {
      addToSample(sent);
    }
    if (to.isDown()) {
      maybeReplayLater(sent, Coverage.DELIVERED_TO_NEXT_INCARNATION);
    }
  }

  /** Checks that a node doesn't reuse a read's id after a restart. A replayed response could otherwise match the new request. */
  private void checkUnique(Read read, long incarnation) {
    Long before = readers.put(read, incarnation);
    if (before != null && before != incarnation) {
      throw new PropertyViolation("ReadIdsUnique", read + " was already sent before a restart");
    }
  }

  private void maybeReplayLater(Sent sent, Coverage kind) {
    if (simulation.swarm().has(FaultKind.REPLAYS) && random.nextBoolean()) {
      simulation
          .world()
          .after(random.nextLong(2 * simulation.swarm().electionNanos), () -> replay(sent, kind));
    }
  }

  private void addToSample(Sent sent) {
    if (sample.size() < SAMPLE_SIZE) {
      sample.add(sent);
    } else {
      sample.set(random.nextInt(SAMPLE_SIZE), sent);
    }
  }

  /** Returns the highest offset of a snapshot's chunk so far. */
  long snapshotBytesMax() {
    return snapshotBytesMax;
  }

  /** Calls the action once, with the link that carries the next chunk of a snapshot. */
  void onNextChunk(Consumer<Link> action) {
    onChunk = action;
  }

  /** Returns a future that completes when the node next responds to a chunk of the default group's snapshot. */
  CompletableFuture<Void> nextChunkResponse(NodeId node) {
    return chunkResponses.computeIfAbsent(node, id -> new CompletableFuture<>());
  }

  void replayReadResponses(NodeId to) {
    readResponses
        .getOrDefault(to, new ArrayDeque<>())
        .forEach(old -> replay(old, Coverage.READ_RESPONSE_REPLAYED));
  }

  void replayProposal(Link link) {
    Optional.ofNullable(proposals.get(link))
        .ifPresent(old -> replay(old, Coverage.PROPOSAL_REPLAYED));
  }

  void replayAny() {
    if (!sample.isEmpty()) {
      Sent old = sample.get(random.nextInt(sample.size()));
      boolean hasRestarted = old.incarnations() < old.from().incarnation() + old.to().incarnation();
      replay(old, hasRestarted ? Coverage.REPLAY_FROM_EARLIER_INCARNATION : Coverage.REPLAY);
    }
  }

  private void replay(Sent old, Coverage kind) {
    if (!old.to().isDown() && !simulation.network().isCalm()) {
      simulation.reached(kind);
      old.to().transport().replay(old.from().id(), old.message());
    }
  }
}
