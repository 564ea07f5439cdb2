package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.rpc.GrpcErrors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/**
 * The Watch service of the etcd v3 API.
 *
 * <p>gRPC's response observers aren't thread-safe, so only the hub's thread uses them. gRPC's threads only forward
 * requests and readiness events to the hub. The hub reads one request of a stream at a time, which limits the number of
 * responses that the server must buffer for a client.
 */
public final class WatchService extends WatchGrpc.WatchImplBase {
  private final WatchHub hub;
  private final WatchAuthorizer authorizer;

  public WatchService(WatchHub hub, WatchAuthorizer authorizer) {
    this.hub = hub;
    this.authorizer = authorizer;
  }

  public ServerServiceDefinition definition() {
    return bindService();
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
    var call = (ServerCallStreamObserver<WatchResponse>) responses;
    call.disableAutoRequest();
    WatchStream stream = hub.newStream(new CallSink(call));
    call.setOnReadyHandler(stream::onReady);
    call.setOnCancelHandler(stream::onCancel);
    // The stream is opened last, because the hub may write to the call immediately. A write to a
    // cancelled call throws an exception if the call has no cancel handler.
    stream.open();
    return new Requests(stream, authorizer);
  }

  /** Receives requests on a gRPC thread. Each request arrives only after the hub has processed the previous one. */
  private record Requests(WatchStream stream, WatchAuthorizer authorizer)
      implements StreamObserver<WatchRequest> {
    @Override
    public void onNext(WatchRequest request) {
      if (!request.hasCreateRequest()) {
        stream.onRequest(request);
        return;
      }
      var unused =
          authorizer
              .identify()
              .whenComplete(
                  (owner, failure) -> {
                    if (failure == null) {
                      stream.onRequest(request, owner);
                    } else {
                      // Clients repeat their watches on another member only if the stream ends.
                      stream.onFailure(
                          KvException.unwrap(failure) instanceof KvException refusal
                              ? refusal.error()
                              : KvError.SERVER_STOPPED);
                    }
                  });
    }

    @Override
    public void onError(Throwable failure) {
      stream.onCancel();
    }

    /** Does nothing: as in etcd, the watches of a half-closed call continue until the client cancels the call. */
    @Override
    public void onCompleted() {}
  }

  /** Writes responses to the call. Runs on the hub's thread. */
  private record CallSink(ServerCallStreamObserver<WatchResponse> call) implements WatchSink {
    @Override
    public boolean isReady() {
      return call.isReady();
    }

    @Override
    public void send(WatchResponse response) {
      call.onNext(response);
    }

    @Override
    public void pullRequest() {
      call.request(1);
    }

    @Override
    public void fail(KvError error) {
      call.onError(GrpcErrors.of(error));
    }
  }
}
