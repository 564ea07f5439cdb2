package io.balsa.raft.testkit.application;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.recipes.ReplicatedCounter;
import io.balsa.raft.recipes.ReplicatedMap;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.recipes.Savable;
import io.balsa.raft.recipes.Since;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members and clients with two versions of an application, in virtual time. */
@Timeout(60)
final class UpgradeTest {
  private static final Duration SETTLE = Duration.ofSeconds(5);

  record OldOrder(long id) {}

  record Order(long id, @Since(2) @Nullable String coupon) {}

  record UnmarkedOrder(long id, @Nullable String coupon) {}

  private static class Release<O> {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final ReplicatedMap<Long, O> orders;
    final ReplicatedMap<O, String> notes;

    Release(int version, Class<O> type) {
      objects.setVersion(version);
      orders = objects.addMap("orders", Long.class, type);
      notes = objects.addMap("notes", type, String.class);
    }
  }

  private static final class Old extends Release<OldOrder> {
    Old() {
      super(0, OldOrder.class);
    }
  }

  private static final class New extends Release<Order> {
    final ReplicatedCounter visits = objects.addCounter("visits");

    New() {
      super(2, Order.class);
      objects.requireVersion("visits", 2);
    }
  }

  private record Disk(RaftHost host, MemoryLogStore log, MemorySnapshotStore snapshots) {}

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final Map<String, Disk> members = new TreeMap<>();
  private final Map<String, RaftNode<SessionResult<Bytes>>> nodes = new TreeMap<>();
  private Membership first = Membership.NONE;

  private void bootstrap(String... names) {
    first = Membership.ofVoters(Stream.of(names).map(NodeId::of).toList());
    Stream.of(names).forEach(name -> start(name, new Old()));
    first = Membership.NONE;
    runtime.advance(SETTLE);
  }

  /** Starts a member, or restarts it on its disk. */
  private <R extends Release<?>> R start(String name, R release) {
    Disk before = members.get(name);
    if (before != null) {
      before.host().close();
    }
    MemoryLogStore log = before == null ? new MemoryLogStore() : before.log().reopen();
    MemorySnapshotStore snapshots =
        before == null ? new MemorySnapshotStore() : before.snapshots().reopen();
    RaftHost host =
        RaftHost.builder(NodeId.of(name))
            .runtime(runtime)
            .transport(network.transport(NodeId.of(name)))
            .logStore(log)
            .snapshotStore(snapshots)
            .start();
    members.put(name, new Disk(host, log, snapshots));
    RaftNode<SessionResult<Bytes>> node = host.openGroup(GroupId.DEFAULT, release.objects, first);
    nodes.put(name, node);
    var unused = release.objects.connect(node);
    release.objects.serve(ClientService.on(node.transport()));
    runtime.advance(SETTLE);
    return release;
  }

  private RaftNode<SessionResult<Bytes>> node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  private void remove(String name) {
    assertThat(runtime.join(node("a").removeMember(NodeId.of(name))))
        .isInstanceOf(Outcome.Committed.class);
    Objects.requireNonNull(members.remove(name)).host().close();
  }

  private <R extends Release<?>> R add(String name, R release) {
    start(name, release);
    var unused = node("a").addMember(NodeId.of(name), name);
    return release;
  }

  private <R extends Release<?>> R client(R release) {
    runtime.join(
        release.objects.connect(
            RaftClient.builder(network.dialer(), "a").runtime(runtime).connect()));
    return release;
  }

  private void assertRefused(CompletableFuture<?> call, String reason) {
    assertThatThrownBy(() -> runtime.join(call))
        .cause()
        .hasMessageContaining(reason)
        .isInstanceOfSatisfying(
            SessionException.class, e -> assertThat(e.mayBeApplied()).isFalse());
  }

  @Test
  void additionsWaitForTheLastMemberAndTheRestDoesNot() {
    bootstrap("a", "b", "c");
    New a = start("a", new New());
    start("b", new New());
    runtime.join(a.orders.put(1L, new Order(1, null)));
    assertRefused(a.orders.put(2L, new Order(2, "SALE")), "Upgrade and start [c]");
    assertRefused(a.visits.add(1), "Upgrade and start [c]");
    assertThat(node("c").stopped()).isNotDone();

    New c = start("c", new New());
    runtime.join(a.orders.put(2L, new Order(2, "SALE")));
    assertThat(runtime.join(c.orders.all()).values())
        .containsExactly(new Order(1, null), new Order(2, "SALE"));
    assertThatThrownBy(() -> start("c", new Old())).isInstanceOf(InvalidConfigException.class);
  }

