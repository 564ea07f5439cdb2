package io.balsa.raft.modulepath;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.List;

/** Starts a single-node group and prints its module's name and the result of a command. */
final class SingleNode {
  private SingleNode() {}

  public static void main(String[] args) {
    NodeId self = NodeId.of("n1");
    try (RaftNode<String> node =
        RaftNode.builder(self, new Echo())
            .initialVoters(List.of(self))
            .transport(new MemoryNetwork().transport(self))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .start()
            .bootstrap()) {
      node.awaitLeader(Duration.ofSeconds(30));
      Outcome<String> outcome = node.propose(Bytes.utf8("hello")).join();
      String result = ((Outcome.Committed<String>) outcome).result();
      System.out.println(RaftNode.class.getModule().getName() + ": " + result);
    }
  }

  private static final class Echo implements StateMachine<String> {
    @Override
    public String apply(EntryId id, Bytes command) {
      return command.toUtf8();
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }
}
