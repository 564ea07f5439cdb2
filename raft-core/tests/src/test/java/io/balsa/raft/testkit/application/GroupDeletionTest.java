package io.balsa.raft.testkit.application;

import static io.balsa.raft.testkit.application.TestHost.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class GroupDeletionTest {
  private static final Duration PAUSE = Duration.ofSeconds(10);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final TestHost a = new TestHost("a", runtime, network);
  private final TestHost b = new TestHost("b", runtime, network);
  private final TestHost c = new TestHost("c", runtime, network);
  private final List<NodeId> all = List.of(a.id, b.id, c.id);

  @Test
  void deletedGroupIsNotCreatedAgain() {
    RaftNode<Long> node = a.open(0, List.of(a.id));
    write(node);
    runtime.join(node.takeSnapshot());
    assertThat(a.restart().host.deletedGroups()).isEmpty();

    a.host.deleteGroup(GROUP);
    assertThat(a.snapshots.latest(GROUP)).isEmpty();
    assertThat(a.restart().host.deletedGroups()).containsExactly(GROUP);
    assertThatThrownBy(() -> a.open(0, List.of(a.id))).hasMessageContaining("was deleted");
    assertThat(a.host.deletedGroups()).containsExactly(GROUP);

    a.open(0, List.of());
    assertThat(a.restart().host.deletedGroups()).isEmpty();
    assertThat(a.open(0, List.of(a.id)).status().membership()).isEqualTo(Membership.NONE);
    assertThat(a.log.groups()).containsEntry(GROUP, new HardState(1, Optional.of(a.id)));
  }

  @Test
  void startFinishesAnInterruptedDeletion() {
    a.host.deleteGroup(GROUP);
    a.snapshots.create(GROUP, SnapshotMeta.NONE).commit();
    assertThat(a.restart().snapshots.latest(GROUP)).isEmpty();
  }

  @Test
  void replicaReturnsToARunningHost() {
    RaftNode<Long> node = openAll();
    runtime.join(node.removeMember(c.id));
    c.host.deleteGroup(GROUP);
    write(node);

    RaftNode<Long> returned = c.open(0, List.of());
    runtime.join(node.addMember(c.id, "c"));
    assertThat(write(returned)).isEqualTo(3);
    assertThat(returned.status().membership().voters()).contains(c.id);
  }

  @Test
  void deletedVoterDoesNotElectANodeThatLacksItsEntries() {
    RaftNode<Long> node = openAll();
    b.restart();
    write(node);
    a.restart();
    c.host.deleteGroup(GROUP);

    c.open(0, List.of());
    RaftNode<Long> stale = b.open(0, all);
    runtime.advance(PAUSE);
    assertThat(stale.status().leader()).isEmpty();
  }

  @Test
  void majorityThatMissesTheDeletionElectsNoLeader() {
    RaftNode<Long> node = openAll();
    c.restart();
    write(node);
    runtime.join(node.removeMember(c.id));
    runtime.join(node.removeMember(b.id));
    b.restart();
    a.host.deleteGroup(GROUP);

    var nodes = List.of(a.open(0, List.of()), b.open(0, all), c.open(0, all));
    runtime.advance(PAUSE);
    assertThat(nodes).allMatch(each -> each.status().leader().isEmpty());
  }

  @Test
  void stoppingHostKeepsItsStoresUntilADeletionReturns() {
    World world = new World(1);
    world.runAndClose(() -> {
      SimProcess process = world.newProcess("a");
      LogStore store = new MemoryLogStore();
      List<String> calls = new ArrayList<>();
      InvocationHandler slowOpen =
          (proxy, method, arguments) -> {
            if (method.getName().equals("open")) {
              var _ = process.await(new CompletableFuture<>(), PAUSE);
            }
            calls.add(method.getName());
            return method.invoke(store, arguments);
          };
      Class<?>[] types = {LogStore.class};
      RaftHost host =
          RaftHost.builder(a.id)
              .runtime(process)
              .transport(new MemoryNetwork(process).transport(a.id))
              .logStore(
                  (LogStore) Proxy.newProxyInstance(getClass().getClassLoader(), types, slowOpen))
              .snapshotStore(new MemorySnapshotStore())
              .start();
      var deletion = CompletableFuture.runAsync(() -> host.deleteGroup(GROUP), process::spawn);
      world.sleep(World.SECOND);
      process.spawn(host::close);
      world.sleep(2 * PAUSE.toNanos());
      assertThat(calls).endsWith("open", "close");
      assertThat(deletion).isCompletedExceptionally();
    });
  }

  private RaftNode<Long> openAll() {
    b.open(0, all);
    c.open(0, all);
    RaftNode<Long> node = a.open(0, all);
    write(node);
    return node;
  }

  private long write(RaftNode<Long> node) {
    runtime.advance(PAUSE);
    return ((Outcome.Committed<Long>) runtime.join(node.propose(Bytes.ofLong(0)))).result();
  }
}
