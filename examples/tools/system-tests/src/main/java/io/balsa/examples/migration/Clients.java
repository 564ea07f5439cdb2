package io.balsa.examples.migration;

import com.google.protobuf.ByteString;
import io.balsa.examples.chaos.client.Failures;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The connections of all clients. Writers use etcd until it refuses a write, then Balsa. Watchers may also use Balsa
 * while it still follows etcd. Thread-safe.
 */
final class Clients implements AutoCloseable {
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(10);
  private static final int KEYS_PER_WRITER = 20;

  /** The number of key prefixes. Each watcher watches one of them. */
  private static final int PREFIXES = 10;

  /** etcd's error while a CORRUPT alarm is active. */
  private static final String BLOCKED = "etcdserver: corrupt cluster";

  private static final String STANDBY = "balsa: this standby cluster accepts no writes";

  /** An acknowledged put. */
  record Put(String key, String value, long revision, boolean isOnBalsa) {}

  private final Queue<Put> acknowledged = new ConcurrentLinkedQueue<>();

  private final List<MemberCalls> etcd;
  private volatile List<MemberCalls> balsa = List.of();
  private volatile boolean hasMoved;

  Clients(List<ClusterMember> etcd) {
    this.etcd = connect(etcd);
  }

  private static List<MemberCalls> connect(List<ClusterMember> members) {
    return members.stream()
        .map(member -> new MemberCalls(member, Optional.empty(), CALL_TIMEOUT))
        .toList();
  }

  /** Lets watchers connect to the standby cluster. */
  void addStandby(List<ClusterMember> members) {
    balsa = connect(members);
  }

  boolean hasMoved() {
    return hasMoved;
  }

  List<MemberCalls> balsa() {
    return balsa;
  }

  /** Returns the prefix of a writer's keys. */
  static String prefix(int writer) {
    return "load/%02d/".formatted(writer % PREFIXES);
  }

  /** Puts a value once. Tries the next member only if the put certainly had no effect. */
  void put(int writer, int number) {
    String key =
        prefix(writer) + writer + "/" + ThreadLocalRandom.current().nextInt(KEYS_PER_WRITER);
    String value = writer + "-" + number;
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    for (int turn = number; ; turn++) {
      List<MemberCalls> members = hasMoved ? balsa : etcd;
      MemberCalls member = members.get(turn % members.size());
      try {
        member.reconnect();
        long revision = member.kv().put(request).getHeader().getRevision();
        acknowledged.add(new Put(key, value, revision, balsa.contains(member)));
        return;
      } catch (StatusRuntimeException e) {
        if (Failures.text(e).contains(BLOCKED)) {
          hasMoved = true;
        } else if (!Failures.text(e).contains(STANDBY) && !Failures.hadNoEffect(e)) {
          throw e;
        }
        Await.pause(RETRY_PAUSE);
      }
    }
  }

  List<Put> acknowledged() {
    return List.copyOf(acknowledged);
  }

  List<MemberCalls> forWatchers() {
    if (hasMoved) {
      return balsa;
    }
    List<MemberCalls> all = new ArrayList<>(etcd);
    all.addAll(balsa);
    return all;
  }

  @Override
  public void close() {
    etcd.forEach(MemberCalls::close);
    balsa.forEach(MemberCalls::close);
  }
}
