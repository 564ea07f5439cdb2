package io.balsa.raft.testkit.application;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.recipes.LockHold;
import io.balsa.raft.recipes.ReplicatedLocks;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client holds a lock whose grant the group loses. In virtual time. */
final class LockRecoveryTest {
  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);

  private final class Member {
    final MemoryLogStore log = new MemoryLogStore();
    final MemorySnapshotStore snapshots = new MemorySnapshotStore();
    final NodeId id;
    ReplicatedObjects objects = new ReplicatedObjects();
    ReplicatedLocks locks = objects.addLocks("locks");

    Member(String name) {
      id = NodeId.of(name);
    }

    RaftHost start() {
      return RaftHost.builder(id)
          .runtime(runtime)
          .transport(network.transport(id))
          .logStore(log)
          .snapshotStore(snapshots)
          .start();
    }

    RaftNode<SessionResult<Bytes>> open(RaftHost host, String... voters) {
      objects = new ReplicatedObjects();
      locks = objects.addLocks("locks");
      var node =
          host.openGroup(GroupId.DEFAULT, objects, Stream.of(voters).map(NodeId::of).toList());
      if (node.status().membership().isVoter(node.status().self())) {
        node.bootstrap();
      }
      var unused = objects.connect(node);
      objects.serve(ClientService.on(node.transport()));
      return node;
    }
  }

  /** Its TTL is longer than any that the members know. */
  private LockHold holdThrough(String member) {
    ReplicatedObjects objects = new ReplicatedObjects();
    ReplicatedLocks locks = objects.addLocks("locks", ofHours(1));
    runtime.join(
        objects.connect(
            RaftClient.builder(
                    (host, request, timeout) -> network.dialer().request(member, request, timeout),
                    member)
                .runtime(runtime)
                .connect()));
    for (int i = 0; i < 5; i++) {
      runtime.join(runtime.join(locks.acquire("x")).release());
    }
    return runtime.join(locks.acquire("x"));
  }

  private void assertSucceeds(LockHold first, ReplicatedLocks locks) {
    assertThat(runtime.join(locks.tryAcquire("x", ZERO))).isEmpty();
    assertThat(first.isValid()).isTrue();
    long start = runtime.nanoTime();
    LockHold second = runtime.join(locks.acquire("x"));
    assertThat(first.isValid()).isFalse();
    assertThat(first.lost()).isCompleted();
    assertThat(second.token()).isGreaterThan(first.token());
    assertThat(Duration.ofNanos(runtime.nanoTime() - start)).isLessThan(ofSeconds(65));
  }

  @Test
  void recoveredGroupOutwaitsTheHoldsThatItHasLost() {
    Member survivor = new Member("c");
    RaftHost host = survivor.start();
    var node = survivor.open(host, "a", "b", "c");
    List<RaftNode<SessionResult<Bytes>>> lost =
        Stream.of("a", "b")
            .map(Member::new)
            .map(each -> each.open(each.start(), "a", "b", "c"))
            .toList();
    runtime.join(survivor.locks.acquire("earlier"));
    network.isolate(survivor.id);
    node.close();
    LockHold first = holdThrough("a");
    lost.forEach(RaftNode::close);

    host.makeOnlyVoter(GroupId.DEFAULT, Optional.empty());
    var unused = survivor.open(host, "c");
    assertSucceeds(first, survivor.locks);
  }

  @Test
  void restoredGroupOutwaitsTheHoldsThatItHasLost(@TempDir Path dir) throws IOException {
    Archive archive = new Archive(ObjectStore.directory(dir), Optional.empty());
    Member old = new Member("a");
    var node = old.open(old.start(), "a");
    runtime.join(old.locks.acquire("earlier"));
    try (Archiver archiver = Archiver.start(node, archive, Timeline.first("t"))) {
      runtime.join(archiver.flush());
    }
    LockHold first = holdThrough("a");
    node.close();

    Member restored = new Member("b");
    var unused =
        archive
            .readLatest()
            .restoreNode(
                restored.objects,
                LogPoint.LATEST,
                "u",
                restored.log,
                restored.snapshots,
                GroupId.DEFAULT,
                Membership.ofVoters(List.of(restored.id)));
    var unusedNode = restored.open(restored.start(), "b");
    assertSucceeds(first, restored.locks);
  }

  @Test
  void newGroupGrantsHigherTokens() {
    Member old = new Member("a");
    var node = old.open(old.start(), "a");
    long token = holdThrough("a").token();
    node.close();
    runtime.advance(ofSeconds(1));

    Member founder = new Member("b");
    var unused = founder.open(founder.start(), "b");
    assertThat(runtime.join(founder.locks.acquire("x")).token()).isGreaterThan(token);
  }
}
