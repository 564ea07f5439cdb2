package io.balsa.examples.cluster;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.Member;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.StatusRuntimeException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

/** Helpers for the commands that change the membership. Stateless. */
final class Membership {
  static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  /** The error with which members refuse a membership change until enough of them have been connected for five seconds. */
  private static final String UNSTABLE = "etcdserver: unhealthy cluster";

  private static final List<String> HEADINGS =
      List.of("id", "status", "name", "peer", "client", "learner");

  private Membership() {}

  /** Waits for a healthy member and connects to it. Chooses {@code avoided} only if no other member is healthy. */
  static StoreClient connect(Cluster cluster, ClusterMember avoided) {
    var _ =
        Await.holds(TIMEOUT, () -> cluster.members().stream().anyMatch(ClusterMember::isHealthy));
    return cluster.members().stream()
        .filter(ClusterMember::isHealthy)
        .min(Comparator.comparing(avoided::equals))
        .orElseThrow(() ->
            new HarnessException("no member is healthy: start a majority of the members first"))
        .client();
  }

  /** Changes the membership. Waits if the members refuse because some of them have just started. */
  static <T> T change(PrintWriter out, Supplier<T> change) {
    long start = System.nanoTime();
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return change.get();
      } catch (StatusRuntimeException e) {
        boolean mayPass =
            UNSTABLE.equals(e.getStatus().getDescription())
                && System.nanoTime() - start < TIMEOUT.toNanos();
        if (!mayPass) {
          throw e;
        }
      }
      if (isFirst) {
        out.println("waiting until the members have been connected for five seconds");
        out.flush();
      }
      Await.pause(RETRY_AFTER);
    }
  }

  /** Returns the member's entry in the cluster's member list. */
  static Member find(StoreClient client, ClusterMember member) {
    return client.members().stream()
        .filter(known -> known.getPeerURLsList().contains(member.peerUrl()))
        .findFirst()
        .orElseThrow(() ->
            new HarnessException("the cluster has no member with peer URL " + member.peerUrl()));
  }

  static void print(List<Member> members, PrintWriter out) {
    Table table = new Table(HEADINGS);
    members.forEach(member ->
        table.add(
            List.of(
                Long.toHexString(member.getID()),
                member.getName().isEmpty() ? "unstarted" : "started",
                member.getName(),
                String.join(",", member.getPeerURLsList()),
                String.join(",", member.getClientURLsList()),
                member.getIsLearner())));
    table.print(out, false);
  }
}
