package io.balsa.raft.testkit.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.StringValue;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Since;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers and clients with two versions of an application, in virtual time. */
@Timeout(60)
@Tag("slow")
final class UpgradeTest {
  private static final Duration SETTLE = Duration.ofSeconds(5);

  record OldOrder(long id) {}

  record Order(long id, @Since(2) @Nullable String coupon) {}

  record UnmarkedOrder(long id, @Nullable String coupon) {}

  record OldItem(long id, long size) {}

  /** The order of the components gives equal values another encoding. */
  record Item(long size, long id, @Since(2) long weight) {}

  private record Release<O>(int version, Class<O> type) {
    void declare(RaftServer.Builder builder) {
      builder
          .group("orders", ReplicatedMap.hosting(Long.class, type, Codec.json(), version))
          .group("notes", ReplicatedMap.hosting(type, String.class, Codec.json(), version));
    }

    Maps<O> on(RaftService service) {
      return new Maps<>(
          ReplicatedMap.of(service.group("orders"), Long.class, type),
          ReplicatedMap.of(service.group("notes"), type, String.class));
    }
  }

  private record Maps<O>(ReplicatedMap<Long, O> orders, ReplicatedMap<O, String> notes) {}

  private static final Release<OldOrder> OLD = new Release<>(0, OldOrder.class);
  private static final Release<Order> NEW = new Release<>(2, Order.class);

  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;

  private void bootstrap(String... names) {
    cluster.install(OLD::declare, names);
  }

  /** Starts a host, or restarts it on its disk. */
  private <O> Maps<O> start(String name, Release<O> release) {
    RaftServer server = cluster.start(name, release::declare);
    runtime.advance(SETTLE);
    return release.on(server);
  }

  private RaftNode<SessionResult<Bytes>> node(String name) {
    return cluster.node(name, "orders");
  }

  /** Makes this host the leader, so that its release checks and proposes the next commands. */
  private void lead(String name) {
    NodeId leader = node(name).status().leader().orElseThrow();
    if (!leader.value().equals(name)) {
      runtime.join(node(leader.value()).transferLeadership(NodeId.of(name)));
    }
    runtime.advance(SETTLE);
  }

  private void finalizeUpgrade() {
    cluster.server("a").admin().finalizeUpgrade();
  }

  private void remove(String name) {
    cluster.server("a").admin().setReplicas(cluster.servers.size() - 1);
    cluster.server("a").admin().removeHost(name);
    runtime.advance(SETTLE.multipliedBy(3));
    cluster.discard(name);
  }

  private <O> Maps<O> add(String name, Release<O> release) {
    Maps<O> maps = start(name, release);
    cluster.server("a").admin().addHost(name, name);
    cluster.server("a").admin().setReplicas(cluster.servers.size());
    return maps;
  }

  private <O> Maps<O> client(Release<O> release) {
    return release.on(cluster.connect("a"));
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
    Maps<Order> a = start("a", NEW);
    start("b", NEW);
    lead("a");
    runtime.join(a.orders.put(1L, new Order(1, null)));
    assertRefused(a.orders.put(2L, new Order(2, "SALE")), "Upgrade and start [c]");

    assertThat(node("c").stopped()).isNotDone();

    assertThatThrownBy(this::finalizeUpgrade).hasMessageContaining("[c] have an older version");

    start("c", NEW);
    assertRefused(a.orders.put(2L, new Order(2, "SALE")), "Finalize the upgrade");
    assertThat(cluster.server("a").admin().status().toString())
        .contains("0, upgrading: {a=2, b=2, c=2}");
    start("c", OLD);
    assertThat(cluster.server("c").whyNotReady()).isEmpty();

    Maps<Order> c = start("c", NEW);
    finalizeUpgrade();
    runtime.join(a.orders.put(2L, new Order(2, "SALE")));
    assertThat(runtime.join(c.orders.all()).values())
        .containsExactly(new Order(1, null), new Order(2, "SALE"));
    start("c", OLD);
    assertThat(node("c").stopped()).isDone();
    assertThat(cluster.server("c").whyNotReady()).isPresent();
  }

