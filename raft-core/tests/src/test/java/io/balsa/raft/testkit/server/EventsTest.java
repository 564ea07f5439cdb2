package io.balsa.raft.testkit.server;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.MapEvents;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Topic;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.session.SessionListener;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Subscriptions and reads at followers, in virtual time. */
@Tag("slow")
final class EventsTest {
  private static final String GROUP = "g";

  private final ManualCluster cluster = new ManualCluster();
  private final ManualRuntime runtime = cluster.runtime;
  private final Transport.Dialer dialer = cluster.network.dialer();
  private final Set<String> unreachable = new TreeSet<>();
  private final List<String> seen = new ArrayList<>();

  /** The hosts of the reader's queries and polls. */
  private final List<String> asked = new ArrayList<>();

  private Function<Path, StateMachine<Bytes>> machines =
      ReplicatedMap.hosting(String.class, String.class);
  private String frozen = "";
  private String follower = "";

  private CompletableFuture<Bytes> request(String host, Bytes request, Duration timeout) {
    if (Protobuf.decode(WireRequest.parser(), request).getKind() != Kind.LOCATE) {
      asked.add(host);
    }
    if (unreachable.contains(host)) {
      return CompletableFuture.failedFuture(new ConnectException("no route"));
    }
    CompletableFuture<Bytes> result = new CompletableFuture<>();
    runtime
        .lane("timeout")
        .schedule(timeout, () -> result.completeExceptionally(new IOException("timeout")));
    var _ =
        dialer
            .request(host, request, timeout)
            .whenComplete((response, failure) -> {
              if (failure != null || unreachable.contains(host)) {
                result.completeExceptionally(new IOException("lost", failure));
              } else if (!host.equals(frozen)) {
                result.complete(response);
              }
            });
    return result;
  }

  private void declare(RaftServer.Builder builder) {
    builder.group(GROUP, machines).eventBytesMax(10_000);
  }

  /** Starts three hosts, and returns the group of a client whose only seed is a follower. */
  private RaftGroup start() {
    cluster.install(this::declare, "a", "b", "c");
    runtime.advance(ofSeconds(6));
    follower = cluster.node("a", GROUP).status().isLeader() ? "b" : "a";
    return cluster.connect(follower, this::request).group(GROUP);
  }

  private static ReplicatedMap<String, String> map(RaftGroup group) {
    return ReplicatedMap.of(group, String.class, String.class);
  }

  private ReplicatedMap<String, String> writer() {
    return map(cluster.server("c").group(GROUP));
  }

  private void put(String key, Object value) {
    runtime.join(writer().put(key, value.toString()));
    runtime.advance(Duration.ofMillis(10));
  }

  private Subscription follow(MapEvents<?, String> events) {
    Subscription subscription =
        events.follow(
            state -> seen.add(state.toString()),
            event -> seen.add(event.key() + "=" + event.value().orElse("")));
    runtime.join(subscription.started());
    return subscription;
  }

  private void disconnect() {
    unreachable.addAll(cluster.servers.keySet());
    runtime.advance(ofSeconds(4));
  }

  private void reconnect() {
    runtime.advance(ofSeconds(11)); // The client no longer avoids its seed.
    unreachable.clear();
    runtime.advance(ofSeconds(3));
  }

  @Test
  void subscriberReceivesTheStateAndThenItsEventsUntilItIsClosed() {
    var map = map(start());
    put("db/url", 1);
    put("other", 1);
    Subscription subscription = follow(map.events().prefix("db/"));
    put("db/user", 2);
    put("other", 2);
    runtime.join(writer().remove("db/absent"));
    runtime.join(writer().remove("db/url"));
    put("db", 3);
    subscription.close();
    put("db/user", 4);
    assertThat(seen).containsExactly("{db/url=1}", "db/user=2", "db/url=");

    asked.clear();
    runtime.advance(ofSeconds(10));
    assertThat(asked).isEmpty();
  }

  @Test
  void subscribersShareOneRequestAndUnrelatedCommandsCauseNone() {
    var map = map(start());
    IntStream.range(0, 200).forEach(i -> follow(map.events().key("key" + i % 50)));
    put("unrelated", 0);
    asked.clear();
    seen.clear();

    IntStream.range(0, 40).forEach(i -> put("unrelated", i));
    assertThat(asked).isEmpty();
    put("key7", 1);
    assertThat(seen).hasSize(4).containsOnly("key7=1");
    assertThat(asked).containsExactly(follower);
  }

  /** Starts a subscriber, and publishes so many events that its long poll requests seven further responses in advance. */
  private void startBusySubscriber() {
    follow(map(start()).events());
    IntStream.range(0, 8).forEach(i -> put("a", i));
    asked.clear();
    seen.clear();
  }

  @Test
  void frequentEventsNeedNoRequestInBetween() {
    startBusySubscriber();

    IntStream.range(0, 3).forEach(i -> put("b", i));

    assertThat(seen).containsExactly("b=0", "b=1", "b=2");
    assertThat(asked).isEmpty();
  }

