package io.balsa.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class KeepAliveStreamTest {
  private final SlowCall call = new SlowCall();
  private final KeepAliveStream stream =
      new KeepAliveStream(
          call,
          request -> CompletableFuture.completedFuture(LeaseKeepAliveResponse.getDefaultInstance()),
          ended -> {});

  @Test
  void acceptsNoFurtherRequestsWhileClientDoesNotRead() {
    renew(KeepAliveStream.WINDOW);
    assertThat(call.sent).isEqualTo(KeepAliveStream.WINDOW);
    assertThat(call.requested).isEqualTo(KeepAliveStream.WINDOW);
    call.isReady = true;
    call.onReady.run();
    assertThat(call.requested).isEqualTo(2 * KeepAliveStream.WINDOW);
    renew(1);
    assertThat(call.requested).isEqualTo(2 * KeepAliveStream.WINDOW + 1);
  }

  private void renew(int requests) {
    for (int i = 0; i < requests; i++) {
      stream.onNext(LeaseKeepAliveRequest.getDefaultInstance());
    }
  }

  /** A call whose client reads only when the test says so. */
  private static final class SlowCall extends ServerCallStreamObserver<LeaseKeepAliveResponse> {
    private int requested;
    private int sent;
    private boolean isReady;
    private Runnable onReady = () -> {};

    @Override
    public void request(int count) {
      requested += count;
    }

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      sent++;
    }

    @Override
    public boolean isReady() {
      return isReady;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {
      onReady = handler;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public void disableAutoRequest() {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