  private static Consumer<RaftServer.Builder> factoryOfVersion(int version) {
    return builder ->
        builder.groups(
            (name, directory) ->
                ReplicatedMap.hosting(Long.class, Order.class, Codec.json(), version)
                    .apply(directory),
            version);
  }

  private int versionOf(String group) {
    return cluster.node("a", group).status().membership().version();
  }

  private void startAndCreate(Consumer<RaftServer.Builder> release, String group) {
    cluster.start("a", release);
    runtime.advance(SETTLE);
    cluster.server("a").admin().createGroup(group);
    runtime.advance(SETTLE);
  }

  @Test
  void firstGroupOfAFactoryLetsItsHostsGoBack() {
    cluster.install(factoryOfVersion(1), "a");
    startAndCreate(factoryOfVersion(2), "during");

    cluster.start("a", factoryOfVersion(1));

    cluster.server("a").admin().awaitReady(SETTLE.multipliedBy(2));
    assertThat(versionOf("during")).isEqualTo(1);
  }

  @Test
  void finalizationRaisesTheFactoryAndItsGroups() {
    cluster.install(factoryOfVersion(1), "a");
    startAndCreate(factoryOfVersion(2), "during");

    finalizeUpgrade();
    cluster.server("a").admin().createGroup("after");

    runtime.advance(SETTLE);
    assertThat(List.of(versionOf("during"), versionOf("after"))).containsOnly(2);
  }

  @Test
  void newGroupOfVersionZeroDoesNotDelayTheFinalization() {
    cluster.install(factoryOfVersion(0), "a", "b");
    cluster.server("a").admin().createGroup("orders");

    finalizeUpgrade();

    assertThat(node("a").status().membership().versions()).isEqualTo(Versions.of(0));
  }

  @Test
  void finalizationWaitsForAnOlderFactoryThatHasNoReplica() {
    cluster.install(factoryOfVersion(1), "a", "b");
    cluster.start("a", factoryOfVersion(2));
    runtime.advance(SETTLE);

    assertThatThrownBy(this::finalizeUpgrade)
        .hasMessageContaining("[b] have an older version of the factory");
  }

  @Test
  void factoryMustNameTheVersionOfItsMachines() {
    var machines = ReplicatedMap.hosting(Long.class, Order.class, Codec.json(), 2);
    cluster.install(builder -> builder.groups((name, directory) -> machines.apply(directory)), "a");

    cluster.server("a").admin().createGroup("orders");

    runtime.advance(SETTLE);
    assertThat(cluster.server("a").admin().status().pending().toString())
        .contains("has version 2, but its factory has 0");
  }

  @Test
  void declaredGroupThatIsCreatedAgainLetsItsHostsGoBack() {
    cluster.install(new Release<>(1, OldOrder.class)::declare, "a");
    runtime.advance(SETTLE);
    cluster.server("a").admin().deleteGroup("orders");

    startAndCreate(NEW::declare, "orders");

    assertThat(versionOf("orders")).isEqualTo(1);
  }

  @Test
  void olderMemberReadsTheSnapshotOfANewerOne() {
    bootstrap("a", "b");
    Maps<Order> a = start("a", NEW);
    runtime.join(a.orders.put(1L, new Order(1, null)));
    runtime.join(node("a").takeSnapshot());
    Maps<OldOrder> downgraded = start("a", OLD);
    assertThat(runtime.join(downgraded.orders.get(1L))).contains(new OldOrder(1));
  }

  @Test
  void formerMemberDoesNotLowerTheVersionWhenItReturns() {
    bootstrap("a", "b");
    remove("b");
    Maps<Order> a = start("a", NEW);
    finalizeUpgrade();
    runtime.join(a.orders.put(0L, new Order(0, "SALE")));

    add("b", OLD);
    runtime.advance(SETTLE);
    assertThat(node("b").stopped()).isCompletedExceptionally();
    runtime.join(a.orders.put(1L, new Order(1, "SALE")));
    remove("b");

    Maps<Order> b = add("b", NEW);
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
    Release<OldItem> first = new Release<>(0, OldItem.class);
    cluster.install(first::declare, "a");
    Maps<OldItem> old = client(first);
    runtime.join(old.orders.put(1L, new OldItem(1, 2)));
    runtime.join(old.notes.put(new OldItem(1, 2), "note"));
    if (fromSnapshot) {
      runtime.join(node("a").takeSnapshot());
      runtime.join(cluster.node("a", "notes").takeSnapshot());
    }

    Maps<Item> a = start("a", new Release<>(2, Item.class));
    finalizeUpgrade();

    Item seen = runtime.join(a.orders.get(1L)).orElseThrow();
    assertThat(runtime.join(a.orders.replace(1L, seen, new Item(2, 1, 3)))).isTrue();
    assertThat(runtime.join(a.orders.replace(1L, seen, new Item(2, 1, 4)))).isFalse();
    Item key = runtime.join(a.notes.all()).keySet().iterator().next();
    assertThat(runtime.join(a.notes.get(key))).contains("note");
  }

