package pinned.library;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.RaftWitness;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The code of docs/library/members.md. */
final class Members {
  /** The replicated state: one number. Only the apply thread uses it, so it needs no lock. */
  public static final class Counter implements StateMachine<Long> {
    long value;

    @Override
    public Long apply(EntryId id, Bytes command) {
      value += command.getLong(0);
      return value;
    }

    @Override
    public Snapshot capture() {
      long captured = value; // another thread writes the copy later
      return sink -> sink.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      value = snapshot.readLong();
    }
  }

  /** Starts the node of this process. Every process uses its own id and directory. */
  public static RaftNode<Long> start(
      Counter counter, NodeId self, Map<NodeId, InetSocketAddress> addresses, Path data) {
    return RaftNode.builder(self, counter)
        .initialVoters(addresses.keySet()) // they wait for one call of bootstrap()
        .transport(NettyTransport.between(self, addresses))
        .logStore(FileLogStore.at(data.resolve("log")))
        .snapshotStore(FileSnapshotStore.at(data.resolve("snapshots")))
        .start();
  }

  /** Adds on any node. The outcome is Committed, Refused or Rejected (no effect), or Unknown (may take effect). */
  public static Outcome<Long> add(RaftNode<Long> node, long amount) {
    return node.propose(Bytes.ofLong(amount)).join();
  }

  /** Returns the current number, on any node. */
  public static long read(RaftNode<Long> node, Counter counter) {
    return node.query(ReadMode.LINEARIZABLE, () -> counter.value).join();
  }

  /** Wraps the counter in a table of sessions and their results. Start all nodes with this state machine. */
  public static SessionStateMachine<Long> remembering(Counter counter) {
    return new SessionStateMachine<>(counter, ResultCodec.LONG);
  }

  /** Adds each amount exactly once, even if leaders fail or responses are lost. */
  public static long addAll(RaftNode<SessionResult<Long>> node, long... amounts) {
    RaftSession<Long> session = RaftSession.open(node).join();
    long total = 0;
    for (long amount : amounts) {
      total = session.propose(Bytes.ofLong(amount)).join(); // retries until the outcome is known
    }
    session.close().join();
    return total;
  }

  /** Makes a node the preferred leader. Works on every member. */
  static CompletableFuture<Outcome<Membership>> preferLeader(RaftNode<?> node, NodeId preferred) {
    NodeStatus status = node.status();
    return node.changeMembership(
        MembershipChange.keepingMembers(status.membershipId(), status.membership())
            .withPriorities(Map.of(preferred, 1)));
  }

  /** Runs the witness of the group. The data members start with the same membership. */
  static RaftWitness startWitness(RaftHost host, NodeId n1, NodeId n2, NodeId witness) {
    Membership initial =
        Membership.ofVoters(List.of(n1, n2, witness)).withWitnesses(List.of(witness));
    return host.openWitness(GroupId.DEFAULT, initial);
  }
}