  @Test
  void laterResponsesOfAPollDontSkipALostOne() {
    startBusySubscriber();

    frozen = follower;
    put("b", 0);
    frozen = "";
    put("b", 1);
    runtime.advance(ofSeconds(6));

    assertThat(seen).containsExactly("b=0", "b=1");
  }

  @Test
  void onlyTheSubscriberOfABusyKeyMustReadAgain() {
    var map = map(start());
    follow(map.events().key("busy"));
    follow(map.events().key("quiet"));
    disconnect();
    IntStream.range(0, 100).forEach(i -> put("busy", i));
    put("quiet", 1);
    reconnect();
    put("busy", 100);
    assertThat(seen).containsExactly("{}", "{}", "quiet=1", "{busy=99}", "busy=100");
  }

  @Test
  void eventThatIsTooLargeToKeepCausesAGap() {
    follow(map(start()).events());
    put("a", "x".repeat(6_000));
    assertThat(seen).containsExactly("{}", "{a=" + "x".repeat(6_000) + "}");
  }

  @Test
  void eventsThatARestartedReplicaLacksComeFromAnother() {
    follow(map(start()).events());
    disconnect();
    put("a", 1);
    runtime.join(cluster.node(follower, GROUP).takeSnapshot());
    cluster.start(follower, this::declare);
    put("a", 2);
    reconnect();
    assertThat(seen).containsExactly("{}", "a=1", "a=2");
  }

  @Test
  void subscriberLeavesAPartitionedReplicaAlsoInAnIdleGroup() {
    follow(map(start()).events());
    runtime.advance(ofSeconds(60));
    cluster.network.isolate(NodeId.of(follower));
    put("a", 1);
    runtime.advance(ofSeconds(5));
    assertThat(seen).containsExactly("{}", "a=1");
  }

  @Test
  void subscriberAndQueryLeaveAFrozenHost() {
    var map = map(start());
    follow(map.events());
    frozen = follower;
    put("a", 1);
    var read = map.get("a");
    runtime.advance(ofSeconds(6));
    assertThat(seen).containsExactly("{}", "a=1");
    assertThat(read).isCompletedWithValue(Optional.of("1"));
  }

  @Test
  void subscriberOfAGroupThatWasCreatedAgainReadsAgain() {
    follow(map(start()).events());
    put("old", 1);
    disconnect();
    cluster.server("c").admin().deleteGroup(GROUP);
    cluster.server("c").admin().createGroup(GROUP);
    IntStream.range(0, 20).forEach(i -> put("new", i));
    reconnect();
    assertThat(seen).containsExactly("{}", "old=1", "{new=19}");
  }

  @Test
  void followerAnswersQueriesWithTheLatestWrites() {
    var map = map(start());
    for (ReadMode mode : List.of(ReadMode.LOCAL, ReadMode.LINEARIZABLE)) {
      runtime.join(map.put("a", mode.name()));
      asked.clear();
      assertThat(runtime.join(map.get(mode, "a"))).contains(mode.name());
      assertThat(asked).containsExactly(follower);
    }
  }

  @Test
  void localQueryIsNotOlderThanAnEvent() {
    var map = map(start());
    put("a", 1);
    follow(map.events());
    cluster.network.isolate(NodeId.of(follower));
    put("a", 2);
    runtime.advance(ofSeconds(5));
    assertThat(seen).endsWith("a=2");

    unreachable.addAll(cluster.servers.keySet());
    unreachable.remove(follower);
    var read = map.get(ReadMode.LOCAL, "a");
    runtime.advance(ofSeconds(3));
    cluster.network.heal();
    assertThat(runtime.join(read)).contains("2");
  }

  @Test
  void exceptionOfACallbackIsAGapButEndsASubscriptionAtItsStart() {
    RaftGroup group = start();
    Runnable failing =
        () -> {
          throw new IllegalStateException("expected by the test");
        };
    var events = map(group).events();
    runtime.join(
        events.follow(state -> seen.add(state.toString()), event -> failing.run()).started());
    put("a", 1);
    runtime.advance(ofSeconds(2));
    assertThat(seen).containsExactly("{}", "{a=1}");

    assertThatThrownBy(() -> runtime.join(events.subscribe(event -> {}, failing).started()))
        .hasMessageContaining("expected by the test");
    assertThatThrownBy(() ->
            runtime.join(
                group.events().follow(Bytes.utf8("?"), state -> {}, event -> {}).started()))
        .hasMessageContaining("malformed");
    group.client().close();
    assertThat(events.subscribe(event -> {}, () -> {}).started()).isCompletedExceptionally();
  }

  @Test
  void subscribersWithTheSameQueryShareItsRead() {
    var events = map(start()).events();
    Stream.generate(() -> events.follow(state -> seen.add("state"), event -> {}))
        .limit(200)
        .toList()
        .forEach(subscription -> runtime.join(subscription.started()));
    assertThat(seen).hasSize(200);
    assertThat(asked).hasSizeLessThan(6);
  }

  @Test
  void searchForMissingEventsDelaysNoOtherSubscriber() {
    var map = map(start());
    follow(map.events().key("large"));
    follow(map.events().key("small"));
    frozen = "c";
    put("large", "x".repeat(6_000));
    put("small", 1);
    assertThat(seen).containsExactly("{}", "{}", "small=1");
    runtime.advance(ofSeconds(6));
    assertThat(seen).hasSize(4);
  }