  @Test
  void newerClientWorksOnceTheMembersAreUpgraded() {
    bootstrap("a");
    Maps<Order> client = client(NEW);
    runtime.join(client.orders.put(1L, new Order(1, null)));
    assertRefused(client.orders.put(1L, new Order(1, "SALE")), "upgrade the hosts first");

    start("a", NEW);
    finalizeUpgrade();
    runtime.join(client.orders.put(1L, new Order(1, "SALE")));
  }

  @Test
  void clientWithANewGroupUsesTheLocksAtOnceAndTheGroupAfterTheUpgrade() {
    cluster.install(builder -> {}, "a");
    RaftService client = cluster.connect("a");
    ReplicatedMap<Long, Order> orders = NEW.on(client).orders;
    assertRefused(orders.put(1L, new Order(1, "SALE")), "timed out");
    assertThat(runtime.join(client.locks().acquire("before")).isValid()).isTrue();

    start("a", NEW);

    assertThat(runtime.join(orders.put(1L, new Order(1, "SALE")))).isEmpty();
    assertThat(runtime.join(client.locks().acquire("after")).isValid()).isTrue();
  }

  @Test
  void olderClientCannotReadAndSoCannotTruncateANewerValue() {
    bootstrap("a");
    Maps<Order> a = start("a", NEW);
    finalizeUpgrade();
    runtime.join(a.orders.put(1L, new Order(1, "SALE")));
    Maps<OldOrder> client = client(OLD);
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
    Maps<Order> a = start("a", new Release<>(0, Order.class));
    lead("a");
    assertRefused(a.orders.put(1L, new Order(1, "SALE")), "raise it");
  }

  @Test
  void unmarkedFieldStopsTheOlderMemberInsteadOfBeingDropped() {
    bootstrap("a", "b", "c");
    Maps<UnmarkedOrder> a = start("a", new Release<>(0, UnmarkedOrder.class));
    start("b", new Release<>(0, UnmarkedOrder.class));
    lead("a");
    runtime.join(a.orders.put(1L, new UnmarkedOrder(1, "SALE")));
    runtime.advance(SETTLE);
    assertThatThrownBy(() -> runtime.join(node("c").stopped()))
        .hasMessageContainingAll("coupon", "@Since");

    Maps<UnmarkedOrder> c = start("c", new Release<>(0, UnmarkedOrder.class));
    assertThat(runtime.join(c.orders.get(1L))).contains(new UnmarkedOrder(1, "SALE"));
  }

  @Test
  void damagedCommandsDoNotStopTheGroup() {
    bootstrap("a");
    Maps<OldOrder> a = start("a", OLD);
    runtime.join(a.orders.put(1L, new OldOrder(1)));
    Bytes entry =
        runtime
            .join(node("a").readLog(node("a").status().appliedIndex()))
            .entries()
            .get(0)
            .payload();
    // The command begins with the tag and the length of the method's name.
    Bytes command = entry.slice(new String(entry.toByteArray(), ISO_8859_1).indexOf("put/2") - 2);
    assertThat(propose(command)).isInstanceOf(Outcome.Committed.class);
    for (int at = 0; at < command.size(); at++) {
      assertThat(propose(command.slice(0, at))).isInstanceOf(Outcome.Refused.class);
      byte[] damaged = command.toByteArray();
      damaged[at] ^= 0x15;
      var _ = propose(Bytes.wrap(damaged));
    }
    assertThat(runtime.join(a.orders.size())).isPositive();
  }

