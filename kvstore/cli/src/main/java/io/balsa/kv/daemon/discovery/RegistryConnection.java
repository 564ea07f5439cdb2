package io.balsa.kv.daemon.discovery;

import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.client.MemberTarget;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KVGrpc.KVBlockingStub;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to the cluster that serves as the registry of {@link RegistryDiscovery}. Calls block and use the first
 * endpoint that responds. Used by one thread.
 */
final class RegistryConnection implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RegistryConnection.class);

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private final RegistrySettings settings;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private @Nullable SslContext tls;
  private Optional<String> token = Optional.empty();

  /** The number of calls to which no endpoint responded. */
  private int failures;

  RegistryConnection(RegistrySettings settings) {
    this.settings = settings;
    settings.endpoints().forEach(endpoint -> channels.add(channel(endpoint)));
  }

  private ManagedChannel channel(String endpoint) {
    boolean isTls =
        endpoint.startsWith("https://") || (settings.usesTls() && !endpoint.startsWith("http://"));
    HostAndPort member =
        HostAndPort.parse(endpoint.replaceFirst("^https?://", "").replaceFirst("/$", ""))
            .orElseThrow(
                () ->
                    new UsageException(
                        "--discovery-endpoints: '"
                            + endpoint
                            + "' isn't of the form http://host:port or https://host:port"));
    NettyChannelBuilder channel =
        NettyChannelBuilder.forTarget(MemberTarget.of(member))
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) settings.connectTimeout().toMillis());
    try {
      return (isTls ? channel.sslContext(tls()) : channel.usePlaintext()).build();
    } catch (InvalidConfigException | IllegalArgumentException e) {
      throw new UsageException("can't connect to --discovery-endpoints: " + e.getMessage());
    }
  }

  /** Loads the certificates when the first endpoint needs them. */
  private SslContext tls() {
    if (tls == null) {
      tls = ReloadingTls.load(settings.tls()).client();
    }
    return tls;
  }

  /**
   * Sends a request to one endpoint after the other until one responds.
   *
   * @return empty if no endpoint can be reached now; the caller may repeat the request
   * @throws StartupException if the registry refuses the request
   */
  <T> Optional<T> call(Function<KVBlockingStub, T> request) {
    List<String> reasons = new ArrayList<>();
    for (ManagedChannel channel : channels) {
      try {
        if (settings.login().isPresent() && token.isEmpty()) {
          token = Optional.of(authenticate(channel, settings.login().get()));
        }
        return Optional.of(request.apply(stub(channel)));
      } catch (StatusRuntimeException e) {
        if (!isTemporary(e.getStatus().getCode())) {
          throw new StartupException(
              "the registry in --discovery-endpoints refused a request: " + e.getMessage(), e);
        }
        token = Optional.empty(); // It may have expired.
        reasons.add(channel.authority() + ": " + e.getMessage());
      }
    }
    failures++;
    if (Integer.bitCount(failures) == 1) { // the 1st, 2nd, 4th, 8th … failure
      log.warn("none of --discovery-endpoints responds; retrying every second: {}", reasons);
    }
    return Optional.empty();
  }

  private String authenticate(ManagedChannel channel, RegistrySettings.Login login) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder()
            .setName(login.user())
            .setPassword(login.password())
            .build();
    return AuthGrpc.newBlockingStub(channel)
        .withDeadlineAfter(settings.requestTimeout().toMillis(), TimeUnit.MILLISECONDS)
        .authenticate(request)
        .getToken();
  }

  private KVBlockingStub stub(ManagedChannel channel) {
    Metadata headers = new Metadata();
    token.ifPresent(value -> headers.put(TOKEN, value));
    return KVGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .withDeadlineAfter(settings.requestTimeout().toMillis(), TimeUnit.MILLISECONDS);
  }

  private static boolean isTemporary(Status.Code code) {
    return switch (code) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, CANCELLED, UNAUTHENTICATED -> true;
      default -> false;
    };
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
