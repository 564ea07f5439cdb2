package pinned.library;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import pinned.tutorial.TicketCounter;
import pinned.tutorial.Tickets;

/** The code of docs/library/former-replica.md. */
final class FormerReplica {
  /** Opens the copy of a former replica as a group with one member, and returns the result of the query. */
  static <T> T read(Path copy, String hostName, StateMachine<Bytes> machine, Supplier<T> query) {
    NodeId self = NodeId.of(hostName);
    var sessions = SessionStateMachine.of(machine, ResultCodec.BYTES); // as the server wraps it
    Optional<EntryId> applied =
        sessions instanceof DurableStateMachine<?> onDisk
            ? Optional.of(onDisk.lastApplied())
            : Optional.empty();
    GroupId group;
    try (var log = FileLogStore.at(copy.resolve("log"));
        var snapshots = FileSnapshotStore.at(copy.resolve("snapshots"))) {
      group = log.groups().firstKey();
      OfflineLog.makeOnlyVoter(log, snapshots, group, self, applied, Membership::data);
    }
    try (RaftHost host =
        RaftHost.builder(self)
            .transport(new MemoryNetwork().transport(self)) // can't reach the real cluster
            .logStore(FileLogStore.at(copy.resolve("log")))
            .snapshotStore(FileSnapshotStore.at(copy.resolve("snapshots")))
            .start()) {
      RaftNode<?> node = host.openGroup(group, sessions, Membership.NONE);
      node.awaitLeader(Duration.ofMinutes(1));
      return node.query(ReadMode.LINEARIZABLE, query).join();
    }
  }

  static long lastTicket(Path copy) {
    TicketCounter counter = new TicketCounter();
    StateMachine<Bytes> machine =
        ReplicatedObject.hosting(Tickets.class, () -> counter).apply(copy.resolve("state"));
    long lastTicket = read(copy, "n3", machine, counter::save);
    return lastTicket;
  }
}
