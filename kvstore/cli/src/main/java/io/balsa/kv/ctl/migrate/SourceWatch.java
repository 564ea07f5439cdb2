package io.balsa.kv.ctl.migrate;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A watch on all keys of the source cluster. One thread takes the responses; gRPC's threads add them. */
final class SourceWatch implements AutoCloseable {
  /** The maximum number of responses in memory. The source splits responses that exceed its request limit. */
  private static final int RESPONSES_MAX = 32;

  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

  private final Responses responses = new Responses();

  /** A response, or the failure with which the stream has ended. */
  private record Received(@Nullable WatchResponse response, @Nullable Throwable failure) {}

  SourceWatch(Channel channel, long fromRevision) {
    var unused = WatchGrpc.newStub(channel).watch(responses);
    send(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(ALL_KEYS)
                    .setRangeEnd(ALL_KEYS)
                    .setStartRevision(fromRevision)
                    .setFragment(true)));
  }

  private void send(WatchRequest.Builder request) {
    responses.requests().onNext(request.build());
  }

  /** Asks for a response with the current revision. The source sends it when it has sent all earlier events. */
  void requestProgress() {
    send(WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()));
  }

  /**
   * Returns the next response; null if none arrives in time.
   *
   * @throws io.grpc.StatusRuntimeException if the stream has failed
   */
  @Nullable WatchResponse poll(Duration timeout) throws InterruptedException {
    Received next = responses.queue.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
    if (next == null) {
      return null;
    }
    Throwable failure = next.failure();
    if (failure != null) {
      throw Status.fromThrowable(failure).asRuntimeException();
    }
    responses.requests().request(1);
    return next.response();
  }

  @Override
  public void close() {
    responses.requests().cancel("the watch is no longer needed", null);
  }

  private static final class Responses
      implements ClientResponseObserver<WatchRequest, WatchResponse> {
    private final BlockingQueue<Received> queue = new LinkedBlockingQueue<>();
    private @Nullable ClientCallStreamObserver<WatchRequest> requests;

    /** The stream to the source. gRPC sets it before {@code watch} returns. */
    private ClientCallStreamObserver<WatchRequest> requests() {
      if (requests == null) {
        throw new IllegalStateException("the watch isn't started");
      }
      return requests;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
      requests = stream;
      stream.disableAutoRequestWithInitial(RESPONSES_MAX);
    }

    @Override
    public void onNext(WatchResponse response) {
      queue.add(new Received(response, null));
    }

    @Override
    public void onError(Throwable failure) {
      queue.add(new Received(null, failure));
    }

    @Override
    public void onCompleted() {
      onError(Status.UNAVAILABLE.withDescription("the source has ended the watch").asException());
    }
  }
}
