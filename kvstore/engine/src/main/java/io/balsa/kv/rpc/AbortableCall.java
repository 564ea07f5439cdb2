package io.balsa.kv.rpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/**
 * A call that an interceptor can end while the service uses it. To the service, the call then looks cancelled, and its
 * responses are ignored. Thread-safe: the lock is needed because a {@link ServerCall} isn't.
 */
public class AbortableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private boolean hasEnded;
  private volatile boolean isAborted;

  public AbortableCall(ServerCall<Q, R> call) {
    super(call);
  }

  /** Returns a listener that hides further requests from the service after {@link #abort}, and cancels it. */
  public Listener<Q> listener(Listener<Q> service) {
    return new SimpleForwardingServerCallListener<>(service) {
      @Override
      public void onMessage(Q request) {
        if (!isAborted) {
          super.onMessage(request);
        }
      }

      @Override
      public void onHalfClose() {
        if (!isAborted) {
          super.onHalfClose();
        }
      }

      @Override
      public void onComplete() {
        if (isAborted) {
          super.onCancel();
        } else {
          super.onComplete();
        }
      }
    };
  }

  /** Ends the call with the error for a failure, unless the call has already ended. */
  public void abort(Throwable failure) {
    if (end()) {
      isAborted = true;
      super.close(GrpcErrors.of(failure).getStatus(), new Metadata());
    }
  }

  @Override
  public boolean isCancelled() {
    return isAborted || super.isCancelled();
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!hasEnded) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R message) {
    if (!hasEnded) {
      super.sendMessage(message);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (end()) {
      super.close(status, trailers);
    }
  }

  /** Returns whether this is the first call. The caller closes the call without the lock, as this runs callbacks. */
  private synchronized boolean end() {
    boolean isFirst = !hasEnded;
    hasEnded = true;
    return isFirst;
  }
}
