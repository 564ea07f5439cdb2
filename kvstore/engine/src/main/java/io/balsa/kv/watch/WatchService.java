package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.BidiCall;
import io.balsa.kv.call.Call;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;

/**
 * The Watch service of the etcd v3 API. The transport's threads only forward requests and readiness events to the hub. The
 * hub reads one request of a stream at a time, which limits the number of responses that the server must buffer for a client.
 */
public record WatchService(WatchHub hub, WatchAuthorizer authorizer) {
  public void watch(BidiCall<WatchRequest, WatchResponse> call) {
    WatchStream stream = hub.newStream(new CallSink(call));
    // As in etcd, the watches of a half-closed call continue until the client cancels the call.
    call.receive(request -> onRequest(request, stream, call), () -> {});
    call.onReady(stream::onReady);
    stream.open();
    call.onEnd(stream::onCancel);
  }

  private void onRequest(WatchRequest request, WatchStream stream, Call call) {
    if (!request.hasCreateRequest()) {
      stream.onRequest(request);
      return;
    }
    var _ =
        authorizer
            .identify(call.credentials())
            .whenComplete((owner, failure) -> {
              if (failure == null) {
                stream.onRequest(request, owner);
              } else {
                // End the whole stream, because only then do clients retry their watches on
                // another member.
                stream.onFailure(
                    KvException.unwrap(failure) instanceof KvException refusal
                        ? refusal.error()
                        : KvError.SERVER_STOPPED);
              }
            });
  }

  private record CallSink(BidiCall<WatchRequest, WatchResponse> call) implements WatchSink {
    @Override
    public boolean isReady() {
      return call.isReady();
    }

    @Override
    public int responseCopies() {
      return call.memory().copies();
    }

    @Override
    public void send(WatchResponse response) {
      call.send(response);
    }

    @Override
    public void pullRequest() {
      call.pull(1);
    }

    @Override
    public void fail(KvError error) {
      call.fail(error.exception());
    }
  }
}
