package io.balsa.examples.migration;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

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
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Map<String, Integer> kills =
      new TreeMap<>(); // accessed by the thread, and after its end
  private final CompletableFuture<Void> end = new CompletableFuture<>();

  Killer(Cluster etcd, Cluster balsa, MigrateProcess migrate, long seed) {
    this.etcd = etcd;
    this.balsa = balsa;
    this.migrate = migrate;
    this.random = new Random(seed);
    Thread thread = new Thread(this::run, "killer");
    thread.setDaemon(true);
    thread.start();
  }

  private void run() {
    try {
      while (!closed.await(random.nextInt(PAUSE_MILLIS_MAX), TimeUnit.MILLISECONDS)) {
        switch (random.nextInt(3)) {
          case 0 -> restart(etcd, "etcd");
          case 1 -> restart(balsa, "balsa");
          default -> {
            migrate.kill();
            kills.merge("balsactl", 1, Integer::sum);
          }
        }
      }
      end.complete(null);
    } catch (InterruptedException | RuntimeException e) {
      end.completeExceptionally(e);
    }
  }

  private void restart(Cluster cluster, String name) throws InterruptedException {
    ClusterMember victim = cluster.members().get(random.nextInt(cluster.members().size()));
    victim.kill();
    kills.merge(name, 1, Integer::sum);
    boolean unused = closed.await(random.nextInt(PAUSE_MILLIS_MAX), TimeUnit.MILLISECONDS);
    victim.launch();
    // The member's health is of no use: etcd is unhealthy once its writes are blocked.
    cluster.await(() -> victim.status().filter(status -> status.getLeader() != 0).isPresent());
  }

  /** Stops killing, and waits until all members run. Returns the number of kills by program. */
  Map<String, Integer> stop() {
    close();
    end.join();
    return kills;
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
