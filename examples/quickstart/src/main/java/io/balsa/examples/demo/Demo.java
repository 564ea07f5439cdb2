package io.balsa.examples.demo;

import com.google.protobuf.ByteString;
import io.balsa.kv.client.KeyValue;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.Txn;
import io.balsa.kv.client.Watch;
import io.balsa.kv.client.WatchEvent;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.Contents;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The steps of {@code cluster demo}. Each step checks its results, and the first wrong result ends the demo. */
public final class Demo {
  /** The timeouts are long enough for a very busy machine. */
  public static final Duration CALL_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final Duration LEASE_TTL = Duration.ofSeconds(2);
  private static final int WRITES_WITHOUT_LEADER = 100;
  private static final int PROBES_MAX = 1_000;
  private static final Duration PROBE_PERIOD = Duration.ofMillis(5);

  private final Cluster cluster;
  private final Narrator narrator;
  private final Queue<WatchEvent> events = new ConcurrentLinkedQueue<>();

  /** All acknowledged writes. At the end, every member must have this data. */
  private final Map<String, String> acknowledged = new TreeMap<>();

  public Demo(Cluster cluster, Narrator narrator) {
    this.cluster = cluster;
    this.narrator = narrator;
  }

  public void run() {
    putAndGet();
    prefix();
    compareAndPut();
    watch();
    lease();
    ClusterMember killed = killLeader();
    restart(killed);
    compareMembers();
  }

  private void putAndGet() {
    put(client(0), "fruit/apple", "green");
    long revision = get(client(0), "fruit/apple").orElseThrow().modRevision();
    narrator.step(
        "put", "fruit/apple = green through %s, revision %d", cluster.member(0).name(), revision);
    KeyValue apple = get(client(1), "fruit/apple").orElseThrow();
    expect("fruit/apple", "green", apple.text());
    narrator.step("get", "fruit/apple = %s through %s", apple.text(), cluster.member(1).name());
  }

  private void prefix() {
    put(client(1), "fruit/cherry", "red");
    put(client(2), "fruit/banana", "yellow");
    List<KeyValue> fruit = retried(() -> Await.done(client(2).getPrefix("fruit/")));
    String listed =
        fruit.stream()
            .map(kv -> kv.key().substring("fruit/".length()) + "=" + kv.text())
            .collect(Collectors.joining(" "));
    expect("the fruit", "apple=green banana=yellow cherry=red", listed);
    narrator.step("range", "fruit/: %s", listed);
  }

  private void compareAndPut() {
    expect("the first txn's success", true, ripen(client(0)));
    acknowledged.put("fruit/apple", "red");
    narrator.step("txn", "if fruit/apple = green then put red: succeeded");
    expect("the second txn's success", false, ripen(client(1)));
    narrator.step("txn", "the same transaction again: not applied, because the value is now red");
  }

  private static boolean ripen(StoreClient client) {
    Txn txn = client.txn().ifValue("fruit/apple", "green").thenPut("fruit/apple", "red");
    return Await.done(txn.commit()).succeeded();
  }

  private void watch() {
    try (Watch watch = Await.done(client(2).watchPrefix("fruit/", 0, events::add))) {
      narrator.step(
          "watch",
          "fruit/ through %s, while the other members receive writes",
          cluster.member(2).name());
      put(client(0), "fruit/apple", "brown");
      put(client(1), "fruit/date", "black");
      expectEvent("PUT fruit/apple brown, was red");
      expectEvent("PUT fruit/date black");
    }
  }

  private void lease() {
    try (Watch watch = Await.done(client(0).watchPrefix("session/", 0, events::add))) {
      retried(() -> putWithoutRenewal(client(1), "session/alice", "online"));
      expect("the event", "PUT session/alice online", nextEvent());
      narrator.step(
          "lease",
          "session/alice expires in %d s unless its lease is renewed",
          LEASE_TTL.toSeconds());
      expectEvent("DELETE session/alice, was online");
    }
    expect("whether session/alice is deleted", true, get(client(2), "session/alice").isEmpty());
  }

  /** Puts a key with a lease that will expire. Uses the gRPC stubs, because {@link StoreClient#grantLease} would renew the lease. */
  private static PutResponse putWithoutRenewal(StoreClient client, String key, String value) {
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(LEASE_TTL.toSeconds()).build();
    var put = PutRequest.newBuilder().setLease(client.leases().leaseGrant(grant).getID());
    put.setKey(ByteString.copyFromUtf8(key)).setValue(ByteString.copyFromUtf8(value));
    return client.kv().put(put.build());
  }

