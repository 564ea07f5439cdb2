package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.Send;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.simulator.SimNetwork.Link;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Sends snapshots between nodes in chunks. A transfer can fail at each chunk and at either node. The sending node's
 * core receives the result exactly once. As in the real driver, only the current leader can start a transfer, but the
 * transfer may continue after the leader's term has ended. The receiver's core is notified while a snapshot is
 * incoming.
 */
final class SnapshotTransfers<S extends StateMachine<?>> {
  private static final int CHUNKS_MAX = 5;

  /**
   * One in {@code SLOW_ONE_IN} transfers is slower by the factor {@link #SLOWDOWN}. The receiver may abort such a slow
   * transfer.
   */
  private static final int SLOW_ONE_IN = 6;

  private static final int SLOWDOWN = 25;

  /** The number of election timeouts after which a receiver stops waiting for the next chunk. */
  private static final int TIMEOUT_ELECTIONS = 3;

  private final Simulation<S> simulation;
  private final SplittableRandom random;
  private final List<Transfer> transfers = new ArrayList<>();

  /** The transfer that each node is receiving. */
  private final Map<NodeId, Transfer> incoming = new TreeMap<>();

  SnapshotTransfers(Simulation<S> simulation, SplittableRandom random) {
    this.simulation = simulation;
    this.random = random;
  }

  void begin(SimNode<S> sender, Send.SendSnapshot send) {
    // A former leader's snapshot may contain entries of terms after send.term().
    boolean isDeposed = !sender.isLeader() || sender.status().term() != send.term();
    if (isDeposed || sender.applier().appliedIndex() < send.atLeast()) {
      sender.feed(new Input.SnapshotFailed(send.to()));
      return;
    }
    simulation.pass(CrashPoint.SNAPSHOT_READ_FOR_PEER, sender);
    transfers.removeIf(Transfer::isOver);
    Transfer transfer = new Transfer(sender, send);
    if (transfers.stream().anyMatch(transfer::sharesNodeWith)) {
      simulation.reached(Coverage.SNAPSHOTS_AT_ONCE);
    }
    transfers.add(transfer);
    transfer.sendNextChunk(1 + random.nextInt(CHUNKS_MAX));
    sender.after(
        2 * simulation.swarm().electionNanos,
        () -> transfer.report(new Input.SnapshotFailed(send.to())));
  }

  List<Link> activeLinks() {
    return transfers.stream()
        .filter(transfer -> !transfer.isOver())
        .map(transfer -> transfer.link)
        .toList();
  }

  private final class Transfer {
    private final SimNode<S> sender;
    private final SimNode<S> receiver;
    private final Link link;
    private final long senderIncarnation;
    private final long term;
    private final SimDisk.StoredSnapshot snapshot;
    private final int slowness = random.nextInt(SLOW_ONE_IN) == 0 ? SLOWDOWN : 1;
    private boolean reported;
    private long receiverIncarnation;
    private int chunks;

    Transfer(SimNode<S> sender, Send.SendSnapshot send) {
      this.sender = sender;
      this.receiver = simulation.get(send.to());
      this.link = new Link(sender.id(), send.to());
      this.senderIncarnation = sender.incarnation();
      this.term = send.term();
      if (receiver.isWitness() && !send.toWitness()) {
        throw new PropertyViolation(
            "WitnessRules", sender.id() + " sends its state to the witness " + send.to());
      }
      this.snapshot =
          send.toWitness()
              ? sender.applier().snapshotForWitness(receiver)
              : sender.applier().snapshotCovering(send.atLeast());
    }

    boolean isOver() {
      return reported || !sender.isRunning() || sender.incarnation() != senderIncarnation;
    }

    boolean sharesNodeWith(Transfer other) {
      return sender == other.sender || receiver == other.receiver;
    }

    void sendNextChunk(int chunksLeft) {
      long reading = sender.snapshotReader().leftNanos();
      long chunkNanos = random.nextLong(simulation.swarm().electionNanos / (2L * CHUNKS_MAX));
      sender.after(
          reading + 2 * simulation.network().delay() + slowness * chunkNanos,
          () -> onChunk(chunksLeft - 1));
    }

    private void onChunk(int chunksLeft) {
      if (!receiver.isRunning()) {
        return; // the sender will report a failure after a timeout
      }
      if (isCut()) {
        simulation.reached(Coverage.SNAPSHOT_CUT);
      } else if (isAccepted()) {
        chunks++;
        if (chunksLeft > 0) {
          scheduleTimeout(chunks);
          simulation.pass(CrashPoint.SNAPSHOT_PARTLY_SENT, sender);
          sendNextChunk(chunksLeft);
        } else {
          receiver.after(2 * receiver.disk().duration(), this::store);
        }
      }
    }

    private boolean isAccepted() {
      if (chunks > 0) {
        return incoming.get(receiver.id()) == this && receiver.incarnation() == receiverIncarnation;
      }
      if (!acceptsTransfer()) {
        return false;
      }
      incoming.put(receiver.id(), this);
      receiverIncarnation = receiver.incarnation();
      receiver.feed(new Input.SnapshotIncoming(snapshot.meta().index()));
      return true;
    }

    private void scheduleTimeout(int chunksSoFar) {
      receiver.after(
          TIMEOUT_ELECTIONS * simulation.swarm().electionNanos,
          () -> {
            if (chunks == chunksSoFar) {
              endTransfer();
            }
          });
    }

    private void endTransfer() {
      if (incoming.remove(receiver.id(), this)) {
        receiver.feed(new Input.SnapshotIncoming(0));
      }
    }

    private boolean isCut() {
      return simulation.network().isCut(link.from(), link.to())
          || simulation.network().isCut(link.to(), link.from());
    }

    /**
     * Returns whether the receiver accepts a new transfer. As in the real driver, the leader's term must already be
     * durable on the receiver's disk, and the snapshot's membership must show the receiver's kind.
     */
    private boolean acceptsTransfer() {
      return term == receiver.status().term()
          && term <= receiver.durableLog().hardState().term()
          && snapshot.meta().membership().membership().isWitness(receiver.id())
              == receiver.isWitness()
          && random.nextInt(10) > 0
          && !receiver.applier().hasPendingInstall();
    }

    private void store() {
      simulation.pass(CrashPoint.SNAPSHOT_ARRIVED, receiver);
      receiver.disk().storeSnapshot(snapshot);
      simulation.pass(CrashPoint.RECEIVED_STORED_NOT_REPORTED, receiver);
      if (term < receiver.status().term()) {
        simulation.reached(Coverage.SNAPSHOT_OUTLIVED_LEADER);
      }
      receiver.feed(new Input.SnapshotReceived(sender.id(), snapshot.meta()));
      endTransfer();
      sender.after(
          simulation.network().delay(),
          () -> report(new Input.SnapshotSent(receiver.id(), snapshot.meta())));
      simulation.pass(CrashPoint.RECEIVED_REPORTED, receiver);
    }

    private void report(Input result) {
      if (!reported && !simulation.has(PlantedBug.SNAPSHOT_RESULT_LOST)) {
        reported = true;
        simulation.reached(
            result instanceof Input.SnapshotSent
                ? Coverage.SNAPSHOT_SENT
                : Coverage.SNAPSHOT_FAILED);
        sender.feed(result);
      }
    }
  }
}
