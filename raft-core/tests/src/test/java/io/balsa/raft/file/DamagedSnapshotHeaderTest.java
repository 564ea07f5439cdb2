package io.balsa.raft.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A node whose stored snapshot is damaged, and is first read when the leader sends it a new one. */
final class DamagedSnapshotHeaderTest {
  private static final Path DIRECTORY = Path.of("/snapshots");
  private static final NodeId LAGGING = NodeId.of("c");
  private static final List<NodeId> VOTERS = List.of(NodeId.of("a"), NodeId.of("b"), LAGGING);
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final MemoryDisk disk = new MemoryDisk();

  @Test
  void damageStopsOnlyItsGroup() throws IOException {
    List<RaftHost> hosts = VOTERS.stream().map(this::start).toList();
    List<RaftNode<Integer>> healthy =
        hosts.stream().map(host -> open(host, 0).bootstrap()).toList();
    healthy.forEach(node -> node.awaitLeader(PATIENCE));
    for (RaftNode<Integer> node : List.of(open(hosts.get(0), 1), open(hosts.get(1), 1))) {
      node.awaitLeader(PATIENCE);
      runtime.join(node.propose(Bytes.utf8("x")));
      runtime.advance(PATIENCE);
      runtime.join(node.takeSnapshot());
    }
    runtime.advance(PATIENCE);

    RaftNode<Integer> damaged = open(hosts.get(2), 1);
    disk.createDirectories(DIRECTORY.resolve("1.files"));
    disk.replace(DIRECTORY.resolve("1.snapshot"), new byte[100]);
    runtime.advance(PATIENCE);

    assertThatThrownBy(() -> damaged.stopped().getNow(null))
        .matches(failure -> DataCorruptionException.findIn(failure).isPresent());
    assertThat(healthy.get(2).stopped()).isNotDone();
    hosts.forEach(RaftHost::close);
  }

  private RaftHost start(NodeId self) {
    return RaftHost.builder(self)
        .runtime(runtime)
        .config(RaftConfig.builder().keepEntries(0).keepBytes(0).build())
        .transport(network.transport(self))
        .logStore(new MemoryLogStore())
        .snapshotStore(
            self.equals(LAGGING)
                ? FileSnapshotStore.on(disk, DIRECTORY)
                : new MemorySnapshotStore())
        .start();
  }

  private static RaftNode<Integer> open(RaftHost host, int group) {
    return host.openGroup(GroupId.of(group), new VanishingFilesTest.Stateless(), VOTERS);
  }
}
