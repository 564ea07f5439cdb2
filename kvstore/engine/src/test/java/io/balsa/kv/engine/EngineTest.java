package io.balsa.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.auth.AuthConfig;
import io.balsa.kv.maintenance.AutoCompactionConfig;
import io.balsa.kv.maintenance.ConsistencyChecker;
import io.balsa.kv.maintenance.FreeDiskSpace;
import io.balsa.kv.maintenance.QuotaConfig;
import io.balsa.kv.members.ClusterService;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.quota.QuotaSettings;
import io.balsa.kv.request.LoopbackNetwork;
import io.balsa.kv.request.PrefixTraffic;
import io.balsa.kv.request.Replica;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.watch.WatchConfig;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Three whole members on one thread, in virtual time, without the server. A step that blocks would hang these tests. */
@Timeout(120)
final class EngineTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private record Config(
      RaftConfig raft,
      RequestRouter.Limits requestLimits,
      int txnOpsMax,
      QuotaConfig quota,
      QuotaSettings quotas,
      AuthConfig auth,
      WatchConfig watch,
      AutoCompactionConfig autoCompaction,
      ClusterService.Rules memberRules,
      boolean servesAfterReplay)
      implements EngineConfig {}

  private record FreeSpace(long usableBytes, long reserveBytes) implements FreeDiskSpace {}

  private static final Config CONFIG =
      new Config(
          RaftConfig.DEFAULT,
          RequestRouter.Limits.of(1 << 20, Duration.ofSeconds(1)),
          128,
          QuotaConfig.of(0, false),
          new QuotaSettings(Map.of(), Map.of(), 1 << 20),
          new AuthConfig(Optional.empty(), MINUTE, 4, false),
          WatchConfig.DEFAULT,
          new AutoCompactionConfig(MINUTE, 0),
          new ClusterService.Rules(true, 1),
          false);

  private static final List<Member> MEMBERS =
      Stream.of(1, 2, 3)
          .map(
              id ->
                  Member.newBuilder()
                      .setID(id)
                      .setName("m" + id)
                      .addPeerURLs("http://m" + id + ":2380")
                      .build())
          .toList();

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final Map<NodeId, Function<Bytes, CompletableFuture<Bytes>>> handlers = new HashMap<>();
  @AutoClose private final ResourceStack resources = new ResourceStack();

  @Test
  void leaseExpiresAndHistoryIsRemovedOnEveryMember() {
    List<Engine> engines = MEMBERS.stream().map(this::start).toList();
    engines.forEach(engine -> runtime.join(engine.ready()));
    List<KvStateMachine> states = engines.stream().map(engine -> engine.context().state()).toList();
    RequestRouter router = engines.get(0).context().router();
    runtime.join(
        router.propose(
            KvCommand.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(30))));
    runtime.join(
        router.propose(
            KvCommand.newBuilder()
                .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setLease(7))));

    runtime.advance(Duration.ofSeconds(29));
    assertThat(states).allMatch(state -> state.leases().count() == 1);
    runtime.advance(Duration.ofSeconds(2));
    assertThat(states).allMatch(state -> state.leases().count() == 0);
    assertThat(states).noneMatch(state -> state.compactionDone(3).isDone());
    runtime.advance(MINUTE.multipliedBy(2));
    assertThat(states).allMatch(state -> state.compactionDone(3).isDone());
  }

  /** A task that used the closed state would throw its exception here. */
  @Test
  void closedMemberStopsWaitingForItsClusterAndLeavesTheStateAlone() {
    Engine alone = start(MEMBERS.get(0));
    runtime.advance(MINUTE);
    assertThat(alone.ready()).isNotDone();
    resources.close();
    assertThat(alone.ready()).isCompletedExceptionally();
    runtime.advance(Duration.ofHours(1));
  }

  private Engine start(Member member) {
    NodeId id = MemberList.node(member);
    Membership initial = MemberList.initial(MEMBERS);
    KvStateMachine state = KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
    resources.add("the state", state::close);
    RaftHost host =
        RaftHost.builder(id)
            .runtime(runtime)
            .transport(network.transport(id))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .start();
    resources.add("the host", host::close);
    RaftNode<KvResult> node = host.createGroup(GroupId.DEFAULT, state, initial);
    EngineParts parts =
        new EngineParts(
            MemberId.of(id),
            1,
            new MemberList(initial),
            runtime,
            state,
            state.events(),
            node,
            Replica.of(node),
            new LoopbackNetwork(runtime.lane("network"), id, handlers),
            ClientMemory.UNLIMITED,
            new FreeSpace(1L << 40, 0),
            new PrefixTraffic(List.of()),
            ConsistencyChecker.PAUSE,
            (peer, time) -> {},
            List.of());
    Engine engine = new Engine(CONFIG, parts, resources);
    engine.start();
    engine.publish(
        member.toBuilder().addClientURLs("http://" + member.getName() + ":2379").build());
    return engine;
  }
}
