package io.balsa.kv.ctl;

import io.balsa.kv.api.KvError;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Endpoint;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.MemberListResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A connection to the first endpoint that returns the current member list. Not thread-safe. */
final class ClusterConnection implements AutoCloseable {
  private static final long CALL_SECONDS = 10;
  private static final long UNSTABLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
  private static final long RETRY_MILLIS = 200;

  private final ManagedChannel channel;
  private final ClusterGrpc.ClusterBlockingStub cluster;
  private final MemberListResponse members;

  private ClusterConnection(
      ManagedChannel channel, ClusterGrpc.ClusterBlockingStub cluster, MemberListResponse members) {
    this.channel = channel;
    this.cluster = cluster;
    this.members = members;
  }

  /**
   * Tries the endpoints in order. Returns nothing if none can be reached or the cluster has no leader, and then adds a
   * line to {@code failures} for each endpoint.
   *
   * @throws StatusRuntimeException if a member rejects the call, for example because the user may not list the members
   */
  static Optional<ClusterConnection> open(Endpoint endpoint, List<String> failures) {
    for (String member : endpoint.all()) {
      ManagedChannel channel = endpoint.connect(member);
      try {
        var cluster = ClusterGrpc.newBlockingStub(endpoint.authenticated(channel));
        MemberListResponse members =
            limited(cluster)
                .memberList(MemberListRequest.newBuilder().setLinearizable(true).build());
        return Optional.of(new ClusterConnection(channel, cluster, members));
      } catch (StatusRuntimeException e) {
        channel.shutdownNow();
        if (!isUnavailable(e)) {
          throw e;
        }
        failures.add(member + ": " + CallFailure.describe(e.getStatus()));
      }
    }
    return Optional.empty();
  }

  private static boolean isUnavailable(StatusRuntimeException e) {
    Status.Code code = e.getStatus().getCode();
    return code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
  }

  private static ClusterGrpc.ClusterBlockingStub limited(ClusterGrpc.ClusterBlockingStub cluster) {
    return cluster.withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  /** Returns the members at the time when the connection was opened. */
  List<Member> members() {
    return members.getMembersList();
  }

  /**
   * Adds a voter and returns all members, including the new one. Members that have just started, or just been added,
   * refuse this for some seconds: then calls {@code onWait} once and tries again for half a minute.
   */
  List<Member> add(List<String> peerUrls, Runnable onWait) {
    MemberAddRequest request = MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).build();
    long start = System.nanoTime();
    boolean isWaiting = false;
    while (true) {
      try {
        return limited(cluster).memberAdd(request).getMembersList();
      } catch (StatusRuntimeException e) {
        boolean mayPass =
            KvError.UNHEALTHY_CLUSTER.text().equals(e.getStatus().getDescription())
                && System.nanoTime() - start < UNSTABLE_NANOS_MAX;
        if (!mayPass) {
          throw e;
        }
      }
      if (!isWaiting) {
        isWaiting = true;
        onWait.run();
      }
      CompletableFuture.runAsync(
              () -> {}, CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS))
          .join();
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
