package io.balsa.examples.chaos.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.MetadataUtils;
import java.util.Optional;

/** Adds a user's latest authentication token, if there is one, to each call. Thread-safe. */
public final class Token implements ClientInterceptor {
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private volatile Optional<String> value = Optional.empty();

  public Optional<String> get() {
    return value;
  }

  public void set(String token) {
    value = Optional.of(token);
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    Metadata headers = new Metadata();
    value.ifPresent(token -> headers.put(HEADER, token));
    return MetadataUtils.newAttachHeadersInterceptor(headers).interceptCall(method, options, next);
  }
}
