package io.balsa.examples.migration;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Repeater;
import io.balsa.kv.testkit.process.Startup;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Kills members of both clusters (SIGKILL), one at a time, and the migrating process. Starts each member again and waits
 * until it responds. Runs on its own thread until closed.
 */
final class Killer implements AutoCloseable {
  private static final int PAUSE_MILLIS_MAX = 3_000;

  private final Cluster etcd;
  private final Cluster balsa;
  private final MigrateProcess migrate;
  private final Random random;
  private final Map<String, Integer> kills =
      new TreeMap<>(); // accessed by the thread, and after its end
  private final Repeater thread;

  Killer(Cluster etcd, Cluster balsa, MigrateProcess migrate, long seed) {
    this.etcd = etcd;
    this.balsa = balsa;
    this.migrate = migrate;
    this.random = new Random(seed);
    this.thread = new Repeater("killer", this::pause, this::killOne);
  }

  private Duration pause() {
    return Duration.ofMillis(random.nextInt(PAUSE_MILLIS_MAX));
  }

  private void killOne() {
    switch (random.nextInt(3)) {
      case 0 -> restart(etcd, "etcd");
      case 1 -> restart(balsa, "balsa");
      default -> {
        migrate.kill();
        kills.merge("balsactl", 1, Integer::sum);
      }
    }
  }

  private void restart(Cluster cluster, String name) {
    ClusterMember victim = cluster.members().get(random.nextInt(cluster.members().size()));
    victim.kill();
    kills.merge(name, 1, Integer::sum);
    cluster.runFor(pause());
    victim.launch();
    // Wait for the member's status instead of its health, because etcd reports itself as unhealthy
    // once its writes are blocked.
    cluster.await(() -> victim.status().filter(status -> status.getLeader() != 0).isPresent());
  }

  /** Stops killing, and waits until all members run. Returns the number of kills by program. */
  Map<String, Integer> stop() {
    thread.stop(Startup.PATIENCE);
    return kills;
  }

  @Override
  public void close() {
    thread.close();
  }
}