  @Test
  void olderMemberReadsTheSnapshotOfANewerOne() {
    bootstrap("a", "b");
    New a = start("a", new New());
    runtime.join(a.orders.put(1L, new Order(1, null)));
    runtime.join(node("a").takeSnapshot());
    Old downgraded = start("a", new Old());
    assertThat(runtime.join(downgraded.orders.get(1L))).contains(new OldOrder(1));
  }

  @Test
  void formerMemberDoesNotLowerTheVersionWhenItReturns() {
    bootstrap("a", "b");
    remove("b");
    New a = start("a", new New());
    runtime.join(a.orders.put(0L, new Order(0, "SALE")));

    add("b", new Old());
    runtime.advance(SETTLE);
    assertThat(node("b").stopped()).isCompletedExceptionally();
    runtime.join(a.orders.put(1L, new Order(1, "SALE")));
    remove("b");

    New b = add("b", new New());
    for (long id = 2; id < 10; id++) {
      runtime.join(a.orders.put(id, new Order(id, "SALE")));
    }
    runtime.advance(SETTLE);
    assertThat(runtime.join(b.orders.all()).values())
        .hasSize(10)
        .allMatch(order -> "SALE".equals(order.coupon()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void entriesOfTheOldVersionCanBeFoundAndReplaced(boolean fromSnapshot) {
    bootstrap("a");
    Old old = client(new Old());
    runtime.join(old.orders.put(1L, new OldOrder(1)));
    runtime.join(old.notes.put(new OldOrder(1), "note"));
    if (fromSnapshot) {
      runtime.join(node("a").takeSnapshot());
    }
    New a = start("a", new New());
    Order seen = runtime.join(a.orders.get(1L)).orElseThrow();
    assertThat(runtime.join(a.orders.replace(1L, seen, new Order(1, "SALE")))).isTrue();
    assertThat(runtime.join(a.orders.replace(1L, seen, new Order(1, "LATE")))).isFalse();
    Order key = runtime.join(a.notes.all()).keySet().iterator().next();
    assertThat(runtime.join(a.notes.get(key))).contains("note");
  }

  @Test
  void newerClientWorksOnceTheMembersAreUpgraded() {
    bootstrap("a");
    New client = client(new New());
    runtime.join(client.orders.put(1L, new Order(1, null)));
    assertRefused(client.orders.put(1L, new Order(1, "SALE")), "upgrade the members first");
    assertRefused(client.visits.add(1), "upgrade the members first");

    start("a", new New());
    runtime.join(client.orders.put(1L, new Order(1, "SALE")));
    assertThat(runtime.join(client.visits.add(1))).isOne();
  }

  @Test
  void olderClientCannotReadAndSoCannotTruncateANewerValue() {
    bootstrap("a");
    New a = start("a", new New());
    runtime.join(a.orders.put(1L, new Order(1, "SALE")));
    Old client = client(new Old());
    assertThatThrownBy(() -> runtime.join(client.orders.get(1L)))
        .hasMessageContainingAll("must be upgraded", "coupon");
    assertThat(runtime.join(client.orders.replace(1L, new OldOrder(1), new OldOrder(2)))).isFalse();
    runtime.join(client.orders.put(2L, new OldOrder(2)));
    assertThat(runtime.join(a.orders.all()).values())
        .containsExactly(new Order(1, "SALE"), new Order(2, null));
  }

  @Test
  void additionIsRefusedIfTheVersionWasNotRaised() {
    bootstrap("a", "b");
    Release<Order> a = start("a", new Release<>(0, Order.class));
    assertRefused(a.orders.put(1L, new Order(1, "SALE")), "setVersion");
  }

  @Test
  void unmarkedFieldStopsTheOlderMemberInsteadOfBeingDropped() {
    bootstrap("a", "b", "c");
    Release<UnmarkedOrder> a = start("a", new Release<>(0, UnmarkedOrder.class));
    start("b", new Release<>(0, UnmarkedOrder.class));
    runtime.join(a.orders.put(1L, new UnmarkedOrder(1, "SALE")));
    runtime.advance(SETTLE);
    assertThatThrownBy(() -> runtime.join(node("c").stopped()))
        .hasMessageContainingAll("coupon", "@Since");

    Release<UnmarkedOrder> c = start("c", new Release<>(0, UnmarkedOrder.class));
    assertThat(runtime.join(c.orders.get(1L))).contains(new UnmarkedOrder(1, "SALE"));
  }

  @Test
  void damagedCommandsDoNotStopTheGroup() {
    bootstrap("a");
    Old a = start("a", new Old());
    runtime.join(a.orders.put(1L, new OldOrder(1)));
    Bytes entry =
        runtime
            .join(node("a").readLog(node("a").status().appliedIndex()))
            .entries()
            .get(0)
            .payload();
    // The command begins with the tag and the length of the object's name.
    Bytes command = entry.slice(new String(entry.toByteArray(), ISO_8859_1).indexOf("orders") - 2);
    assertThat(propose(command)).isInstanceOf(Outcome.Committed.class);
    for (int at = 0; at < command.size(); at++) {
      assertThat(propose(command.slice(0, at))).isInstanceOf(Outcome.Refused.class);
      byte[] damaged = command.toByteArray();
      damaged[at] ^= 0x15;
      var unused = propose(Bytes.wrap(damaged));
    }
    assertThat(runtime.join(a.orders.size())).isPositive();
  }

  private Outcome<?> propose(Bytes command) {
    return runtime.join(node("a").propose(SessionStateMachine.withoutSession(command)));
  }

  interface Names {
    void add(String name);
  }

  private static final class ReversedNames implements Names, Savable<SortedSet<String>> {
    private final SortedSet<String> names = new TreeSet<>(Comparator.reverseOrder());

    @Override
    public void add(String name) {
      names.add(name);
    }

    @Override
    public SortedSet<String> save() {
      return new TreeSet<>(names);
    }

    @Override
    public void load(SortedSet<String> saved) {
      names.addAll(saved);
    }
  }

  @Test
  void stateThatCannotBeStoredWholeStopsTheNode() {
    bootstrap("a");
    Old a = new Old();
    var names = a.objects.add("names", Names.class, new ReversedNames());
    start("a", a);
    runtime.join(names.runAsync(all -> all.add("x")));
    assertThatThrownBy(() -> runtime.join(node("a").takeSnapshot()))
        .hasStackTraceContaining("can't be stored whole");
    assertThat(node("a").stopped()).isCompletedExceptionally();
    assertThat(
            Objects.requireNonNull(members.get("a")).snapshots().reopen().latest(GroupId.DEFAULT))
        .isEmpty();
  }

  /** The oracle is the set of acknowledged orders, which each replica must have at the end. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void upgradesMixedWithScalingKeepEveryValueWhole(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    bootstrap("a", "b");
    New a = start("a", new New());
    Map<Long, Order> acknowledged = new TreeMap<>();
    for (long id = 0; id < 20; id++) {
      String name = List.of("b", "c", "d").get(random.nextInt(3));
      boolean mayBeOld = node("a").status().membership().version() < 2;
      Release<?> release = mayBeOld && random.nextBoolean() ? new Old() : new New();
      if (!members.containsKey(name)) {
        add(name, release);
      } else if (random.nextInt(3) == 0) {
        remove(name);
      } else {
        runtime.join(node(name).takeSnapshot());
        start(name, release);
      }
      Order order = new Order(id, random.nextBoolean() ? "SALE" : null);
      if (runtime.join(a.orders.put(id, order).handle((old, failure) -> failure == null))) {
        acknowledged.put(id, order);
      } else {
        assertThat(order.coupon()).isNotNull();
        assertThat(mayBeOld).isTrue();
      }
      runtime.advance(SETTLE);
    }
    for (String name : List.copyOf(members.keySet())) {
      assertThat(node(name).stopped()).isNotDone();
      assertThat(runtime.join(start(name, new New()).orders.all())).isEqualTo(acknowledged);
    }
  }
}
