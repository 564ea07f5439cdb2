package io.balsa.examples.failover;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** A way in which a member fails for some seconds. */
enum MemberFailure {
  KILL,
  PAUSE,
  CUT_OFF;

  private static final int MILLIS_MIN = 2_000;
  private static final int MILLIS_MAX = 10_000;

  /** Makes the member fail for some time, then waits until all members are healthy. */
  void inject(Cluster cluster, ClusterMember member, Duration time) {
    List<String> names = cluster.members().stream().map(ClusterMember::name).toList();
    switch (this) {
      case KILL -> member.kill();
      case PAUSE -> member.process().pause();
      case CUT_OFF -> cluster.links().separate(List.of(member.name()), names);
    }
    cluster.runFor(time);
    member.process().resume();
    cluster.links().heal();
    cluster.startAll();
  }

  /** Makes random members fail one after the other. Waits after each failure until all members are healthy. */
  static void injectAll(Cluster cluster, int count, Random random) {
    for (int i = 0; i < count; i++) {
      ClusterMember member = cluster.members().get(random.nextInt(cluster.members().size()));
      MemberFailure failure = values()[random.nextInt(values().length)];
      Await.pause(Duration.ofMillis(MILLIS_MIN));
      failure.inject(cluster, member, Duration.ofMillis(random.nextInt(MILLIS_MIN, MILLIS_MAX)));
    }
  }
}
