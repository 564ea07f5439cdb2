package io.balsa.examples.crash;

import io.balsa.examples.client.ClusterClient;
import io.balsa.examples.client.EtcdClient;
import io.balsa.examples.client.Writers;
import io.balsa.examples.process.MemberSpec;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Writers that put new keys through each member in turn, and read some back through the next member. Not thread-safe. */
final class Load implements AutoCloseable {
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(50);
  private static final int READ_EVERY = 16;

  private final List<EtcdClient> members;
  private final WriteLedger ledger;

  /** The number of writes of each writer. Only the writer's thread uses its element. */
  private final int[] writes;

  private Writers writers;

  Load(int count, List<MemberSpec> members, ClusterClient clients, WriteLedger ledger) {
    this.members = members.stream().map(clients::to).toList();
    this.ledger = ledger;
    this.writes = new int[count];
    this.writers = start();
  }

  private Writers start() {
    Writers started = new Writers();
    started.start(writes.length, writer -> write(writer, started));
    return started;
  }

  private void write(int writer, Writers running) {
    int number = writes[writer]++;
    String key = String.format("w%02d/%08d", writer, number);
    String value = key + " by " + writer;
    EtcdClient member = members.get((writer + number) % members.size());
    EtcdClient next = members.get((writer + number + 1) % members.size());
    try {
      ledger.begin(key, value);
      ledger.acknowledge(key, value, member.put(key, value).getHeader().getRevision());
      if (number % READ_EVERY == 0 && next.get(key).isEmpty()) {
        ledger.violate(
            key + " was acknowledged, but a subsequent linearizable read didn't return it");
      }
    } catch (StatusRuntimeException e) { // In the ledger, the outcome stays unknown.
      member.reconnect();
      running.pause(PAUSE_AFTER_FAILURE);
    } catch (RuntimeException e) {
      ledger.violate("writer " + writer + " failed: " + e);
    }
  }

  /** Runs the task while no write is in flight. */
  <T> T whilePaused(Supplier<T> task) {
    writers.stop();
    T result = task.get();
    ledger.restartGap();
    writers = start();
    return result;
  }

  @Override
  public void close() {
    writers.stop();
  }
}
