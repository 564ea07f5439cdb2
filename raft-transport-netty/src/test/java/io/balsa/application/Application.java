package io.balsa.application;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;

/**
 * Starts a group of two nodes, whose ports are the arguments. Prints the name of the transport's module and the result
 * of a command, which both nodes have to store.
 */
public final class Application {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private Application() {}

  public static void main(String[] args) {
    Map<NodeId, InetSocketAddress> addresses = Map.of(N1, address(args[0]), N2, address(args[1]));
    try (RaftNode<String> node = start(N1, addresses);
        RaftNode<String> peer = start(N2, addresses)) {
      node.awaitLeader(TIMEOUT);
      peer.awaitLeader(TIMEOUT);
      Outcome<String> outcome = node.propose(Bytes.utf8("hello")).join();
      String result = ((Outcome.Committed<String>) outcome).result();
      System.out.println(NettyTransport.class.getModule().getName() + ": " + result);
    }
  }

  private static RaftNode<String> start(NodeId self, Map<NodeId, InetSocketAddress> addresses) {
    return RaftNode.builder(self, new Echo())
        .initialVoters(addresses.keySet())
        .transport(NettyTransport.between(self, addresses))
        .logStore(new MemoryLogStore())
        .snapshotStore(new MemorySnapshotStore())
        .start()
        .bootstrap();
  }

  private static InetSocketAddress address(String port) {
    return new InetSocketAddress("127.0.0.1", Integer.parseInt(port));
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
