package io.balsa.examples.chaos.fault;

import static io.balsa.examples.chaos.fault.Fault.fault;

import io.balsa.examples.chaos.fault.Fault.Injection;
import io.balsa.kv.proto.AlarmMember;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmRequest.AlarmAction;
import io.balsa.kv.proto.AlarmResponse;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DefragmentRequest;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** Operator actions at inconvenient times: leadership transfer, compaction, defragmentation, alarms. Stateless. */
final class OperatorFaults {
  private static final Duration DEFRAGMENT_TIMEOUT = Duration.ofSeconds(20);

  private OperatorFaults() {}

  static List<Fault> all() {
    return List.of(
        fault("transfer", "leadership is transferred about every 50 ms", OperatorFaults::transfer),
        fault(
            "compact",
            "history is compacted and all members are defragmented",
            OperatorFaults::compact),
        fault("nospace", "a NOSPACE alarm blocks writes", OperatorFaults::nospace));
  }

  private static Injection transfer(FaultContext world, SplittableRandom random) {
    int moves = random.nextInt(10, 60);
    int done = 0;
    for (int i = 0; i < moves; i++) {
      ClusterMember target = FaultContext.any(random, world.members());
      if (world.leader().filter(leader -> move(world, leader, target)).isPresent()) {
        done++;
      }
      world.pause(FaultContext.between(random, 10, 100));
    }
    return new Injection(done + " of " + moves + " transfers completed");
  }

  private static boolean move(FaultContext world, ClusterMember leader, ClusterMember target) {
    try {
      long id = world.status(target).map(status -> status.getHeader().getMemberId()).orElse(0L);
      MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(id).build();
      var _ = world.calls(leader).maintenance().moveLeader(request);
      return true;
    } catch (StatusRuntimeException e) {
      return false; // Leadership has changed, or the transfer timed out.
    }
  }

  private static Injection compact(FaultContext world, SplittableRandom random) {
    long revision = world.safeRevision();
    String compacted = "compacted up to " + revision;
    try {
      CompactionRequest request =
          CompactionRequest.newBuilder()
              .setRevision(revision)
              .setPhysical(random.nextBoolean())
              .build();
      var _ = world.calls(FaultContext.any(random, world.members())).kv().compact(request);
    } catch (StatusRuntimeException e) {
      compacted = "compaction failed: " + e.getStatus().getDescription();
    }
    int defragmented = 0;
    for (ClusterMember member : world.members()) {
      try {
        var _ =
            world
                .calls(member)
                .maintenance(DEFRAGMENT_TIMEOUT)
                .defragment(DefragmentRequest.getDefaultInstance());
        defragmented++;
      } catch (StatusRuntimeException e) {
        world.log(member.name() + ": defragmentation failed: " + e.getStatus());
      }
    }
    return new Injection(compacted + ", " + defragmented + " defragmented");
  }

  private static Injection nospace(FaultContext world, SplittableRandom random) {
    ClusterMember member = FaultContext.any(random, world.members());
    long id = world.status(member).map(status -> status.getHeader().getMemberId()).orElse(0L);
    String at = "at " + member.name();
    world.alarmRaised();
    try {
      var _ = setAlarm(world, member, AlarmAction.ACTIVATE, id);
    } catch (StatusRuntimeException e) {
      at = at + ", outcome unknown: " + e.getStatus().getCode();
    }
    return new Injection(
        at,
        FaultContext.between(random, 500, 3_000),
        () -> world.awaitAlarmsCleared(Duration.ZERO));
  }

  /** Deactivates all alarms through any member that responds. Returns whether this succeeded. */
  static boolean clearAlarms(FaultContext world) {
    for (ClusterMember member : world.members()) {
      try {
        for (AlarmMember alarm : setAlarm(world, member, AlarmAction.GET, 0).getAlarmsList()) {
          var _ = setAlarm(world, member, AlarmAction.DEACTIVATE, alarm.getMemberID());
        }
        return true;
      } catch (StatusRuntimeException e) {
        continue; // Try the next member. The caller retries later.
      }
    }
    return false;
  }

  private static AlarmResponse setAlarm(
      FaultContext world, ClusterMember member, AlarmAction action, long memberId) {
    AlarmRequest request =
        AlarmRequest.newBuilder()
            .setAction(action)
            .setAlarm(AlarmType.NOSPACE)
            .setMemberID(memberId)
            .build();
    return world.calls(member).maintenance().alarm(request);
  }
}
