package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Calls a follower that has yet to apply an acknowledged change. */
final class LaggingMember {
  private LaggingMember() {}

  /**
   * Requires that the call waits for the change, and returns its result.
   *
   * @param change must use member 0 of the three
   */
  static <T> T callAfter(Cluster cluster, Runnable change, Function<MemberClient, T> call)
      throws Exception {
    int follower = cluster.awaitLeader().number() == 1 ? 2 : 1;
    var node = cluster.member(follower).server().node();
    CompletableFuture<Void> held = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    try (MemberClient client = new MemberClient(cluster, follower)) {
      // Connects, and lets the follower apply all earlier changes.
      new AuthClient(client.channel()).auth().authStatus(AuthStatusRequest.getDefaultInstance());
      var _ =
          node.queryApplied(applied -> {
            held.complete(null);
            return released.join();
          });
      held.get();
      change.run();
      FutureTask<T> result = new FutureTask<>(() -> call.apply(client));
      new Thread(result).start();
      assertThatThrownBy(() -> result.get(200, TimeUnit.MILLISECONDS))
          .isInstanceOf(TimeoutException.class);
      released.complete(null);
      return result.get();
    } finally {
      released.complete(null);
    }
  }
}
