package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.protocol.Ready;
import io.balsa.raft.protocol.Send;
import io.balsa.raft.testkit.invariant.LogImage;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The sender of one incarnation of a node. It sends some messages immediately, and holds back others until the write on
 * which they depend is durable. The sender also reads the log entries that appends contain.
 */
final class SimSender {
  private record WaitingSend(long afterPersistId, Send send) {}

  private final SimContext world;
  private final SimNode<?> node;
  private final SimNode.Peers peers;
  private final SplittableRandom random;
  private final Deque<WaitingSend> waiting = new ArrayDeque<>();

  /** The messages to send when the sender's stall ends, oldest first. */
  private final Deque<Send> stalledSends = new ArrayDeque<>();

  private final ComponentStall stall;

  SimSender(SimContext world, SimNode<?> node, SimNode.Peers peers, SplittableRandom random) {
    this.world = world;
    this.node = node;
    this.peers = peers;
    this.random = random;
    this.stall = new ComponentStall(world, node, this::sendStalled);
  }

  void stall(long nanos) {
    stall.begin(nanos);
  }

  void heal() {
    stall.end();
  }

  void accept(Ready ready) {
    for (int i = 0; i < ready.sends().size(); i++) {
      if (i > 0) {
        world.pass(CrashPoint.MESSAGES_PARTLY_SENT, node);
      }
      send(ready.sends().get(i));
    }
    if (world.has(PlantedBug.SENDS_BEFORE_PERSIST)) {
      ready.sendsAfterPersist().forEach(this::send);
    } else {
      for (Send send : ready.sendsAfterPersist()) {
        waiting.addLast(new WaitingSend(ready.afterPersistId(), send));
      }
    }
    if (!ready.sends().isEmpty()) {
      world.pass(CrashPoint.MESSAGES_SENT, node);
    }
  }

  /** Releases all messages that were waiting for this batch or an earlier batch to become durable. */
  void release(long durableId) {
    boolean released = false;
    while (!waiting.isEmpty() && waiting.peekFirst().afterPersistId() <= durableId) {
      if (released) {
        world.pass(CrashPoint.MESSAGES_PARTLY_RELEASED, node);
      }
      released = true;
      send(waiting.removeFirst().send());
    }
    if (released) {
      world.pass(CrashPoint.MESSAGES_RELEASED_NOT_REPORTED, node);
    }
  }

  private void send(Send send) {
    stalledSends.addLast(send);
    sendStalled();
  }

  private void sendStalled() {
    boolean wasStalled = stalledSends.size() > 1;
    while (!stalledSends.isEmpty() && !stall.isActive()) {
      if (wasStalled) {
        world.onDisturbed(node.id()); // this message may predate the latest responses
      }
      dispatch(stalledSends.removeFirst());
    }
  }

  private void dispatch(Send send) {
    if (send instanceof Send.Deliver deliver) {
      peers.send(node.id(), deliver.to(), deliver.message());
      passSentMessage(deliver.message());
    } else if (send instanceof Send.Append append) {
      sendAppend(append);
    } else {
      peers.sendSnapshot(node.id(), (Send.SendSnapshot) send);
    }
  }

  private void passSentMessage(Message message) {
    if (message instanceof Message.VoteResponse response && response.granted()) {
      world.pass(CrashPoint.VOTE_SENT, node);
    } else if (message instanceof Message.TimeoutNow) {
      world.pass(CrashPoint.TIMEOUT_NOW_SENT, node);
    }
  }

  private void sendAppend(Send.Append append) {
    world.onAppend(node.id(), append);
    if (world.swarm().readEntriesNanos == 0) {
      sendEntries(append);
    } else {
      node.after(random.nextLong(world.swarm().readEntriesNanos), () -> sendEntries(append));
    }
  }

  /** Reads the entries and sends them in one message, or sometimes in two, as if they were too large for one. */
  private void sendEntries(Send.Append append) {
    LogImage log = node.cache();
    if (!log.holds(append.last()) || !log.holds(append.prev())) {
      world.reached(Coverage.APPEND_DROPPED);
      return;
    }
    List<Entry> entries = log.entries(append.prev().index() + 1, append.last().index());
    if (append.toWitness() && !world.has(PlantedBug.COMMANDS_SENT_TO_WITNESS)) {
      entries = entries.stream().map(Entry::forWitness).toList();
    }
    checkFits(entries);
    if (!entries.isEmpty()) {
      world.pass(CrashPoint.READ_FAILS, node);
    }
    int split = entries.size() > 1 && random.nextInt(4) == 0 ? entries.size() / 2 : 0;
    if (split > 0) {
      sendAppendRequest(append, append.prev(), entries.subList(0, split));
      sendAppendRequest(
          append, entries.get(split - 1).id(), entries.subList(split, entries.size()));
    } else {
      sendAppendRequest(append, append.prev(), entries);
    }
  }

  /**
   * Checks the size limit of appends if all commands have the same size. If the sizes differ, the core's estimate of
   * entry sizes isn't precise enough for this check. For the same reason, memberships don't count.
   */
  private void checkFits(List<Entry> entries) {
    if (entries.size() <= 1 || !world.hasUniformCommandSize()) {
      return;
    }
    long bytes =
        entries.stream()
            .filter(entry -> entry.kind() != Entry.Kind.MEMBERSHIP)
            .mapToLong(Entry::sizeBytes)
            .sum();
    if (bytes > 2 * world.swarm().appendBytesMax + 256) {
      throw new PropertyViolation(
          "AppendsFit",
          node.id() + " sends " + entries.size() + " entries of " + bytes + " bytes in one append");
    }
  }

  private void sendAppendRequest(Send.Append append, EntryId prev, List<Entry> entries) {
    peers.send(
        node.id(),
        append.to(),
        new Message.AppendRequest(append.term(), prev, entries, append.leaderCommit()));
  }
}
