package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.CampaignResponse;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.election.LeaderResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The errors that connected clients receive when a member stops. */
@Timeout(120)
@Tag("slow")
final class ServerShutdownTest {
  @TempDir private Path dir;

  @Test
  void grpcStreamsEndWithServerStoppedError() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1)) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(0).clientPort())
              .usePlaintext()
              .build();
      StreamRecorder<WatchResponse> watch = new StreamRecorder<>();
      WatchGrpc.newStub(channel)
          .watch(watch)
          .onNext(
              WatchRequest.newBuilder()
                  .setCreateRequest(
                      WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")))
                  .build());
      StreamRecorder<LeaseKeepAliveResponse> keepAlive = new StreamRecorder<>();
      LeaseGrpc.newStub(channel)
          .leaseKeepAlive(keepAlive)
          .onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
      StreamRecorder<LeaderResponse> observe = new StreamRecorder<>();
      ElectionGrpc.newStub(channel)
          .observe(
              LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8("job")).build(), observe);
      CampaignResponse won =
          ElectionGrpc.newBlockingStub(channel)
              .campaign(
                  CampaignRequest.newBuilder().setName(ByteString.copyFromUtf8("job")).build());
      assertThat(observe.first.get(20, TimeUnit.SECONDS).getKv().getKey())
          .isEqualTo(won.getLeader().getKey());
      watch.first.get(20, TimeUnit.SECONDS);
      keepAlive.first.get(20, TimeUnit.SECONDS);
      cluster.member(0).stop();
      assertThat(watch.end.get(20, TimeUnit.SECONDS)).isEqualTo(KvError.SERVER_STOPPED.text());
      assertThat(keepAlive.end.get(20, TimeUnit.SECONDS)).isEqualTo(KvError.SERVER_STOPPED.text());
      assertThat(observe.end.get(20, TimeUnit.SECONDS)).isEqualTo(KvError.SERVER_STOPPED.text());
      assertThat(channel.shutdownNow().awaitTermination(20, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void httpStreamEndsWithServerStoppedError() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1)) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(cluster.member(0).clientUrl() + "/v3/watch"))
              .POST(HttpRequest.BodyPublishers.ofString("{\"create_request\":{\"key\":\"YQ==\"}}"))
              .build();
      try (Stream<String> lines =
          HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
        Iterator<String> line = lines.iterator();
        assertThat(line.next()).endsWith("\"created\":true}}");
        cluster.member(0).stop();
        assertThat(line.next())
            .isEqualTo("{\"error\":{\"code\":14,\"message\":\"etcdserver: server stopped\"}}");
        assertThat(line.hasNext()).isFalse();
      }
    }
  }

  /** Records the first response and the error that ends the call. */
  private static final class StreamRecorder<T> implements StreamObserver<T> {
    final CompletableFuture<T> first = new CompletableFuture<>();
    final CompletableFuture<String> end = new CompletableFuture<>();

    @Override
    public void onNext(T response) {
      first.complete(response);
    }

    @Override
    public void onError(Throwable failure) {
      first.completeExceptionally(failure);
      end.complete(String.valueOf(Status.fromThrowable(failure).getDescription()));
    }

    @Override
    public void onCompleted() {
      end.complete("completed");
    }
  }
}
