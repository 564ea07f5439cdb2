package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class WatchResumptionTest {
  private static final ResponseHeader HEADER =
      ResponseHeader.newBuilder().setRevision(9_000).build();

  /** Sends the given responses on each stream, with the store's revision in the header as etcd does, and then fails. */
  private static final class FailingMember extends WatchGrpc.WatchImplBase {
    final List<Long> startRevisions = new CopyOnWriteArrayList<>();
    final List<List<WatchResponse>> streams = new CopyOnWriteArrayList<>();

    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          long start = request.getCreateRequest().getStartRevision();
          startRevisions.add(start);
          if (streams.isEmpty() || !request.getCreateRequest().getFragment()) {
            responses.onError(Status.PERMISSION_DENIED.asException());
            return;
          }
          responses.onNext(WatchResponse.newBuilder().setHeader(HEADER).setCreated(true).build());
          streams.remove(0).forEach(responses::onNext);
          responses.onError(Status.UNAVAILABLE.asException());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private final FailingMember member = new FailingMember();

  @Test
  void watchResumesAfterItsLastEvent() throws Exception {
    member.streams.add(List.of(response(false, "5a")));
    assertThat(watchedKeys()).containsExactly("5a");
    assertThat(member.startRevisions).containsExactly(5L, 6L);
  }

  @Test
  void watchResumesInsideRevision() throws Exception {
    member.streams.add(List.of(response(true, "5a", "6a"), response(true, "6b")));
    member.streams.add(List.of(response(true, "6a")));
    member.streams.add(List.of(response(true, "6a"), response(false, "6b", "6c", "7a")));
    assertThat(watchedKeys()).containsExactly("5a", "6a", "6b", "6c", "7a");
    assertThat(member.startRevisions).containsExactly(5L, 6L, 6L, 8L);
  }

  /** Each key starts with the revision of its event. */
  private static WatchResponse response(boolean isFragment, String... keys) {
    var response = WatchResponse.newBuilder().setHeader(HEADER).setFragment(isFragment);
    for (String key : keys) {
      response
          .addEventsBuilder()
          .getKvBuilder()
          .setKey(ByteString.copyFromUtf8(key))
          .setModRevision(key.charAt(0) - '0');
    }
    return response.build();
  }

  private List<String> watchedKeys() throws Exception {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(member)
            .build()
            .start();
    try {
      Ctl result = Ctl.run("watch", "key", "--rev=5", "--endpoints=127.0.0.1:" + server.getPort());
      return result.out().lines().filter(line -> !line.isEmpty() && !line.equals("PUT")).toList();
    } finally {
      server.shutdownNow();
    }
  }
}