  @Test
  void subscriberThatKeepsFailingBacksOffAndTellsWhy() {
    Subscription subscription =
        map(start())
            .events()
            .follow(
                state -> {
                  seen.add("state");
                  var _ = Integer.parseInt(state.getOrDefault("a", "0"));
                },
                event -> seen.add(Integer.valueOf(event.value().orElseThrow()).toString()));
    runtime.join(subscription.started());
    put("a", "no number");
    runtime.advance(ofSeconds(20));
    assertThat(seen).hasSize(5);
    assertThat(subscription.failure()).containsInstanceOf(NumberFormatException.class);

    put("a", 1);
    runtime.advance(ofSeconds(20));
    assertThat(subscription.failure()).isEmpty();
  }

  @Test
  void subscriberOfANewTopicStartsAgainAtTheFinalization() {
    machines = ReplicatedObject.hosting(Room.class, Door::new, Codec.json(), 1);
    var room = ReplicatedObject.of(start(), Room.class);
    machines = ReplicatedObject.hosting(Room.class, Door::new, Codec.json(), 2);
    for (String host : List.of("a", "b", "c")) {
      cluster.start(host, this::declare);
      cluster.awaitReady(host);
    }
    runtime.join(
        room.events(Room.FUTURE)
            .subscribe(event -> seen.add(event.key()), () -> seen.add("reset"))
            .started());
    runtime.join(room.async(Room::enter));
    cluster.server("a").admin().finalizeUpgrade();
    runtime.advance(ofSeconds(4));
    runtime.join(room.async(Room::enter));
    runtime.advance(ofSeconds(1));
    assertThat(seen).containsExactly("reset", "reset", "in");
  }

  record Address(String service, Set<Integer> ports) {}

  @Test
  void equalKeysMatchAlthoughTheirEncodingsDiffer() {
    machines = ReplicatedMap.hosting(Address.class, String.class);
    var map = ReplicatedMap.of(start(), Address.class, String.class);
    follow(map.events().key(new Address("db", new LinkedHashSet<>(List.of(1, 2)))));
    runtime.join(map.put(new Address("db", Set.of(3)), "other"));
    runtime.join(map.put(new Address("db", new LinkedHashSet<>(List.of(2, 1))), "same"));
    runtime.advance(ofSeconds(1));
    assertThat(seen).hasSize(2).last().asString().endsWith("=same");
  }

  @Test
  void subscribersShareOnlyImmutableValues() {
    machines = ReplicatedMap.hosting(String.class, Reading.class);
    var map = ReplicatedMap.of(start(), String.class, Reading.class);
    List<Reading> values = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      runtime.join(
          map.events()
              .subscribe(event -> event.value().ifPresent(values::add), () -> {})
              .started());
    }
    for (Reading reading :
        List.of(new Reading(Optional.empty()), new Reading(Optional.of(List.of(1))))) {
      runtime.join(map.put("a", reading));
      runtime.advance(ofSeconds(1));
    }
    assertThat(values.get(1)).isSameAs(values.get(0));
    assertThat(values.get(3)).isEqualTo(values.get(2)).isNotSameAs(values.get(2));
  }

  record Reading(Optional<List<Integer>> samples) {}

  interface Room {
    Topic<Long> VISITS = Topic.of("visits", Long.class);
    Topic<Long> FUTURE = Topic.of("visits2", Long.class).since(2);

    long enter();

    @Query
    long misuse();
  }

  record Door(ObjectContext context) implements Room, Savable<Integer>, SessionListener {
    @Override
    public long enter() {
      context.publish(VISITS, "in", context.session());
      context.publish(FUTURE, "in", 0L);
      return context.session();
    }

    @Override
    public long misuse() {
      return enter();
    }

    @Override
    public void onSessionEnded(long session) {
      context.publish(VISITS, "out", context.session());
    }

    @Override
    public Integer save() {
      return 0;
    }

    @Override
    public void load(Integer saved) {}
  }

  @Test
  void objectPublishesInCommandsAndAtTheEndOfASession() {
    machines = ReplicatedObject.hosting(Room.class, Door::new);
    var room = ReplicatedObject.of(start(), Room.class);
    for (Topic<Long> topic : List.of(Room.VISITS, Room.FUTURE)) {
      runtime.join(
          room.events(topic)
              .subscribe(event -> seen.add(event.key() + event.value()), () -> {})
              .started());
    }
    RaftClient guest = cluster.connect("a");
    long session =
        runtime.join(ReplicatedObject.of(guest.group(GROUP), Room.class).async(Room::enter));
    guest.close();
    runtime.advance(ofSeconds(1));

    assertThat(seen).containsExactly("in" + session, "out" + session);
    assertThatThrownBy(() -> runtime.join(room.async(Room::misuse)))
        .hasMessageContaining("only available within a command");
    assertThatThrownBy(() -> room.events(Room.VISITS).follow(Room::enter, state -> {}, event -> {}))
        .hasMessageContaining("is a command");
  }
}
