package io.balsa.raft.testkit.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.simulator.RegisterMap;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An application closes its database when {@code close} returns, so the state machine must be idle by then. */
final class BlockedCloseTest {
  private static final NodeId A = NodeId.of("a");

  private final World world = new World(1);
  private final SimProcess process = world.newProcess("a");

  @Test
  void closeWaitsForTheStateMachineAlsoIfTheHostHasStopped() {
    CompletableFuture<Boolean> queryEnd = new CompletableFuture<>();
    try (world) {
      var closed = CompletableFuture.runAsync(() -> closeDuringAQuery(queryEnd), process::spawn);
      world.sleep(60 * World.SECOND);
      assertThat(closed).isNotDone();

      queryEnd.complete(true);

      world.join(closed);
    }
  }

  private void closeDuringAQuery(CompletableFuture<Boolean> queryEnd) {
    RaftHost host =
        RaftHost.builder(A)
            .runtime(process)
            .transport(new MemoryNetwork(process).transport(A))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .start()
            .bootstrap(List.of(A));
    RaftNode<?> node = host.openGroup(GroupId.DEFAULT, new RegisterMap(), List.of(A));
    node.awaitLeader(Duration.ofSeconds(10));
    var _ = node.query(ReadMode.LOCAL, () -> process.join(queryEnd));
    world.sleep(World.SECOND);
    process.spawn(host::close);
    world.sleep(World.SECOND);
    node.close();
  }
}
