package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** Kills members at random moments while they convert etcd's data directory to Balsa's format. Not thread-safe. */
final class ConversionKiller {
  private static final String BEGIN = "converting etcd's";
  private static final String END = "converted etcd's";
  private static final int KILLS_IN_A_ROW = 5;

  /** The duration of the last complete conversion; 0 before the first, which therefore isn't interrupted. */
  private long conversionNanos;

  private int kills;

  /** Returns the number of kills that have interrupted a conversion, judged by its first and last log line. */
  int kills() {
    return kills;
  }

  /** Starts and kills a stopped member several times, but not beyond a total of {@code killsMax}. */
  void interrupt(ClusterMember member, int killsMax) {
    for (int i = 0; i < KILLS_IN_A_ROW && kills < killsMax && !isConverted(member); i++) {
      Trees.delete(member.logFile());
      member.launch();
      Await.until(
          member + " converts",
          Startup.PATIENCE,
          () -> hasLogged(member, BEGIN) || !member.isRunning());
      long begin = System.nanoTime();
      // The delay can exceed the duration of the last conversion by a quarter, so that a kill can
      // also hit the end of a slower one.
      Duration delay =
          conversionNanos == 0
              ? Startup.PATIENCE
              : Duration.ofNanos(ThreadLocalRandom.current().nextLong(conversionNanos * 5 / 4));
      if (Await.holds(delay, () -> hasLogged(member, END) || !member.isRunning())) {
        conversionNanos = System.nanoTime() - begin;
      }
      if (!member.isRunning()) {
        throw new HarnessException(member + " exited" + member.logTail());
      }
      member.kill();
      kills += hasLogged(member, END) ? 0 : 1;
    }
  }

  private static boolean isConverted(ClusterMember member) {
    return Files.exists(member.filesDir());
  }

  private static boolean hasLogged(ClusterMember member, String text) {
    return Trees.unchecked(() -> Files.readString(member.logFile(), StandardCharsets.ISO_8859_1))
        .contains(text);
  }
}
