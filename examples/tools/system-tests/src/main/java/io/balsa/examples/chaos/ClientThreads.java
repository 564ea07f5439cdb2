package io.balsa.examples.chaos;

import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.examples.chaos.workload.Client;
import io.balsa.examples.chaos.workload.Workload;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Repeater;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Runs each client on its own thread until {@link #end} is called. */
final class ClientThreads {
  private static final Duration STOP_DEADLINE = Duration.ofMinutes(1);
  private static final int BALLAST_BYTES = 180_000;

  private final List<Repeater> threads = new ArrayList<>();

  ClientThreads(
      ChaosPlan plan, Workload workload, Recorder recorder, Supplier<List<MemberCalls>> members) {
    SplittableRandom random = new SplittableRandom(plan.seed() + 1);
    for (int i = 0; i < plan.clients(); i++) {
      Client client = new Client(i, plan.clients(), recorder, random.split(), members);
      if (i == 0) {
        writeBallast(client);
      }
      long meanNanos = TimeUnit.SECONDS.toNanos(plan.clients()) / plan.rate();
      Supplier<Duration> pause =
          () -> Duration.ofNanos(client.random().nextLong(2 * meanNanos + 1));
      threads.add(new Repeater("client-" + i, pause, () -> workload.step(client)));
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
          () -> client.call(Ops.put(key, client.uniqueValue() + text)).isPresent());
    }
  }

  /** Stops the clients and waits for their last calls. Fails if a client has failed unexpectedly. */
  void end() {
    threads.forEach(Repeater::close);
    threads.forEach(thread -> thread.stop(STOP_DEADLINE));
  }
}
