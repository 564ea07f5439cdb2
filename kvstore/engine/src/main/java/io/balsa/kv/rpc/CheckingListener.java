package io.balsa.kv.rpc;

import io.balsa.kv.api.KvException;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.util.function.Consumer;

/** Checks each request of a call before the service receives it, and closes the call if a request is rejected. */
public final class CheckingListener<Q> extends SimpleForwardingServerCallListener<Q> {
  private final ServerCall<Q, ?> call;
  private final Consumer<? super Q> check;
  private boolean isRejected;

  /** @param check throws a {@link KvException} to reject a request */
  public CheckingListener(
      ServerCall<Q, ?> call, Consumer<? super Q> check, ServerCall.Listener<Q> service) {
    super(service);
    this.call = call;
    this.check = check;
  }

  @Override
  public void onMessage(Q request) {
    if (isRejected) {
      return;
    }
    try {
      check.accept(request);
    } catch (KvException rejection) {
      isRejected = true;
      call.close(GrpcErrors.of(rejection).getStatus(), new Metadata());
      return;
    }
    super.onMessage(request);
  }

  /** Hides the half-close of a rejected call from the service, which would report a missing request as an error. */
  @Override
  public void onHalfClose() {
    if (!isRejected) {
      super.onHalfClose();
    }
  }
}