  /** Kills the leader and measures the time to the first acknowledged write. Returns the killed member. */
  private ClusterMember killLeader() {
    ClusterMember leader = narrateLeader();
    long pid = leader.process().pid();
    List<StoreClient> others =
        cluster.members().stream()
            .filter(member -> member != leader)
            .map(ClusterMember::client)
            .toList();
    long killedAt = System.nanoTime();
    leader.process().kill();
    long gap = TimeUnit.NANOSECONDS.toMillis(firstWriteAfter(killedAt, others) - killedAt);
    narrator.highlight(
        "kill -9", "%s (pid %d): first write acknowledged after %,d ms", leader.name(), pid, gap);

    narrateLeader();
    for (int i = 0; i < WRITES_WITHOUT_LEADER; i++) {
      put(others.get(i % others.size()), String.format("failover/after/%03d", i), "value " + i);
    }
    narrator.step("put", "%d more keys while %s is down", WRITES_WITHOUT_LEADER, leader.name());
    return leader;
  }

  /** Writes to the members in turn, and returns the {@link System#nanoTime} of the first acknowledgement. */
  private long firstWriteAfter(long nanoTime, List<StoreClient> members) {
    Map<String, String> written = new ConcurrentHashMap<>();
    WriteLoad.Write probe =
        (writer, number) -> {
          String key = String.format("failover/%05d", number);
          String value = "written during failover";
          Await.done(members.get(number % members.size()).put(key, value));
          written.put(key, value);
        };
    try (WriteLoad load = WriteLoad.openLoop(PROBES_MAX, PROBE_PERIOD, probe)) {
      long first = load.awaitAcknowledged(nanoTime, DEADLINE).end();
      acknowledged.putAll(written);
      return first;
    }
  }

  private void restart(ClusterMember member) {
    member.awaitExit();
    member.start();
    narrator.step("restart", "%s is healthy again", member.name());

    Contents everything = Contents.latest(cluster.awaitLeader());
    Contents own = Contents.own(member, everything.revision());
    expect(member.name() + "'s keys", everything.kvs(), own.kvs());
    Map<String, String> values =
        own.kvs().stream()
            .collect(Collectors.toMap(kv -> text(kv.getKey()), kv -> text(kv.getValue())));
    acknowledged.forEach((key, value) -> expect(key, value, String.valueOf(values.get(key))));
    narrator.step(
        "check",
        "%s has all %d keys in its own store, revision %d",
        member.name(),
        own.kvs().size(),
        own.revision());
  }

  private void compareMembers() {
    Contents reference = Contents.latest(cluster.member(0));
    for (ClusterMember member : cluster.members()) {
      Contents own = Contents.own(member, reference.revision());
      expect("the data of " + member.name(), reference, own);
    }
    narrator.step("check", "all members have identical data");
  }

  private ClusterMember narrateLeader() {
    ClusterMember leader = cluster.awaitLeader();
    long term = leader.client().status().getRaftTerm();
    narrator.step("leader", "%s is the leader in term %d", leader.name(), term);
    return leader;
  }

  private void put(StoreClient client, String key, String value) {
    retried(() -> Await.done(client.put(key, value)));
    acknowledged.put(key, value);
  }

  private Optional<KeyValue> get(StoreClient client, String key) {
    return retried(() -> Await.done(client.get(key)));
  }

  /** Repeats an idempotent call while there is no leader, which may happen on a very busy machine. */
  private <T> T retried(Supplier<T> call) {
    long start = System.nanoTime();
    while (true) {
      try {
        return call.get();
      } catch (StatusRuntimeException e) {
        boolean isLate = System.nanoTime() - start > DEADLINE.toNanos();
        if (e.getStatus().getCode() != Status.Code.UNAVAILABLE || isLate) {
          throw e;
        }
        ClusterMember leader = cluster.awaitLeader();
        narrator.step("retry", "%s; %s leads now", e.getStatus().getDescription(), leader.name());
      }
    }
  }

  private StoreClient client(int index) {
    return cluster.member(index).client();
  }

  private void expectEvent(String expected) {
    expect("the event", expected, nextEvent());
    narrator.step("event", "%s", expected);
  }

  private String nextEvent() {
    WatchEvent event =
        Await.present("an event arrives", DEADLINE, () -> Optional.ofNullable(events.poll()));
    String value = event.current().map(kv -> " " + kv.text()).orElse("");
    String previous = event.previous().map(kv -> ", was " + kv.text()).orElse("");
    return (event.isDelete() ? "DELETE " : "PUT ") + event.key() + value + previous;
  }

  private static String text(ByteString bytes) {
    return bytes.toStringUtf8();
  }

  private static void expect(String subject, Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new HarnessException(subject + ": expected " + expected + " but got " + actual);
    }
  }
}
