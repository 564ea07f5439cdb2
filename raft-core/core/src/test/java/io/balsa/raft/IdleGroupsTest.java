package io.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.driver.GroupDriver;
import io.balsa.raft.driver.ProposalListener;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.lang.ref.Reference;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The resources that 1,000 groups need on three hosts, idle and in use. */
@Timeout(180)
@Tag("slow")
final class IdleGroupsTest {
  private static final int FEW = 10;
  private static final int MANY = 1_000;

  /** A number of groups that is large enough to distinguish batches from single messages. */
  private static final int SOME = 300;

  /** The threads that an idle host may have: the timer thread, two workers and the transport's thread. */
  private static final int IDLE_THREADS_MAX = 4;

  private static final int TICKS = 20;
  private static final long GROUP_HEAP_BYTES_MAX = 10 * 1024;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<NodeId> IDS =
      List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));

  @TempDir private Path directory;

  private final MemoryNetwork network = new MemoryNetwork();
  private final List<Host> hosts = new ArrayList<>();

  @AfterEach
  @Timeout(60)
  void closeHosts() {
    hosts.forEach(host -> host.raft.close());
  }

  @Test
  void idleGroupsNeedNoThreadsMessagesOrFlushesAndLittleHeap() {
    startHosts(Duration.ofMillis(300));
    openGroups(FEW);
    awaitQuiescence();
    long heap = usedHeap();

    openGroups(MANY);
    awaitQuiescence();
    await(() -> threads().size() <= IDLE_THREADS_MAX * IDS.size(), "the end of idle threads");
    assertHeapPerGroup("a new group", heap);
    await(this::onlyHostHeartbeatsOccur, "hosts that send only host heartbeats");

    // One flush serves many groups.
    List<Long> flushesBefore = hosts.stream().map(host -> host.flushes.sum()).toList();
    List<CompletableFuture<Boolean>> commits = new ArrayList<>();
    for (GroupDriver<Long> group : hosts.get(0).groups) {
      commits.add(propose(group));
    }
    assertThat(commits.stream().map(CompletableFuture::join)).containsOnly(true);
    for (int i = 0; i < IDS.size(); i++) {
      long flushes = hosts.get(i).flushes.sum() - flushesBefore.get(i);
      System.out.printf("%s: %d flushes for proposals in %d groups%n", IDS.get(i), flushes, MANY);
      assertThat(flushes).isLessThan(MANY / 4);
    }

    // After the proposals, memory use returns to the idle level.
    commits.clear();
    awaitQuiescence();
    assertHeapPerGroup("a used group", heap);

    // Groups elect new leaders without client requests when the host with most leaders closes.
    Host gone = hosts.stream().max(Comparator.comparingLong(Host::leaders)).orElseThrow();
    assertThat(gone.leaders()).isPositive();
    hosts.remove(gone);
    gone.raft.close();
    await(() -> total(Host::leaders) == MANY, "a leader in each group");
    hosts.get(0).groups.forEach(this::commit);
  }

  /** The other hosts detect the isolated host only by its missing heartbeats. */
  @Test
  void quiescentGroupsElectNewLeaderWhenLeaderHostIsIsolated() {
    startHosts(Duration.ofMillis(100));
    openGroups(FEW);
    awaitQuiescence();
    Host cut = hosts.stream().max(Comparator.comparingLong(Host::leaders)).orElseThrow();
    network.isolate(cut.id);
    List<Host> others = hosts.stream().filter(host -> host != cut).toList();
    await(() -> others.stream().mapToLong(Host::leaders).sum() == FEW, "a leader in each group");
    await(() -> cut.leaders() == 0, "the old leaders to step down");
    network.heal();
    awaitQuiescence();
  }

  /** The host stays up and keeps sending host heartbeats, so the closed leader has to announce its shutdown. */
  @Test
  void quiescentGroupsElectNewLeaderWhenLeaderIsClosed() {
    startHosts(Duration.ofMillis(100));
    openGroups(FEW);
    awaitQuiescence();
    Host left = hosts.stream().max(Comparator.comparingLong(Host::leaders)).orElseThrow();
    left.groups.forEach(GroupDriver::close);
    left.groups.clear();
    await(() -> total(Host::leaders) == FEW, "a leader in each group");
  }

  /** The closed group has the highest id, so it isn't the first of the groups with the same deadline. */
  @Test
  void otherGroupsContinueAfterQuiescentGroupIsClosed() {
    startHosts(Duration.ofMillis(100));
    openGroups(3);
    awaitQuiescence();
    Host host =
        hosts.stream()
            .filter(each -> each.groups.get(0).status().role() == Role.LEADER)
            .findFirst()
            .orElseThrow();
    host.groups.remove(2).close();
    hosts.stream().filter(each -> each != host).forEach(each -> each.groups.remove(2).close());
    LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(2)); // the closed group's last deadline passes
    commit(host.groups.get(1));
    commit(host.groups.get(0));
    awaitQuiescence();
  }

  @Test
  void heartbeatsOfManyGroupsAreBatched() {
    startHosts(Duration.ZERO);
    openGroups(SOME);
    await(() -> total(Host::leaders) == SOME, "a leader in each group");
    long heartbeats = total(host -> host.transport.heartbeats.sum());
    long sends = total(host -> host.transport.heartbeatSends.sum());
    await(
        () -> total(host -> host.transport.heartbeats.sum()) - heartbeats >= 20L * SOME,
        "ten heartbeats of each group to each peer");
    long perSend =
        (total(host -> host.transport.heartbeats.sum()) - heartbeats)
            / (total(host -> host.transport.heartbeatSends.sum()) - sends);
    System.out.printf("%d heartbeats of active groups per send%n", perSend);
    assertThat(perSend).isGreaterThan(SOME / 20);
  }

  // ---- The cluster

  private void startHosts(Duration quiesceAfter) {
    for (NodeId id : IDS) {
      hosts.add(new Host(id, quiesceAfter));
    }
  }

  /** Opens groups on every host until it has {@code count}. */
  private void openGroups(int count) {
    long begun = System.nanoTime();
    int before = hosts.get(0).groups.size();
    for (int g = before; g < count; g++) {
      for (Host host : hosts) {
        host.groups.add(
            host.raft.driver().createGroup(GroupId.of(g), new Counter(), Membership.ofVoters(IDS)));
        host.groups.get(host.groups.size() - 1).start();
      }
    }
    System.out.printf(
        "opened %d groups on %d hosts in %d ms%n",
        count - before, hosts.size(), TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
  }

  private void awaitQuiescence() {
    await(() -> hosts.stream().allMatch(Host::isQuiescent), "all groups to become quiescent");
  }

  /** Whether the hosts send, flush and wake up only for host heartbeats during the next {@link #TICKS} intervals. */
  private boolean onlyHostHeartbeatsOccur() {
    long ticks = hosts.get(0).transport.hostHeartbeats.sum();
    List<Long> before = hosts.stream().map(host -> host.flushes.sum()).toList();
    long messages = total(host -> host.transport.messages.sum());
    long iterations = total(host -> host.raft.driver().loopIterations());
    int peers = IDS.size() - 1;
    await(
        () -> hosts.get(0).transport.hostHeartbeats.sum() - ticks >= (long) TICKS * peers,
        "heartbeats of the host");
    long iterationsMax = (long) IDS.size() * (1 + peers) * (TICKS + 2);
    return total(host -> host.transport.messages.sum()) == messages
        && hosts.stream().map(host -> host.flushes.sum()).toList().equals(before)
        && total(host -> host.raft.driver().loopIterations()) - iterations <= iterationsMax;
  }

  private long total(ToLongFunction<Host> count) {
    return hosts.stream().mapToLong(count).sum();
  }

  private void assertHeapPerGroup(String what, long before) {
    long bytes = (usedHeap() - before) / ((MANY - FEW) * IDS.size());
    System.out.printf("%s takes %d bytes of heap on each host when quiescent%n", what, bytes);
    assertThat(bytes).isLessThan(GROUP_HEAP_BYTES_MAX);
  }

  private void commit(GroupDriver<Long> group) {
    await(() -> propose(group).join(), "a commit in " + group.group());
  }

  private static CompletableFuture<Boolean> propose(GroupDriver<Long> group) {
    CompletableFuture<Boolean> committed = new CompletableFuture<>();
    group.propose(Bytes.ofLong(1), new Listener(committed));
    return committed;
  }

  private static List<String> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith("balsa-"))
        .sorted()
        .toList();
  }

  /**
   * Returns the size of the reachable heap. Takes the minimum after four collections, since the serial collector compacts only in
   * every fourth one.
   */
  private long usedHeap() {
    long used = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      System.gc();
      // Reads the usage as of the collection. The current usage would include the megabytes that
      // running threads have reserved since.
      long collected =
          ManagementFactory.getMemoryPoolMXBeans().stream()
              .filter(pool -> pool.getType() == MemoryType.HEAP)
              .mapToLong(pool -> pool.getCollectionUsage().getUsed())
              .sum();
      used = Math.min(used, collected);
    }
    Reference.reachabilityFence(hosts);
    return used;
  }

  private static void await(BooleanSupplier condition, String what) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("waiting for %s", what).isLessThan(deadline);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
  }

  private final class Host {
    final NodeId id;
    final LongAdder flushes = new LongAdder();
    final CountingTransport transport;
    final RaftHost raft;
    final List<GroupDriver<Long>> groups = new ArrayList<>();

    Host(NodeId id, Duration quiesceAfter) {
      this.id = id;
      LogStore files = FileLogStore.at(directory.resolve(id.value()));
      InvocationHandler counter =
          (proxy, method, arguments) -> {
            flushes.add(method.getName().equals("persist") ? 1 : 0);
            return method.invoke(files, arguments);
          };
      var store =
          (LogStore)
              Proxy.newProxyInstance(
                  LogStore.class.getClassLoader(), new Class<?>[] {LogStore.class}, counter);
      this.transport = new CountingTransport(network.transport(id));
      this.raft =
          RaftHost.builder(id)
              .transport(transport)
              .logStore(store)
              .snapshotStore(new MemorySnapshotStore())
              .config(RaftConfig.builder().quiesceAfter(quiesceAfter).build())
              .start()
              .bootstrap(IDS);
    }

    boolean isQuiescent() {
      return groups.stream().allMatch(group -> group.status().quiescent());
    }

    long leaders() {
      return groups.stream().filter(group -> group.status().role() == Role.LEADER).count();
    }
  }

  /** Counts the messages that a host sends. */
  private static final class CountingTransport implements Transport {
    final LongAdder hostHeartbeats = new LongAdder();
    final LongAdder messages = new LongAdder();
    final LongAdder heartbeats = new LongAdder();
    final LongAdder heartbeatSends = new LongAdder();
    private final Transport target;

    CountingTransport(Transport target) {
      this.target = target;
    }

    @Override
    public void start(Inbound inbound) {
      target.start(inbound);
    }

    @Override
    public void send(NodeId to, List<GroupMessage> sent) {
      long ofHosts =
          sent.stream().filter(m -> m.message() instanceof Message.HostHeartbeat).count();
      long ofGroups =
          sent.stream().filter(m -> m.message() instanceof Message.HeartbeatRequest).count();
      hostHeartbeats.add(ofHosts);
      messages.add(sent.size() - ofHosts);
      heartbeats.add(ofGroups);
      heartbeatSends.add(ofGroups > 0 ? 1 : 0);
      target.send(to, sent);
    }

    @Override
    public void close() {
      target.close();
    }
  }

  /** A minimal state machine, so that the measured heap is that of the group itself. */
  private static final class Counter implements StateMachine<Long> {
    private long value;

    @Override
    public Long apply(EntryId id, Bytes command) {
      value += command.getLong(0);
      return value;
    }

    @Override
    public Snapshot capture() {
      long captured = value;
      return sink -> sink.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      value = snapshot.readLong();
    }
  }

  private record Listener(CompletableFuture<Boolean> committed) implements ProposalListener<Long> {
    @Override
    public void onCommitted(EntryId id, Long result) {
      committed.complete(true);
    }

    @Override
    public void onRefused(String reason) {
      committed.complete(false);
    }

    @Override
    public void onRejected(RejectReason reason, Optional<NodeId> leader) {
      committed.complete(false);
    }

    @Override
    public void onUnknown() {
      committed.complete(false);
    }

    @Override
    public void onStopped(NodeStoppedException reason) {
      committed.completeExceptionally(reason);
    }
  }
}
