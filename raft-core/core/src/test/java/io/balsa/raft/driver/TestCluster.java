package io.balsa.raft.driver;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** Three nodes on real threads with in-memory stores and network. Used by one thread. */
final class TestCluster implements AutoCloseable {
  static final List<NodeId> IDS = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  final MemoryNetwork network = new MemoryNetwork();
  private final RaftConfig config;
  private final Supplier<ListMachine> machines;
  private final Map<NodeId, Member> members = new TreeMap<>();
  private final List<RaftHost> hosts = new ArrayList<>();

  /** The number of times that each message is sent; 0 drops it. */
  volatile ToIntFunction<Message> copiesPerMessage = message -> 1;

  /** A node and its disks, which survive a restart. */
  static final class Member {
    final NodeId id;
    MemoryLogStore disk = new MemoryLogStore();
    FaultyLogStore logStore = new FaultyLogStore(disk);
    MemorySnapshotStore snapshots = new MemorySnapshotStore();
    ListMachine machine;
    RaftNode<String> node;

    private Member(TestCluster cluster, NodeId id) {
      this.id = id;
      this.machine = cluster.machines.get();
      this.node = cluster.start(id, machine, logStore, snapshots);
    }
  }

  TestCluster(RaftConfig config, Supplier<ListMachine> machines) {
    this.config = config;
    this.machines = machines;
    IDS.forEach(id -> members.put(id, new Member(this, id)));
  }

  /** Short timeouts that still suffice on a busy machine. */
  static RaftConfig.Builder config() {
    return RaftConfig.builder()
        .refillEmptyDirectory(true)
        .electionTimeout(Duration.ofMillis(400))
        .heartbeatInterval(Duration.ofMillis(40))
        .proposalTimeout(TIMEOUT)
        .readTimeout(TIMEOUT);
  }

  private RaftNode<String> start(
      NodeId id, ListMachine machine, FaultyLogStore logStore, MemorySnapshotStore snapshots) {
    RaftNode<String> node =
        RaftNode.builder(id, machine)
            .initialVoters(IDS)
            .logStore(logStore)
            .snapshotStore(snapshots)
            .transport(
                new LossyTransport(
                    network.transport(id), message -> copiesPerMessage.applyAsInt(message)))
            .config(config)
            .start();
    return id.equals(IDS.get(0)) ? node.bootstrap() : node;
  }

  /** Restarts a member from its disks. A state machine without durable state starts empty. */
  void restart(Member member) {
    member.node.close();
    member.disk = member.disk.reopen();
    member.logStore = new FaultyLogStore(member.disk);
    member.snapshots = member.snapshots.reopen();
    member.machine =
        member.machine instanceof ListMachine.Durable ? member.machine : machines.get();
    member.node = start(member.id, member.machine, member.logStore, member.snapshots);
  }

  /** Restarts a member with durable state as a group of a host, so that closing its node closes only the group. */
  void restartOnHost(Member member) {
    GroupId group = member.node.status().group();
    member.node.close();
    RaftHost host =
        RaftHost.builder(member.id)
            .logStore(member.disk.reopen())
            .snapshotStore(member.snapshots.reopen())
            .transport(network.transport(member.id))
            .config(config)
            .start();
    hosts.add(host);
    member.node = host.openGroup(group, member.machine, IDS);
  }

  /** Starts a node with empty disks that is not yet a member of the cluster. */
  Member startBlankNode(String name) {
    NodeId id = NodeId.of(name);
    Member member = new Member(this, id);
    members.put(id, member);
    return member;
  }

  List<Member> all() {
    return List.copyOf(members.values());
  }

  /** Waits until one of these members leads and the others follow it. */
  Member leaderOf(List<Member> some) {
    await(
        "a leader of " + some.stream().map(m -> m.id).toList(),
        () -> some.stream().anyMatch(m -> leads(m, some)));
    return some.stream().filter(m -> leads(m, some)).findFirst().orElseGet(() -> leaderOf(some));
  }

  private static boolean leads(Member member, List<Member> some) {
    return member.node.status().isLeader()
        && some.stream()
            .allMatch(m -> m.node.status().leader().filter(member.id::equals).isPresent());
  }

  Member leader() {
    return leaderOf(all());
  }

  List<Member> except(Member member) {
    return members.values().stream().filter(m -> m != member).toList();
  }

  /** Transfers the leadership to this member. Repeats attempts that fail because the machine is busy. */
  void moveLeaderTo(Member member) {
    await(
        member.id + " as the leader",
        () -> {
          var transfer = leader().node.transferLeadership(member.id);
          return member.node.status().isLeader()
              || transfer.handle((done, failure) -> failure == null).join();
        });
  }

  Member follower() {
    return except(leader()).get(0);
  }

  /** Proposes a command again until it is committed, since elections may reject it. Fails if the outcome is unknown. */
  Outcome.Committed<String> commit(Member at, String command) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      Outcome<String> outcome = at.node.propose(Bytes.utf8(command)).join();
      if (outcome instanceof Outcome.Committed<String> committed) {
        return committed;
      }
      if (outcome instanceof Outcome.Unknown<String> || System.nanoTime() > deadline) {
        throw new AssertionError(command + ": " + outcome + "\n" + describe());
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }

  void await(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() > deadline) {
        throw new AssertionError("no " + what + " after " + TIMEOUT + "\n" + describe());
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }

  /** Waits until these members have applied the same commands, at least {@code count}, and returns them. */
  List<String> awaitAgreement(List<Member> some, int count) {
    await(
        "agreement on " + count + " commands",
        () -> {
          List<String> commands = some.get(0).machine.commands();
          return commands.size() >= count
              && some.stream().allMatch(m -> m.machine.commands().equals(commands));
        });
    return some.get(0).machine.commands();
  }

  private String describe() {
    StringBuilder text = new StringBuilder();
    for (Member member : members.values()) {
      text.append(member.node.status()).append(" holds ").append(member.machine.last());
      text.append('\n');
    }
    return text.toString();
  }

  @Override
  public void close() {
    hosts.forEach(RaftHost::close);
    members.values().forEach(member -> member.node.close());
  }
}
