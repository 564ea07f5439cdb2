package io.balsa.examples.failover;

import io.balsa.examples.process.Await;
import io.balsa.examples.process.MemberSpec;
import java.time.Duration;
import java.util.Random;

/** A way in which a member fails for some seconds. */
enum MemberFailure {
  KILL,
  PAUSE,
  CUT_OFF;

  private static final int MILLIS_MIN = 2_000;
  private static final int MILLIS_MAX = 10_000;

  private void begin(FailoverCluster cluster, MemberSpec member) {
    switch (this) {
      case KILL -> cluster.local().process(member).kill();
      case PAUSE -> cluster.local().process(member).pause();
      case CUT_OFF -> cluster.cutOff(member);
    }
  }

  private void end(FailoverCluster cluster, MemberSpec member) {
    switch (this) {
      case KILL -> cluster.local().launch(member);
      case PAUSE -> cluster.local().process(member).resume();
      case CUT_OFF -> cluster.heal();
    }
  }

  /** Makes random members fail one after the other. Waits after each failure until all members are healthy. */
  static void injectAll(FailoverCluster cluster, int count, Random random) {
    for (int i = 0; i < count; i++) {
      MemberSpec member =
          cluster.local().members().get(random.nextInt(cluster.local().members().size()));
      MemberFailure failure = values()[random.nextInt(values().length)];
      Await.pause(Duration.ofMillis(MILLIS_MIN));
      failure.begin(cluster, member);
      Await.pause(Duration.ofMillis(random.nextInt(MILLIS_MIN, MILLIS_MAX)));
      failure.end(cluster, member);
      cluster.local().awaitAllHealthy();
    }
  }
}
