package io.balsa.examples.demo;

import io.balsa.examples.client.EtcdClient;
import io.balsa.examples.process.ExampleException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures when a cluster accepts writes again. Sends a new write to the next member every few milliseconds, without
 * waiting for the previous writes, because a write can hang.
 */
final class WriteProbe {
  private static final Duration PERIOD = Duration.ofMillis(5);
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  /** An acknowledged write. */
  record Acknowledged(String key, String value, long nanoTime) {}

  private final List<EtcdClient> clients;
  private final CompletableFuture<Acknowledged> first = new CompletableFuture<>();
  private int writes;

  WriteProbe(List<EtcdClient> clients) {
    this.clients = clients;
  }

  /** Sends writes until one is acknowledged, and returns that write. */
  Acknowledged firstAcknowledged() {
    long start = System.nanoTime();
    while (!first.isDone()) {
      if (System.nanoTime() - start > DEADLINE.toNanos()) {
        throw new ExampleException("no write was acknowledged within " + DEADLINE);
      }
      write();
      LockSupport.parkNanos(PERIOD.toNanos());
    }
    return first.join();
  }

  private void write() {
    EtcdClient client = clients.get(writes % clients.size());
    client.reconnect();
    String key = String.format("failover/%05d", writes++);
    String value = "written during failover";
    client.putAsync(
        key, value, () -> first.complete(new Acknowledged(key, value, System.nanoTime())));
  }
}
