package io.balsa.kv.client;

import io.balsa.kv.api.ApiServices;
import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.UnixUrl;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.AuthenticateResponse;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The settings of a client that uses the network. Needs {@code io.grpc:grpc-netty} on the class path. Not thread-safe. */
public final class StoreClientBuilder {
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(10);

  /** The interval of keep-alive pings. Without them, a watch would wait forever for a member whose host has failed. */
  private static final long PING_SECONDS = 10;

  private final List<String> endpoints;
  private Duration timeout = Duration.ofSeconds(10);
  private @Nullable SslContext tls;
  private MemberConnection.Login login = MemberConnection.Login.NONE;
  private boolean retries = true;
  private Optional<Consumer<String>> onLimit = Optional.empty();
  private Consumer<NettyChannelBuilder> transport = channel -> {};

  StoreClientBuilder(List<String> endpoints) {
    this.endpoints = List.copyOf(endpoints);
  }

  /**
   * Sets the time limit of each call, including its retries; 10 s by default. A deadline of a stub replaces it. Watches,
   * snapshots, locks and elections have no limit.
   */
  public StoreClientBuilder timeout(Duration limit) {
    timeout = limit;
    return this;
  }

  /** Sets the certificates for all endpoints that don't start with {@code http://}. The context must offer "h2". */
  public StoreClientBuilder tls(SslContext context) {
    tls = context;
    return this;
  }

  /** Logs in before the first call, and whenever the token has expired. Ignored while authentication is disabled. */
  public StoreClientBuilder user(String name, String password) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
    login = member -> authenticate(member, request);
    return this;
  }

  private static CompletableFuture<String> authenticate(
      Channel member, AuthenticateRequest request) {
    AuthGrpc.AuthStub auth = AuthGrpc.newStub(member).withDeadlineAfter(LOGIN_TIMEOUT);
    return UnaryResponseFuture.call(auth::authenticate, request)
        .thenApply(AuthenticateResponse::getToken)
        .exceptionallyCompose(failure ->
            StoreErrors.is(failure, KvError.AUTH_NOT_ENABLED)
                ? CompletableFuture.completedFuture("")
                : CompletableFuture.failedFuture(failure));
  }

  /** Sets the token of an external issuer, instead of a user. */
  public StoreClientBuilder token(String token) {
    login = member -> CompletableFuture.completedFuture(token);
    return this;
  }

  /** Lets calls and watches fail with their member, instead of continuing on another one. */
  public StoreClientBuilder withoutRetries() {
    retries = false;
    return this;
  }

  /**
   * Repeats a call for as long as a member refuses it with "too many requests", each time with a new {@link #timeout}. This suits
   * procedures that must not stop halfway. Lock and Campaign still fail, because they may have written their key.
   *
   * @param onRefusal receives the member's URL at each refusal; must not block
   */
  public StoreClientBuilder waitAtLimits(Consumer<String> onRefusal) {
    onLimit = Optional.of(onRefusal);
    return this;
  }

  /** Changes further settings of each connection, such as keep-alives. With retries, it pings after 10 s of silence. */
  public StoreClientBuilder transport(Consumer<NettyChannelBuilder> settings) {
    transport = settings;
    return this;
  }

  /**
   * Creates the client, which connects at its first call.
   *
   * @throws IllegalArgumentException if there is no endpoint, or if one is invalid
   */
  public StoreClient build() {
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("a client needs at least one endpoint");
    }
    List<NettyChannelBuilder> checked = endpoints.stream().map(this::channel).toList();
    List<ManagedChannel> channels = checked.stream().map(NettyChannelBuilder::build).toList();
    List<MemberConnection> members =
        IntStream.range(0, channels.size())
            .mapToObj(i -> new MemberConnection(endpoints.get(i), channels.get(i), login))
            .toList();
    return new StoreClient(
        new ClusterChannel(members, Optional.of(timeout), retries, onLimit), channels);
  }

  private static NettyChannelBuilder tcpChannel(String url) {
    Optional<HostAndPort> member =
        HostAndPort.parse(url.replaceFirst("^https?://", "").replaceFirst("/$", ""));
    if (member.isEmpty()) {
      throw new IllegalArgumentException(
          "'" + url + "' isn't of the form http://host:port, https://host:port or unix(s)://path");
    }
    return NettyChannelBuilder.forTarget(MemberTarget.of(member.get()));
  }

  private NettyChannelBuilder channel(String url) {
    NettyChannelBuilder channel =
        UnixUrl.parse(url)
            .map(UnixChannels::to)
            .orElseGet(() -> tcpChannel(url))
            .maxInboundMetadataSize(ApiServices.FAILOVER_HEADER_LIMIT)
            .maxInboundMessageSize(Integer.MAX_VALUE);
    if (retries) {
      channel.keepAliveTime(PING_SECONDS, TimeUnit.SECONDS);
    }
    transport.accept(channel);
    channel.intercept(new IdleRaceInterceptor());
    boolean isTls = url.matches("(https|unixs):.*") || (tls != null && !url.startsWith("http://"));
    return isTls ? channel.sslContext(tls) : channel.usePlaintext();
  }
}
