package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.SimTransport;
import java.util.List;

/** Shows the messages of a process to the invariants, records them for replays, and sends them through the codec. */
final class ObservedTransport extends SimTransport {
  private final Incarnation life;
  private final Simulation<?> simulation;

  ObservedTransport(Incarnation life) {
    super(life.simulation().network(), life.process(), life.node().id());
    this.life = life;
    this.simulation = life.simulation();
  }

  @Override
  public void send(NodeId to, List<GroupMessage> messages) {
    life.observe(() -> {
      for (GroupMessage message : messages) {
        life.pass(CrashPoint.MESSAGES_PARTLY_SENT);
        if (message.group().equals(GroupId.DEFAULT)) {
          check(to, message.message());
        }
        super.send(to, List.of(message));
        passPoints(message.message());
      }
      life.pass(CrashPoint.MESSAGES_SENT);
    });
  }

  @Override
  protected void onTransmitted(NodeId to, GroupMessage message) {
    simulation.sent().record(life.node(), simulation.get(to), message);
  }

  private void check(NodeId to, Message message) {
    if (message instanceof Message.AbridgedAppend abridged) {
      check(to, abridged.append());
      return;
    }
    simulation.invariants().onSent(life.node(), to, message);
    if (message instanceof Message.AppendRequest append) {
      simulation.memberships().onSent(append);
      long bytes = 0;
      for (Entry entry : append.entries()) {
        bytes += entry.sizeBytes();
      }
      if (append.entries().size() > 1 && bytes > simulation.swarm().appendBytesMax) {
        throw new PropertyViolation(
            "AppendsFit",
            life.node().id() + " sends entries of " + bytes + " bytes in one message");
      }
    }
  }

  private void passPoints(Message message) {
    if (message instanceof Message.VoteResponse response && response.granted()) {
      life.pass(CrashPoint.VOTE_SENT);
    } else if (message instanceof Message.AppendAccepted) {
      life.pass(CrashPoint.ACKNOWLEDGEMENT_SENT);
    } else if (message instanceof Message.TimeoutNow) {
      life.pass(CrashPoint.TIMEOUT_NOW_SENT);
    } else if (message instanceof Message.InstallSnapshotRequest chunk) {
      life.pass(chunk.last() ? CrashPoint.SNAPSHOT_SENT : CrashPoint.SNAPSHOT_PARTLY_SENT);
    }
  }

  @Override
  protected void receive(Inbound receiver, NodeId from, GroupMessage message) {
    simulation
        .wire()
        .transmit(message, simulation.network().isCalm())
        .ifPresent(arrived -> super.receive(receiver, from, arrived));
  }

  /** Delivers a message that was sent earlier. */
  void replay(NodeId from, GroupMessage message) {
    inject(receiver -> receive(receiver, from, message));
  }
}
