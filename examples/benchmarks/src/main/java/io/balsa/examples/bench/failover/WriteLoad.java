package io.balsa.examples.bench.failover;

import io.balsa.examples.client.EtcdClient;
import io.balsa.examples.client.Writers;
import io.grpc.StatusRuntimeException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Four writers per member, each with one put in flight and a short pause after a failed put. Thread-safe. */
final class WriteLoad implements AutoCloseable {
  private static final int WRITERS_PER_MEMBER = 4;
  private static final Duration PUT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration PAUSE = Duration.ofMillis(5);
  private static final String VALUE = "\0".repeat(256);

  /** A put: its member, its start and end time (as {@link System#nanoTime}), and its outcome. */
  record Put(int member, long start, long end, boolean acknowledged) {}

  private final ConcurrentLinkedQueue<Put> puts = new ConcurrentLinkedQueue<>();
  private final List<EtcdClient> members;
  private final Writers writers = new Writers();

  WriteLoad(List<InetSocketAddress> endpoints) {
    members =
        endpoints.stream().map(endpoint -> EtcdClient.connect(endpoint, PUT_TIMEOUT)).toList();
    writers.start(members.size() * WRITERS_PER_MEMBER, this::write);
  }

  private void write(int writer) {
    int member = writer / WRITERS_PER_MEMBER;
    long start = System.nanoTime();
    try {
      members.get(member).put("writer-" + writer, VALUE);
      puts.add(new Put(member, start, System.nanoTime(), true));
    } catch (StatusRuntimeException e) {
      puts.add(new Put(member, start, System.nanoTime(), false));
      writers.pause(PAUSE);
      members.get(member).reconnect();
    }
  }

  /** Returns whether a put that started after this time was acknowledged. */
  boolean worksSince(long nanoTime) {
    return puts.stream().anyMatch(put -> put.acknowledged() && put.start() - nanoTime > 0);
  }

  List<Put> puts() {
    return List.copyOf(puts);
  }

  void forget() {
    puts.clear();
  }

  @Override
  public void close() {
    members.forEach(EtcdClient::close);
    writers.stop();
  }
}
