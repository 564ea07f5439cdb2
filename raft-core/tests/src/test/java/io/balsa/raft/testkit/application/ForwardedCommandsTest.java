package io.balsa.raft.testkit.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Inbound;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** A leader doesn't send a command back to the follower that has forwarded it. */
final class ForwardedCommandsTest {
  private static final List<NodeId> VOTERS =
      List.of(NodeId.of("a"), NodeId.of("b"), NodeId.of("c"));
  private static final Bytes COMMAND = Bytes.utf8("0123456789".repeat(10_000));

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final List<Bytes> applied = new ArrayList<>();
  private int copies;
  private UnaryOperator<Message.AbridgedAppend.Reference> fault = UnaryOperator.identity();

  @Test
  void commandReachesEachOtherMemberOnce() {
    proposeAtAFollower();
    assertThat(copies).isEqualTo(2);
  }

  @Test
  void unknownProposalIsSentInFull() {
    fault =
        sent ->
            new Message.AbridgedAppend.Reference(
                sent.position(), sent.proposalId() + 1, sent.checksum());
    proposeAtAFollower();
    assertThat(copies).isEqualTo(3);
  }

  @Test
  void otherCommandWithTheSameIdIsSentInFull() {
    fault =
        sent ->
            new Message.AbridgedAppend.Reference(
                sent.position(), sent.proposalId(), ~sent.checksum());
    proposeAtAFollower();
    assertThat(copies).isEqualTo(3);
  }

  private void proposeAtAFollower() {
    List<RaftNode<Boolean>> nodes = VOTERS.stream().map(this::open).toList();
    runtime.advance(Duration.ofSeconds(5));
    RaftNode<Boolean> follower =
        nodes.stream().filter(node -> !node.status().isLeader()).findFirst().orElseThrow();

    assertThat(runtime.join(follower.propose(COMMAND))).isInstanceOf(Outcome.Committed.class);
    runtime.advance(Duration.ofSeconds(1));
    assertThat(applied).containsExactly(COMMAND, COMMAND, COMMAND);
  }

  private RaftNode<Boolean> open(NodeId self) {
    return RaftHost.builder(self)
        .runtime(runtime)
        .transport(new Tap(network.transport(self)))
        .logStore(new MemoryLogStore())
        .snapshotStore(new MemorySnapshotStore())
        .start()
        .openGroup(GroupId.DEFAULT, new Recorder(), VOTERS)
        .bootstrap();
  }

  private final class Tap implements Transport {
    private final Transport inner;

    Tap(Transport inner) {
      this.inner = inner;
    }

    @Override
    public void start(Inbound inbound) {
      inner.start(inbound);
    }

    @Override
    public void send(NodeId to, List<GroupMessage> messages) {
      for (GroupMessage sent : messages) {
        Message message = sent.message();
        copies += message.sizeBytes() >= COMMAND.size() ? 1 : 0;
        if (message instanceof Message.AbridgedAppend abridged) {
          message =
              new Message.AbridgedAppend(
                  abridged.append(), abridged.references().stream().map(fault).toList());
        }
        inner.send(to, List.of(new GroupMessage(sent.group(), message, sent.sender())));
      }
    }

    @Override
    public void close() {
      inner.close();
    }
  }

  private final class Recorder implements StateMachine<Boolean> {
    @Override
    public Boolean apply(EntryId id, Bytes command) {
      return applied.add(command);
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }
}
