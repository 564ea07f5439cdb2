package io.balsa.examples.chaos;

import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.workload.Client;
import io.balsa.examples.chaos.workload.Workload;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Runs each client on its own thread until {@link #end} is called. */
final class ClientThreads {
  private static final long JOIN_MILLIS = 60_000;
  private static final int BALLAST_BYTES = 180_000;

  private final List<Thread> threads = new ArrayList<>();
  private final CountDownLatch stop = new CountDownLatch(1);

  /** Unexpected errors of clients. Guarded by this. */
  private final List<Throwable> errors = new ArrayList<>();

  ClientThreads(
      ChaosPlan plan, Workload workload, Recorder recorder, Supplier<List<MemberCalls>> members) {
    SplittableRandom random = new SplittableRandom(plan.seed() + 1);
    for (int i = 0; i < plan.clients(); i++) {
      Client client = new Client(i, plan.clients(), recorder, random.split(), members);
      if (i == 0) {
        writeBallast(client);
      }
      long pauseMicros = TimeUnit.SECONDS.toMicros(plan.clients()) / plan.rate();
      Thread thread = new Thread(() -> run(workload, client, pauseMicros), "client-" + i);
      thread.setDaemon(true);
      threads.add(thread);
      thread.start();
    }
  }

  /** Stores about 1 MB, so that the transfer of a snapshot over a slow link takes long. */
  private static void writeBallast(Client client) {
    byte[] bytes = new byte[BALLAST_BYTES];
    for (String key : List.of("z1", "z2", "z3", "z4")) {
      client.random().nextBytes(bytes);
      String text = Base64.getEncoder().encodeToString(bytes);
      Await.until(
          "the first writes succeed",
          Duration.ofSeconds(60),
          () -> client.call(KvRequest.put(key, client.uniqueValue() + text)).isPresent());
    }
  }

  private void run(Workload workload, Client client, long pauseMicros) {
    try {
      while (stop.getCount() > 0) {
        workload.step(client);
        long pause = client.random().nextLong(2 * pauseMicros + 1);
        var unused = stop.await(pause, TimeUnit.MICROSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      synchronized (this) {
        errors.add(e);
      }
    }
  }

  /** Stops the clients and waits for their last calls. */
  void end() {
    stop.countDown();
    try {
      for (Thread thread : threads) {
        thread.join(JOIN_MILLIS);
        if (thread.isAlive()) {
          throw new HarnessException(
              thread.getName() + " didn't stop within " + JOIN_MILLIS / 1000 + " s");
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new HarnessException("interrupted", e);
    }
    synchronized (this) {
      if (!errors.isEmpty()) {
        throw new HarnessException("a client failed: " + errors.get(0), errors.get(0));
      }
    }
  }
}
