package io.balsa.kv.ctl.client;

import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.api.KvError;
import io.balsa.kv.client.MemberTarget;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthenticateRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options for connecting to a cluster: the members' URLs, certificates and the user's credentials. The options are
 * etcdctl's.
 */
public final class Endpoint {
  private static final long AUTHENTICATION_SECONDS = 10;

  @Option(
      names = "--endpoints",
      split = ",",
      paramLabel = "URL",
      description = "Client URLs, tried in order until a member responds (${DEFAULT-VALUE}).")
  private List<String> endpoints = List.of("127.0.0.1:2379");

  @Option(
      names = "--user",
      paramLabel = "NAME[:PASSWORD]",
      description = "User name, if authentication is enabled; prompts for a missing password.")
  private Optional<String> user = Optional.empty();

  @Option(
      names = "--password",
      paramLabel = "PASSWORD",
      description =
          "The user's password. The variable ETCDCTL_PASSWORD hides it from the process list.")
  private Optional<String> password = Optional.empty();

  @Option(
      names = "--auth-jwt-token",
      paramLabel = "TOKEN",
      description = "Token of an external issuer, instead of a user and a password.",
      hidden = true)
  private Optional<String> token = Optional.empty();

  @Mixin private TlsOptions tls = new TlsOptions();
  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  /** Returns an endpoint with these options instead of those of the command line. */
  public static Endpoint of(List<String> options) {
    Endpoint endpoint = new Endpoint();
    var unused = new CommandLine(endpoint).parseArgs(options.toArray(String[]::new));
    return endpoint;
  }

  public List<String> all() {
    return connection.discover().orElse(endpoints).stream().map(String::strip).toList();
  }

  /** Like {@link #connect(List)}, but with a single endpoint. */
  public ManagedChannel connect(String endpoint) {
    return connect(List.of(endpoint));
  }

  /**
   * Creates a channel, which connects at its first call to the first member that responds. As in etcdctl, an endpoint
   * without a scheme uses TLS if an option for TLS is set.
   *
   * @throws CtlException if an endpoint or the certificates are invalid
   */
  public ManagedChannel connect(List<String> urls) {
    List<Boolean> isTls = urls.stream().map(this::isTls).distinct().toList();
    if (isTls.size() != 1) {
      throw new CtlException("--endpoints: use either http or https for all members");
    }
    NettyChannelBuilder channel =
        NettyChannelBuilder.forTarget(MemberTarget.of(urls.stream().map(Endpoint::parse).toList()));
    connection.configure(channel);
    return (isTls.get(0) ? channel.sslContext(tls.context()) : channel.usePlaintext()).build();
  }

  private boolean isTls(String url) {
    return url.startsWith("https://")
        || (!url.startsWith("http://") && (tls.isUsed() || connection.requiresTls()));
  }

  private static HostAndPort parse(String url) {
    return HostAndPort.parse(url.replaceFirst("^https?://", "").replaceFirst("/$", ""))
        .orElseThrow(
            () ->
                new CtlException(
                    "--endpoints: '%s' isn't of the form http://host:port or https://host:port"
                        .formatted(url)));
  }

  /** Returns a channel that adds the user's token to each call. */
  public Channel authenticated(ManagedChannel channel) {
    if (token.isPresent()) {
      return withToken(channel, token.get());
    }
    if (user.isEmpty()) {
      return channel;
    }
    int colon = password.isPresent() ? -1 : user.get().indexOf(':');
    String name = colon < 0 ? user.get() : user.get().substring(0, colon);
    String secret =
        colon < 0
            ? password.orElseGet(
                () ->
                    PasswordPrompt.ask(
                        "Password of " + name + ": ",
                        "set ETCDCTL_PASSWORD, or use --user NAME:PASSWORD"))
            : user.get().substring(colon + 1);
    try {
      return withToken(
          channel,
          AuthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(AUTHENTICATION_SECONDS, TimeUnit.SECONDS)
              .authenticate(
                  AuthenticateRequest.newBuilder().setName(name).setPassword(secret).build())
              .getToken());
    } catch (StatusRuntimeException e) {
      // Like etcdctl, ignores the user if the cluster doesn't need one.
      if (KvError.AUTH_NOT_ENABLED.text().equals(e.getStatus().getDescription())) {
        return channel;
      }
      throw e;
    }
  }

  private static Channel withToken(ManagedChannel channel, String token) {
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
  }
}
