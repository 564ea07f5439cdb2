package io.balsa.raft.testkit.application;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;

/** A host in virtual time whose stores survive restarts. */
final class TestHost {
  static final GroupId GROUP = GroupId.of(7);

  final NodeId id;
  private final ManualRuntime runtime;
  private final MemoryNetwork network;
  MemoryLogStore log = new MemoryLogStore();
  MemorySnapshotStore snapshots = new MemorySnapshotStore();
  RaftHost host;

  TestHost(String name, ManualRuntime runtime, MemoryNetwork network) {
    this.id = NodeId.of(name);
    this.runtime = runtime;
    this.network = network;
    this.host = start();
  }

  private RaftHost start() {
    return RaftHost.builder(id)
        .runtime(runtime)
        .config(RaftConfig.builder().keepEntries(1).build())
        .transport(network.transport(id))
        .logStore(log)
        .snapshotStore(snapshots)
        .start();
  }

  TestHost restart() {
    host.close();
    log = log.reopen();
    snapshots = snapshots.reopen();
    host = start();
    return this;
  }

  RaftNode<Long> open(int version, List<NodeId> voters) {
    var node = host.openGroup(GROUP, new Counter(version), voters);
    return node.status().membership().isVoter(id) ? node.bootstrap() : node;
  }

  /** Counts the commands. The content of each command is the application version that it requires. */
  static final class Counter implements StateMachine<Long> {
    private final int version;
    long count;

    Counter(int version) {
      this.version = version;
    }

    @Override
    public int version() {
      return version;
    }

    @Override
    public int requiredVersion(Bytes command) {
      return (int) command.getLong(0);
    }

    @Override
    public Long apply(EntryId id, Bytes command) {
      return ++count;
    }

    @Override
    public Snapshot capture() {
      long captured = count;
      return sink -> sink.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      count = snapshot.readLong();
    }
  }
}
