package io.balsa.examples.chaos.fault;

import static io.balsa.examples.chaos.fault.Fault.fault;

import io.balsa.examples.chaos.fault.Fault.Injection;
import io.balsa.examples.chaos.fault.Fault.Injector;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Process faults: members crash, stall or are stopped. Stateless. */
final class ProcessFaults {
  private static final Duration RECOVERY_DEADLINE = Duration.ofSeconds(60);
  private static final Duration BACKLOG_DEADLINE = Duration.ofSeconds(45);
  private static final int BACKLOG_WRITES = 400;
  private static final int BACKLOG_WRITE_BYTES = 200_000;

  private ProcessFaults() {}

  static List<Fault> all() {
    return List.of(
        fault("kill", "kill -9 of one member, often the leader", ProcessFaults::kill),
        fault("kill-all", "kill -9 of all members at once", ProcessFaults::killAll),
        fault("crash-loop", "repeated kill -9 during recovery", ProcessFaults::crashLoop),
        fault("pause", "SIGSTOP of one or two members for 0.1 to 30 s", ProcessFaults::pause),
        fault("strobe", "SIGSTOP and SIGCONT every few milliseconds", ProcessFaults::strobe),
        fault("stop", "SIGTERM of one member", ProcessFaults::stop),
        fault("rolling", "a rolling restart of all members with SIGTERM", ProcessFaults::rolling),
        fault(
            "power", "kill -9 of all members, which then start in any order", ProcessFaults::power),
        fault("backlog", "80 MB are written while one member is down", ProcessFaults::backlog)
            .costingMember());
  }

  private static Injection kill(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.victim(random);
    String description = world.text(victim);
    world.supervisor().kill(victim);
    return new Injection(
        description,
        FaultContext.between(random, 0, 8_000),
        () -> world.supervisor().launch(victim));
  }

  private static Injection killAll(FaultContext world, SplittableRandom random) {
    List<ClusterMember> all = world.members();
    world.supervisor().kill(all);
    return new Injection(
        "all",
        FaultContext.between(random, 0, 2_000),
        () -> all.forEach(world.supervisor()::launch));
  }

  private static Injection power(FaultContext world, SplittableRandom random) {
    var _ = killAll(world, random);
    List<ClusterMember> order = FaultContext.shuffled(random, world.members());
    return new Injection(
        "power failure, then starting " + order.stream().map(ClusterMember::name).toList(),
        Duration.ZERO,
        () -> {
          for (ClusterMember member : order) {
            world.supervisor().launch(member);
            // Wait only for a member that has run before. A new member opens no port until it has
            // reached the others.
            if (random.nextInt(3) > 0 && DataDirectory.hasIdentity(member.dataDir())) {
              world.awaitPort(member);
              world.pause(FaultContext.between(random, 0, 3_000));
            }
          }
        });
  }

  /** Returns an injector that makes a change, and kills all members at most half a second later. */
  static Injector thenPowerFailure(Injector change) {
    return (world, random) -> {
      String what = change.inject(world, random).what();
      world.pause(FaultContext.between(random, 0, 500));
      Injection power = power(world, random);
      return new Injection(what + "; " + power.what(), power.hold(), power.heal());
    };
  }

  /**
   * Kills a member, and writes more data than a member's heap can hold. The leader can't replicate these entries to the killed
   * member.
   */
  private static Injection backlog(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.victim(random);
    String description = world.text(victim);
    world.supervisor().kill(victim);
    List<ClusterMember> others = world.members().stream().filter(m -> !m.equals(victim)).toList();
    byte[] value = new byte[BACKLOG_WRITE_BYTES];
    random.nextBytes(value);
    AtomicInteger written = new AtomicInteger();
    var _ =
        Await.holds(
            BACKLOG_DEADLINE,
            () ->
                world.writes(FaultContext.any(random, others), value)
                    && written.incrementAndGet() == BACKLOG_WRITES);
    return new Injection(description + " misses " + written + " large writes");
  }

  private static Injection crashLoop(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.victim(random);
    String description = world.text(victim);
    int times = random.nextInt(2, 5);
    for (int i = 0; i < times; i++) {
      world.supervisor().kill(victim);
      world.supervisor().launch(victim);
      world.pause(FaultContext.between(random, 200, 2_500));
    }
    world.supervisor().kill(victim);
    return new Injection(
        description + ", " + times + " times",
        Duration.ZERO,
        () -> world.supervisor().launch(victim));
  }

  private static Injection pause(FaultContext world, SplittableRandom random) {
    int count = Math.min(random.nextInt(4) == 0 ? 2 : 1, world.members().size());
    List<ClusterMember> victims =
        count == 1
            ? List.of(world.victim(random))
            : FaultContext.shuffled(random, world.members()).subList(0, count);
    List<String> names = victims.stream().map(world::text).toList();
    victims.forEach(victim -> victim.process().pause());
    long millis = pauseMillis(random, count, world.members().size());
    return new Injection(
        String.join(" and ", names) + " for " + millis + " ms",
        Duration.ofMillis(millis),
        () -> victims.forEach(victim -> victim.process().resume()));
  }

  /**
   * Returns a random pause of 0.1 to 30 s; short pauses are more frequent. If the remaining members aren't a majority,
   * the maximum is 5 s, so that enough operations succeed in the run.
   */
  static long pauseMillis(SplittableRandom random, int paused, int members) {
    boolean majorityLeft = 2 * (members - paused) > members;
    return Math.round(100 * Math.pow(majorityLeft ? 300 : 50, random.nextDouble()));
  }

  private static Injection strobe(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.victim(random);
    String description = world.text(victim);
    int times = random.nextInt(20, 60);
    for (int i = 0; i < times; i++) {
      victim.process().pause();
      world.pause(FaultContext.between(random, 10, 60));
      victim.process().resume();
      world.pause(FaultContext.between(random, 10, 60));
    }
    return new Injection(description + ", " + times + " times");
  }

  private static Injection stop(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.victim(random);
    String description = world.text(victim);
    world.supervisor().stop(victim);
    return new Injection(
        description + ", exit code " + victim.exitCode().orElseThrow(),
        FaultContext.between(random, 0, 5_000),
        () -> world.supervisor().launch(victim));
  }

  private static Injection rolling(FaultContext world, SplittableRandom random) {
    List<ClusterMember> order = FaultContext.shuffled(random, world.members());
    for (ClusterMember member : order) {
      world.supervisor().stop(member);
      world.supervisor().launch(member);
      // Ignore the result, because a failpoint or a cut link can prevent the recovery.
      var _ = world.awaitRecovery(member, RECOVERY_DEADLINE);
    }
    return new Injection("all, one after the other");
  }
}