  private Outcome<?> propose(Bytes command) {
    return runtime.join(node("a").propose(SessionStateMachine.withoutSession(command)));
  }

  interface Versioned {
    int version();
  }

  private record VersionReader(ObjectContext context, String save)
      implements Versioned, Savable<String> {
    @Override
    public int version() {
      return context.version();
    }

    @Override
    public void load(String saved) {}
  }

  private static final Function<Path, StateMachine<Bytes>> READERS =
      ReplicatedObject.hosting(
          Versioned.class, context -> new VersionReader(context, ""), Codec.json(), 2);

  private CompletableFuture<Integer> versionInCommand() {
    return ReplicatedObject.of(cluster.server("a").group("orders"), Versioned.class)
        .async(Versioned::version);
  }

  @Test
  void groupOfAFactoryHasItsVersionWhileAHostIsDown() {
    cluster.install(
        builder -> builder.groups((name, directory) -> READERS.apply(directory), 2), "a", "b", "c");
    cluster.stop("c");

    cluster.server("a").admin().createGroup("orders");

    assertThat(runtime.join(versionInCommand())).isEqualTo(2);
  }

  interface Named {
    void rename(String name);
  }

  /** Can't be stored while it has certain names. */
  private static final class Fragile implements Named, Savable<SortedSet<String>> {
    private final AtomicInteger saves;
    private String name = "";

    Fragile(AtomicInteger saves) {
      this.saves = saves;
    }

    @Override
    public void rename(String name) {
      switch (name) {
        case "huge" -> throw new OutOfMemoryError("expected by the test");
        case "deep" -> throw new StackOverflowError("expected by the test");
        default -> this.name = name;
      }
    }

    @Override
    public SortedSet<String> save() {
      saves.incrementAndGet();
      return switch (name) {
        case "comparator" -> new TreeSet<>(Comparator.reverseOrder());
        case "heap" -> throw new OutOfMemoryError("expected by the test");
        case "exception" -> throw new IllegalStateException("expected by the test");
        default -> new TreeSet<>(List.of(name));
      };
    }

    @Override
    public void load(SortedSet<String> saved) {
      name = saved.first();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"comparator", "exception", "heap"})
  void stateThatCannotBeStoredKeepsItsLogUntilACommandCuresIt(String flaw) {
    AtomicInteger saves = new AtomicInteger();
    Consumer<RaftServer.Builder> release =
        builder ->
            builder.group(
                "orders", ReplicatedObject.hosting(Named.class, () -> new Fragile(saves)));
    cluster.install(release, "a");
    rename(flaw);
    assertThatThrownBy(() -> runtime.join(node("a").takeSnapshot()))
        .hasMessageContaining("the state of Named can't be");

    cluster.start("a", release);
    runtime.advance(SETTLE);
    node("a").limitLog(4096);
    for (int i = 0; i < 100; i++) {
      rename(flaw);
    }
    runtime.advance(SETTLE);
    assertThat(saves).as("one for each quarter of the limit").hasValueBetween(6, 20);
    assertThat(node("a").status().firstIndex()).isEqualTo(1);

    rename("long enough for a snapshot".repeat(50));
    runtime.advance(SETTLE);
    assertThat(node("a").status().firstIndex()).isGreaterThan(50);
  }

  @ParameterizedTest
  @ValueSource(strings = {"huge", "deep"})
  void errorOfAnObjectStopsOnlyItsGroup(String name) {
    var fragile = ReplicatedObject.hosting(Named.class, () -> new Fragile(new AtomicInteger()));
    cluster.install(builder -> builder.group("orders", fragile).group("other", fragile), "a");

    assertThatThrownBy(() -> rename(name)).hasCauseInstanceOf(SessionException.class);

    assertThat(node("a").stopped()).isCompletedExceptionally();
    var other = ReplicatedObject.of(cluster.server("a").group("other"), Named.class);
    runtime.join(other.runAsync(named -> named.rename("small")));
  }

