package io.balsa.examples.chaos.fault;

import static io.balsa.examples.chaos.fault.Fault.fault;

import io.balsa.examples.chaos.cluster.Supervisor.Start;
import io.balsa.examples.chaos.fault.Fault.Injection;
import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.raft.failpoint.Failpoint;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.storage.rocksdb.log.RocksFailpoint;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Faults at failpoints in the code. Stateless. */
public final class FailpointFaults {
  /** The failpoints that a member with RocksDB can reach. */
  private static final List<Failpoint> POINTS =
      Stream.<Failpoint>concat(
              Arrays.stream(RaftFailpoint.values()),
              Stream.concat(
                  Arrays.stream(RocksFailpoint.values()), Arrays.stream(KvFailpoint.values())))
          .filter(point -> !point.name().startsWith("FILE_LOG_"))
          .toList();

  private FailpointFaults() {}

  static List<Fault> all() {
    return List.of(
        fault(
            "failpoint",
            "a member crashes, stalls or fails at a random failpoint",
            FailpointFaults::failpoint));
  }

  /** Returns start options that activate a random failpoint with a random action. */
  public static Start armed(SplittableRandom random) {
    return start(arming(random));
  }

  static Start start(String arming) {
    boolean mayFail = arming.contains("=fail");
    return new Start(List.of("-D" + Failpoints.PROPERTY + "=" + arming), Map.of(), mayFail);
  }

  private static String arming(SplittableRandom random) {
    Failpoint point = FaultContext.any(random, POINTS);
    // The hit count is logarithmically distributed between 1 and 400.
    long hit = Math.round(Math.pow(400, random.nextDouble()));
    return switch (random.nextInt(6)) {
      case 0 -> point.name() + "=delay:" + random.nextInt(100, 3_000) + "@" + hit;
      case 1 -> point.name() + "=fail@" + hit;
      default -> point.name() + "=crash@" + hit;
    };
  }

  private static Injection failpoint(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.victim(random);
    String arming = arming(random);
    String description = world.text(victim) + " " + arming;
    world.supervisor().kill(victim);
    world.supervisor().launch(victim, start(arming));
    return new Injection(
        description,
        FaultContext.between(random, 6_000, 12_000),
        () -> {
          boolean exited = !victim.isRunning();
          world.log(
              victim.name() + " " + arming + (exited ? ": has exited" : ": is still running"));
          // The failpoint must not fire later, outside the fault's phase.
          world.supervisor().kill(victim);
        });
  }
}
