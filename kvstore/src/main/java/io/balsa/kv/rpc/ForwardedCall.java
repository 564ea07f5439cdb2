package io.balsa.kv.rpc;

import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.MetadataUtils;
import org.jspecify.annotations.Nullable;

/** Marks forwarded calls, so that members that disagree about the leader don't forward a call in a loop. */
public final class ForwardedCall implements ServerInterceptor {
  private static final Metadata.Key<String> MARK =
      Metadata.Key.of("balsa-forwarded", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<Boolean> MARKED = Context.keyWithDefault("forwarded", false);

  /** Whether another member has forwarded the current call. */
  public static boolean isForwarded() {
    return MARKED.get();
  }

  public static boolean isMarked(Metadata metadata) {
    return metadata.containsKey(MARK);
  }

  /** Returns a channel that marks its calls and sends the user's credentials, which the leader checks too. */
  public static Channel marking(Channel channel, @Nullable CallCredentials credentials) {
    Metadata metadata = new Metadata();
    metadata.put(MARK, "1");
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(metadata), adding(credentials));
  }

  private static ClientInterceptor adding(@Nullable CallCredentials credentials) {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return next.newCall(
            method, credentials == null ? options : options.withCallCredentials(credentials));
      }
    };
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
    boolean isMarked = isMarked(metadata);
    // Extends the context of each callback, which names the user.
    return new SimpleForwardingServerCallListener<>(next.startCall(call, metadata)) {
      @Override
      public void onMessage(Q request) {
        Context.current().withValue(MARKED, isMarked).run(() -> super.onMessage(request));
      }

      @Override
      public void onHalfClose() {
        Context.current().withValue(MARKED, isMarked).run(super::onHalfClose);
      }
    };
  }
}
