package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.raft.model.NodeId;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Leader changes and restarts while clients write. */
@Timeout(180)
@Tag("slow")
final class FailoverTest {
  private static final int WRITERS_PER_MEMBER = 4;
  private static final int TRANSFERS = 10;

  @TempDir private Path dir;

  @Test
  void clusterSurvivesLeaderStopAndRestart() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3)) {
      int leader = cluster.awaitLeader().number();
      int follower = (leader + 1) % 3;
      put(cluster, follower, "before");

      // A graceful stop transfers leadership, so the next write doesn't wait for an election
      // timeout.
      cluster.member(leader).stop();
      put(cluster, follower, "without");
      assertThat(cluster.awaitLeader().number()).isNotEqualTo(leader);

      cluster.member(leader).start();
      assertThat(read(cluster, leader)).isEqualTo("without");
    }
  }

  @Test
  void noPutFailsDuringLeadershipTransfer() throws Exception {
    // The long timeout prevents other elections on a busy machine.
    try (Cluster cluster = TestClusters.start(dir, 3, "--election-timeout=10000")) {
      AtomicBoolean isDone = new AtomicBoolean();
      List<CompletableFuture<Void>> writers =
          IntStream.range(0, 3 * WRITERS_PER_MEMBER)
              .mapToObj(i ->
                  CompletableFuture.runAsync(
                      () -> putUntil(isDone, cluster, i % 3), body -> new Thread(body).start()))
              .toList();
      for (int i = 0; i < TRANSFERS; i++) {
        int leader = cluster.awaitLeader().number();
        NodeId successor = cluster.member((leader + 1) % 3).server().node().status().self();
        cluster.member(leader).server().node().transferLeadership(successor).join();
      }
      isDone.set(true);
      writers.forEach(CompletableFuture::join); // throws if a put failed
    }
  }

  private static void putUntil(AtomicBoolean isDone, Cluster cluster, int member) {
    ManagedChannel channel = channelTo(cluster, member);
    try {
      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
      while (!isDone.get()) {
        assertThat(KVGrpc.newBlockingStub(channel).put(put).hasHeader()).isTrue();
      }
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void fullyStoppedClusterRestartsWithItsData() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3)) {
      put(cluster, 0, "kept");
      for (int member = 0; member < 3; member++) {
        cluster.member(member).stop();
      }
      cluster.startAll();
      for (int member = 0; member < 3; member++) {
        assertThat(read(cluster, member)).isEqualTo("kept");
      }
    }
  }

  /** Ending the stream lets the client renew its lease through another member before the lease expires. */
  @Test
  void keepAliveStreamEndsWhenItsMemberHasNoLeader() throws Exception {
    try (Cluster cluster =
        TestClusters.start(dir, 3, "--heartbeat-interval=10", "--election-timeout=100")) {
      ManagedChannel channel = channelTo(cluster, 0);
      try {
        Metadata requireLeader = new Metadata();
        requireLeader.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        CompletableFuture<LeaseKeepAliveResponse> renewed = new CompletableFuture<>();
        CompletableFuture<Status> end = new CompletableFuture<>();
        LeaseGrpc.newStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(requireLeader))
            .leaseKeepAlive(
                new StreamObserver<>() {
                  @Override
                  public void onNext(LeaseKeepAliveResponse response) {
                    renewed.complete(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    end.complete(Status.fromThrowable(failure));
                  }

                  @Override
                  public void onCompleted() {}
                })
            .onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
        assertThat(renewed.get(30, TimeUnit.SECONDS).getID()).isEqualTo(7);
        cluster.member(1).stop();
        cluster.member(2).stop();
        assertThat(end.get(30, TimeUnit.SECONDS).getDescription())
            .isEqualTo(KvError.NO_LEADER.text());
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static void put(Cluster cluster, int member, String value) throws Exception {
    ManagedChannel channel = channelTo(cluster, member);
    try {
      assertThat(
              KVGrpc.newBlockingStub(channel)
                  .withDeadlineAfter(30, TimeUnit.SECONDS)
                  .put(
                      PutRequest.newBuilder()
                          .setKey(ByteString.copyFromUtf8("k"))
                          .setValue(ByteString.copyFromUtf8(value))
                          .build())
                  .getHeader()
                  .getRevision())
          .isGreaterThan(1);
    } finally {
      channel.shutdownNow();
    }
  }

  private static String read(Cluster cluster, int member) throws Exception {
    ManagedChannel channel = channelTo(cluster, member);
    try {
      RangeResponse range =
          KVGrpc.newBlockingStub(channel)
              .withDeadlineAfter(30, TimeUnit.SECONDS)
              .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
      return range.getKvs(0).getValue().toStringUtf8();
    } finally {
      channel.shutdownNow();
    }
  }

  private static ManagedChannel channelTo(Cluster cluster, int member) {
    return NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(member).clientPort())
        .usePlaintext()
        .build();
  }
}
