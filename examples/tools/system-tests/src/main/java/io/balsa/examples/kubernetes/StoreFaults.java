package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ProcessRef;
import java.time.Duration;

/** Injects faults into the store of a control plane, and waits until all members are healthy again. Stateless. */
final class StoreFaults {
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private StoreFaults() {}

  /** Kills the leader (SIGKILL). It is started again after a second. */
  static void killLeader(ControlPlane plane) {
    ClusterMember leader = leader(plane);
    ProcessRef process = plane.program(leader.name()).process();
    process.kill();
    awaitRestart(plane, leader, process);
  }

  /** Restarts one member after the other with SIGTERM. */
  static void restartAll(ControlPlane plane) {
    for (ClusterMember member : plane.store().members()) {
      ProcessRef process = plane.program(member.name()).process();
      process.terminate();
      awaitRestart(plane, member, process);
    }
  }

  /** Pauses the leader (SIGSTOP) for some time. Its connections remain open. */
  static void pauseLeader(ControlPlane plane, Duration duration) {
    ClusterMember leader = leader(plane);
    ProcessRef process = plane.program(leader.name()).process();
    process.pause();
    try {
      Await.pause(duration);
    } finally {
      process.resume();
    }
    awaitHealthy(plane, leader);
  }

  private static ClusterMember leader(ControlPlane plane) {
    return Await.present("the store has a leader", DEADLINE, plane::storeLeader);
  }

  private static void awaitRestart(ControlPlane plane, ClusterMember member, ProcessRef old) {
    Await.until(
        member.name() + " was started again",
        DEADLINE,
        () -> plane.program(member.name()).process().pid() != old.pid());
    awaitHealthy(plane, member);
  }

  private static void awaitHealthy(ControlPlane plane, ClusterMember member) {
    Await.until(member.name() + " is healthy", DEADLINE, () -> plane.isHealthy(member));
  }
}
