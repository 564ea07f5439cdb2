package io.balsa.examples.crash;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.StatusRuntimeException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Runs the rounds and prints a line for each. Single-threaded. */
final class RoundRunner {
  private static final int WRITERS = 8;
  private static final Duration BACKOFF = Duration.ofMillis(50);
  private static final int READ_EVERY = 16;
  private static final int CHECK_EVERY = 10;
  private static final int KILL_ALL_ODDS = 4;
  private static final int LOAD_MILLIS_MIN = 300;
  private static final int LOAD_MILLIS_MAX = 1_500;
  private static final Duration RECOVERY_DEADLINE = Duration.ofSeconds(60);

  private final Cluster cluster;
  private final Random random;
  private final PrintWriter out;
  private final WriteLedger ledger = new WriteLedger();
  private int kills;
  private long gapMillisMax;

  RoundRunner(Cluster cluster, long seed, PrintWriter out) {
    this.cluster = cluster;
    this.random = new Random(seed);
    this.out = out;
  }

  /** Runs the rounds until one fails. Returns whether all passed. */
  boolean run(int rounds) {
    out.println("round  killed           acked  unknown    gap ms  checked");
    int passed = 0;
    try {
      while (passed < rounds) {
        round(passed + 1, passed + 1 == rounds);
        passed++;
      }
    } catch (HarnessException | StatusRuntimeException e) {
      String outcome = cluster.isClosed() ? "interrupted" : "FAILED: " + e.getMessage();
      out.printf("round %d %s%n", passed + 1, outcome);
    }
    out.printf(
        "%n%,d writes acknowledged, %,d unknown, %,d kills, longest gap between acknowledged writes %,d ms%n",
        ledger.acknowledged(), ledger.unknown(), kills, gapMillisMax);
    boolean all = passed == rounds;
    out.printf("%d passed, %d failed%n", passed, all ? 0 : 1);
    return all;
  }

  private void round(int round, boolean last) {
    long start = System.nanoTime();
    try (WriteLoad load = WriteLoad.closedLoop(WRITERS, BACKOFF, (writer, n) -> write(round, n))) {
      // A kill before the first acknowledged write would prove nothing.
      load.awaitAcknowledged(start, RECOVERY_DEADLINE);
      cluster.runFor(Duration.ofMillis(random.nextInt(LOAD_MILLIS_MIN, LOAD_MILLIS_MAX)));
      List<ClusterMember> victims = victims();
      String killed = killedText(victims);
      cluster.kill(victims);
      kills += victims.size();
      victims.forEach(ClusterMember::launch);
      load.awaitAcknowledged(System.nanoTime(), RECOVERY_DEADLINE);
      cluster.awaitReady(victims);
      long gap = WriteLoad.longestGap(load.attempts(), start, System.nanoTime()).toMillis();
      gapMillisMax = Math.max(gapMillisMax, gap);
      load.stop();
      String checked = round % CHECK_EVERY == 0 || last ? "  " + Check.run(cluster, ledger) : "";
      out.printf(
          "%5d  %-12s %,9d %,8d %,9d%s%n",
          round, killed, ledger.acknowledged(), ledger.unknown(), gap, checked);
    }
  }

  /** Puts a new key through each member in turn, and reads some keys back through the next member. */
  private void write(int round, int number) {
    String key = String.format("r%03d/%08d", round, number);
    String value = "value of " + key;
    int size = cluster.members().size();
    StoreClient member = cluster.member(number % size).client();
    StoreClient next = cluster.member((number + 1) % size).client();
    ledger.begin(key, value);
    ledger.acknowledge(key, value, Await.done(member.put(key, value)));
    if (number % READ_EVERY == 0 && Await.done(next.get(key)).isEmpty()) {
      throw new HarnessException(
          key + " was acknowledged, but a subsequent linearizable read didn't return it");
    }
  }

  private List<ClusterMember> victims() {
    List<ClusterMember> members = cluster.members();
    return random.nextInt(KILL_ALL_ODDS) == 0
        ? members
        : List.of(members.get(random.nextInt(members.size())));
  }

  private String killedText(List<ClusterMember> victims) {
    if (victims.size() > 1) {
      return "all";
    }
    ClusterMember victim = victims.get(0);
    Optional<ClusterMember> leader = cluster.leader();
    return victim.name() + (leader.filter(victim::equals).isPresent() ? " (leader)" : "");
  }
}
