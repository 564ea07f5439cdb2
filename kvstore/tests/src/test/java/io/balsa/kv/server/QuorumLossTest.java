package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The responses of a member that has lost its quorum: only one of three members still runs. */
@Timeout(120)
@Tag("slow")
final class QuorumLossTest {
  private static final RangeRequest GET =
      RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

  @TempDir private Path dir;
  private Cluster cluster;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    cluster = TestClusters.start(dir, 3, "--heartbeat-interval=10", "--election-timeout=100");
    cluster.member(1).stop();
    cluster.member(2).stop();
    cluster.await(() -> cluster.member(0).server().node().status().leader().isEmpty());
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(0).clientPort())
            .usePlaintext()
            .build();
  }

  @AfterEach
  void stop() throws Exception {
    assertThat(channel.shutdownNow().awaitTermination(20, TimeUnit.SECONDS)).isTrue();
    cluster.close();
  }

  @Test
  void writesAndLinearizableReadsTimeOutWithoutQuorum() {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    RangeRequest stale = GET.toBuilder().setSerializable(true).build();
    assertThat(kv.range(stale).getHeader().getRevision()).isEqualTo(1);
    PutRequest put = PutRequest.newBuilder().setKey(GET.getKey()).build();
    assertFails(KvError.NOT_PROPOSED, () -> kv.put(put));
    assertFails(KvError.TIMEOUT, () -> kv.range(GET));
  }

  @Test
  void callThatRequiresLeaderFailsImmediately() {
    Metadata requireLeader = new Metadata();
    requireLeader.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    KVGrpc.KVBlockingStub kv =
        KVGrpc.newBlockingStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(requireLeader));
    assertFails(KvError.NO_LEADER, () -> kv.range(GET.toBuilder().setSerializable(true).build()));
  }

  @Test
  void statusAndHealthReportMissingLeader() throws Exception {
    StatusResponse status =
        MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
    assertThat(status.getLeader()).isZero();
    assertThat(status.getErrorsList()).containsExactly("etcdserver: no leader");
    assertThat(get("/health").statusCode()).isEqualTo(503);
    assertThat(get("/health").body())
        .isEqualTo("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}");
    assertThat(get("/health?serializable=true").statusCode()).isEqualTo(200);
    assertThat(get("/livez").statusCode()).isEqualTo(200);
    assertThat(get("/readyz").statusCode()).isEqualTo(503);
  }

  private HttpResponse<String> get(String path) throws Exception {
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create(cluster.member(0).clientUrl() + path)).build(),
            HttpResponse.BodyHandlers.ofString());
  }

  private static void assertFails(KvError error, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> {
              assertThat(e.getStatus().getDescription()).isEqualTo(error.text());
              assertThat(e.getStatus().getCode().value()).isEqualTo(error.code().number());
            });
  }
}
