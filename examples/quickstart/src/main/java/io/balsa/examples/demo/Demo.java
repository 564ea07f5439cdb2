package io.balsa.examples.demo;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.testkit.client.Contents;
import io.balsa.kv.testkit.client.EtcdClient;
import io.balsa.kv.testkit.client.WatchFeed;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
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
    long revision = get(client(0), "fruit/apple").orElseThrow().getModRevision();
    narrator.step(
        "put", "fruit/apple = green through %s, revision %d", cluster.member(0).name(), revision);
    KeyValue apple = get(client(1), "fruit/apple").orElseThrow();
    expect("fruit/apple", "green", text(apple.getValue()));
    narrator.step(
        "get", "fruit/apple = %s through %s", text(apple.getValue()), cluster.member(1).name());
  }

  private void prefix() {
    put(client(1), "fruit/cherry", "red");
    put(client(2), "fruit/banana", "yellow");
    List<KeyValue> fruit = retried(() -> client(2).prefix("fruit/"));
    String listed =
        fruit.stream()
            .map(kv -> text(kv.getKey()).substring("fruit/".length()) + "=" + text(kv.getValue()))
            .collect(Collectors.joining(" "));
    expect("the fruit", "apple=green banana=yellow cherry=red", listed);
    narrator.step("range", "fruit/: %s", listed);
  }

  private void compareAndPut() {
    TxnRequest ripen =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(ByteString.copyFromUtf8("fruit/apple"))
                    .setTarget(Compare.CompareTarget.VALUE)
                    .setResult(Compare.CompareResult.EQUAL)
                    .setValue(ByteString.copyFromUtf8("green")))
            .addSuccess(
                RequestOp.newBuilder().setRequestPut(EtcdClient.putRequest("fruit/apple", "red")))
            .build();
    expect("the first txn's success", true, client(0).txn(ripen).getSucceeded());
    acknowledged.put("fruit/apple", "red");
    narrator.step("txn", "if fruit/apple = green then put red: succeeded");
    expect("the second txn's success", false, client(1).txn(ripen).getSucceeded());
    narrator.step("txn", "the same transaction again: not applied, because the value is now red");
  }

  private void watch() {
    try (WatchFeed feed = client(2).watchPrefix("fruit/")) {
      narrator.step(
          "watch",
          "fruit/ through %s, while the other members receive writes",
          cluster.member(2).name());
      put(client(0), "fruit/apple", "brown");
      put(client(1), "fruit/date", "black");
      expectEvent(feed.next(CALL_TIMEOUT), "PUT fruit/apple brown, was red");
      expectEvent(feed.next(CALL_TIMEOUT), "PUT fruit/date black");
    }
  }

  private void lease() {
    try (WatchFeed feed = client(0).watchPrefix("session/")) {
      retried(
          () -> {
            long lease = client(1).grantLease(LEASE_TTL);
            return client(1)
                .put(EtcdClient.putRequest("session/alice", "online").setLease(lease).build());
          });
      expect("the event", "PUT session/alice online", print(feed.next(CALL_TIMEOUT)));
      narrator.step(
          "lease",
          "session/alice expires in %d s unless its lease is renewed",
          LEASE_TTL.toSeconds());
      expectEvent(feed.next(DEADLINE), "DELETE session/alice, was online");
    }
    expect("whether session/alice is deleted", true, get(client(2), "session/alice").isEmpty());
  }

  /** Kills the leader and measures the time to the first acknowledged write. Returns the killed member. */
  private ClusterMember killLeader() {
    ClusterMember leader = narrateLeader();
    long pid = leader.process().pid();
    List<EtcdClient> others =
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
  private long firstWriteAfter(long nanoTime, List<EtcdClient> members) {
    Map<String, String> written = new ConcurrentHashMap<>();
    WriteLoad.Write probe =
        (writer, number) -> {
          String key = String.format("failover/%05d", number);
          String value = "written during failover";
          members.get(number % members.size()).put(key, value);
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

    Contents everything = cluster.awaitLeader().client().contents(false);
    member.awaitRevision(everything.revision());
    Contents own = member.client().contents(true, everything.revision());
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
    Contents reference = client(0).contents(false);
    for (ClusterMember member : cluster.members()) {
      member.awaitRevision(reference.revision());
      Contents own = member.client().contents(true, reference.revision());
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

  private void put(EtcdClient client, String key, String value) {
    retried(() -> client.put(key, value));
    acknowledged.put(key, value);
  }

  private Optional<KeyValue> get(EtcdClient client, String key) {
    return retried(() -> client.get(key));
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

  private EtcdClient client(int index) {
    return cluster.member(index).client();
  }

  private void expectEvent(Event event, String expected) {
    expect("the event", expected, print(event));
    narrator.step("event", "%s", expected);
  }

  private static String print(Event event) {
    KeyValue kv = event.getKv();
    String value = kv.getValue().isEmpty() ? "" : " " + text(kv.getValue());
    String previous = event.hasPrevKv() ? ", was " + text(event.getPrevKv().getValue()) : "";
    return event.getType() + " " + text(kv.getKey()) + value + previous;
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