  @Test
  void replicaThatRanOutOfMemoryIsOpenedAgain() {
    AtomicInteger shortages = new AtomicInteger();
    Runnable allocation =
        () -> {
          if (shortages.getAndDecrement() > 0) {
            throw new OutOfMemoryError("expected by the test");
          }
        };
    var objects =
        ReplicatedObject.hosting(Numbers.class, () -> new Sequence(0, allocation), Codec.json(), 2);
    cluster.install(builder -> builder.group("orders", objects), "a");
    shortages.set(2); // in the command, and then in the constructor

    var _ = nextNumber();
    runtime.advance(Duration.ofSeconds(25));
    assertThat(cluster.server("a").unhealthyGroups().get("orders")).contains("again after 20 s");
    runtime.advance(Duration.ofSeconds(15));

    assertThat(runtime.join(nextNumber())).isEqualTo(2);
  }

  @Test
  void importedObjectKeepsItsNewFields() {
    IntFunction<Function<Path, StateMachine<Bytes>>> after =
        last ->
            ReplicatedObject.hosting(
                Numbers.class, () -> new Sequence(last, () -> {}), Codec.json(), 2);
    cluster.install(
        builder -> builder.groups((name, directory) -> after.apply(0).apply(directory), 2), "a");

    cluster.server("a").importGroup("orders", after.apply(41));

    assertThat(runtime.join(nextNumber())).isEqualTo(42);
  }

  interface Numbers {
    int next();
  }

  private static final class Sequence implements Numbers, Savable<Sequence.State> {
    record State(@Since(2) int last) {}

    private final Runnable allocation;
    private int last;

    Sequence(int last, Runnable allocation) {
      allocation.run();
      this.last = last;
      this.allocation = allocation;
    }

    @Override
    public int next() {
      allocation.run();
      return ++last;
    }

    @Override
    public State save() {
      return new State(last);
    }

    @Override
    public void load(State saved) {
      last = saved.last();
    }
  }

  private CompletableFuture<Integer> nextNumber() {
    return ReplicatedObject.of(cluster.server("a").group("orders"), Numbers.class)
        .async(Numbers::next);
  }

  private void rename(String name) {
    var object = ReplicatedObject.of(cluster.server("a").group("orders"), Named.class);
    runtime.join(object.runAsync(named -> named.rename(name)));
  }

  /** The oracle is the set of acknowledged orders, which each replica must have at the end. */
  @Test
  void upgradesMixedWithScalingKeepEveryValueWhole() {
    SplittableRandom random = new SplittableRandom(1);
    bootstrap("a", "b");
    Maps<Order> a = start("a", NEW);
    Map<Long, Order> acknowledged = new TreeMap<>();
    for (long id = 0; id < 12; id++) {
      String name = List.of("b", "c", "d").get(random.nextInt(3));
      boolean mayBeOld = node("a").status().membership().version() < 2;
      Release<?> release = mayBeOld && random.nextBoolean() ? OLD : NEW;
      if (!cluster.servers.containsKey(name)) {
        add(name, release);
        runtime.advance(SETTLE);
      } else if (random.nextInt(3) == 0) {
        remove(name);
      } else {
        runtime.join(node(name).takeSnapshot());
        start(name, release);
      }
      if (id >= 6 && node("a").status().membership().olderThan(2).isEmpty()) {
        finalizeUpgrade();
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
    for (String name : List.copyOf(cluster.servers.keySet())) {
      assertThat(node(name).stopped()).isNotDone();
      assertThat(runtime.join(start(name, NEW).orders.all())).isEqualTo(acknowledged);
    }
  }

  @Test
  void mapOfProtobufMessagesWaitsForTheLastHost() {
    IntFunction<Consumer<RaftServer.Builder>> release =
        version ->
            builder ->
                builder.group(
                    "orders",
                    ReplicatedMap.hosting(
                        Long.class, StringValue.class, Codec.protobuf(), version));
    cluster.install(release.apply(1), "a", "b");
    RaftGroup group = cluster.start("a", release.apply(2)).group("orders");
    var orders = ReplicatedMap.of(group, Long.class, StringValue.class, Codec.protobuf());
    runtime.advance(SETTLE);
    lead("a");
    assertRefused(orders.put(1L, StringValue.of("x")), "Upgrade and start [b]");

    cluster.start("b", release.apply(2));
    finalizeUpgrade();
    assertThat(runtime.join(orders.put(1L, StringValue.of("x")))).isEmpty();
  }
}
