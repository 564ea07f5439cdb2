package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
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
import org.junit.jupiter.api.Test;

final class WatchResumptionTest {
  /** Sends a part of the history with the store's revision in the header, as etcd does, and then fails. */
  private static final class FailingMember extends WatchGrpc.WatchImplBase {
    final List<Long> startRevisions = new CopyOnWriteArrayList<>();

    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          long start = request.getCreateRequest().getStartRevision();
          startRevisions.add(start);
          if (startRevisions.size() > 1) {
            responses.onError(Status.PERMISSION_DENIED.asException());
            return;
          }
          ResponseHeader header = ResponseHeader.newBuilder().setRevision(9_000).build();
          Event event =
              Event.newBuilder().setKv(KeyValue.newBuilder().setModRevision(start)).build();
          responses.onNext(WatchResponse.newBuilder().setHeader(header).setCreated(true).build());
          responses.onNext(WatchResponse.newBuilder().setHeader(header).addEvents(event).build());
          responses.onError(Status.UNAVAILABLE.asException());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  @Test
  void watchResumesAfterItsLastEvent() throws Exception {
    FailingMember member = new FailingMember();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(member)
            .build()
            .start();
    try {
      Ctl result = Ctl.run("watch", "key", "--rev=5", "--endpoints=127.0.0.1:" + server.getPort());
      assertThat(member.startRevisions).as("%s", result).containsExactly(5L, 6L);
    } finally {
      server.shutdownNow();
    }
  }
}
