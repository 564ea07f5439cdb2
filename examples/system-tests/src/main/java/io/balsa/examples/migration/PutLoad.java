package io.balsa.examples.migration;

import io.balsa.examples.chaos.client.Failures;
import io.balsa.examples.chaos.client.KvWire;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.client.Writers;
import io.balsa.kv.proto.PutRequest;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Clients that put values at a fixed total rate, and record every acknowledged put. Thread-safe. */
final class PutLoad {
  /** The number of key prefixes. Each watcher watches one of them. */
  static final int PREFIXES = 10;

  private static final int WRITERS = 100;
  private static final int KEYS_PER_WRITER = 20;
  private static final Duration RETRY_PAUSE = Duration.ofMillis(10);

  /** etcd's error while a CORRUPT alarm is active. */
  private static final String BLOCKED = "etcdserver: corrupt cluster";

  private static final String STANDBY = "balsa: this standby cluster accepts no writes";

  private final Clients clients;
  private final long periodNanos;
  private final long startNanos = System.nanoTime();
  private final Writers writers = new Writers();

  /** The number of puts of each writer. Only the writer's thread uses its element. */
  private final int[] counts = new int[WRITERS];

  // Guarded by this.
  private final List<Put> acknowledged = new ArrayList<>();
  private final Map<String, Integer> unknown = new TreeMap<>();

  /** An acknowledged put. */
  record Put(String key, String value, long revision, long nanos, boolean isOnBalsa) {}

  /** @param rate puts per second of all clients together */
  PutLoad(Clients clients, int rate) {
    this.clients = clients;
    this.periodNanos = TimeUnit.SECONDS.toNanos(1) * WRITERS / rate;
    var members = IntStream.range(0, WRITERS).mapToObj(clients::forWriter).toList();
    writers.start(WRITERS, writer -> putWhenDue(writer, members.get(writer)));
  }

  /** The prefix of a writer's keys. */
  static String prefix(int writer) {
    return "load/%02d/".formatted(writer % PREFIXES);
  }

  private void putWhenDue(int writer, Supplier<MemberCalls> members) {
    int number = counts[writer]++;
    long due = startNanos + periodNanos * writer / WRITERS + periodNanos * number;
    if (writers.pause(Duration.ofNanos(due - System.nanoTime()))) {
      put(members, prefix(writer) + writer + "/" + number % KEYS_PER_WRITER, writer + "-" + number);
    }
  }

  /** Puts a value once. Retries only if the put certainly had no effect. */
  private void put(Supplier<MemberCalls> members, String key, String value) {
    PutRequest request =
        PutRequest.newBuilder().setKey(KvWire.bytes(key)).setValue(KvWire.bytes(value)).build();
    while (true) {
      MemberCalls member = members.get();
      try {
        member.reconnect();
        long revision = member.kv().put(request).getHeader().getRevision();
        add(new Put(key, value, revision, System.nanoTime(), clients.balsa().contains(member)));
        return;
      } catch (StatusRuntimeException e) {
        String error = Failures.text(e);
        if (error.contains(BLOCKED)) {
          clients.move();
        } else if (!error.contains(STANDBY) && !Failures.hadNoEffect(e)) {
          synchronized (this) {
            unknown.merge(error, 1, Integer::sum);
          }
          return;
        }
        if (!writers.pause(RETRY_PAUSE)) {
          return;
        }
      }
    }
  }

  private synchronized void add(Put put) {
    acknowledged.add(put);
  }

  /** Stops the clients and waits for their last calls. */
  void stop() {
    writers.stop();
  }

  synchronized List<Put> acknowledged() {
    return List.copyOf(acknowledged);
  }

  /** The number of puts with an unknown outcome, by error. */
  synchronized Map<String, Integer> unknown() {
    return new TreeMap<>(unknown);
  }

  /** Returns the longest time without an acknowledged put that began or ended after {@code fromNanos}. */
  synchronized Duration longestPause(long fromNanos) {
    long longest = 0;
    long last = fromNanos;
    List<Put> ordered = new ArrayList<>(acknowledged);
    ordered.sort(Comparator.comparingLong(Put::nanos));
    for (Put put : ordered) {
      if (put.nanos() > fromNanos) {
        longest = Math.max(longest, put.nanos() - last);
        last = put.nanos();
      }
    }
    return Duration.ofNanos(longest);
  }
}
