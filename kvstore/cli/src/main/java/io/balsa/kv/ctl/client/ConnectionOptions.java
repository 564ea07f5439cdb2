package io.balsa.kv.ctl.client;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.daemon.discovery.SrvLookup;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.resolver.dns.DnsServerAddressStreamProviders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.Logger;
import picocli.CommandLine.Option;

/** The less common options for connections. {@code balsactl options} lists them; the help of each command doesn't. */
final class ConnectionOptions {
  @Option(
      names = "--dial-timeout",
      paramLabel = "DURATION",
      hidden = true,
      description = "Time limit for connecting to a member (2s).")
  private Duration dialTimeout = Duration.ofSeconds(2);

  @Option(
      names = "--keepalive-time",
      paramLabel = "DURATION",
      hidden = true,
      description = "Time without data after which the connection is checked (10s, the minimum).")
  private Duration keepAliveTime = Duration.ofSeconds(10);

  @Option(
      names = "--keepalive-timeout",
      paramLabel = "DURATION",
      hidden = true,
      description = "Time without an answer to this check after which the connection ends (6s).")
  private Duration keepAliveTimeout = Duration.ofSeconds(6);

  @Option(
      names = "--max-request-bytes",
      paramLabel = "BYTES",
      hidden = true,
      description = "Maximum size of a request (default: the limit of the member).")
  private int requestBytesMax;

  @Option(
      names = "--max-recv-bytes",
      paramLabel = "BYTES",
      hidden = true,
      description = "Maximum size of a response (default: 2 GiB).")
  private int responseBytesMax;

  @Option(
      names = "--insecure-transport",
      fallbackValue = "true",
      hidden = true,
      description =
          "Connect without TLS to endpoints without a scheme, unless a certificate is set (true).")
  private boolean isPlaintext = true;

  @Option(
      names = {"-d", "--discovery-srv"},
      paramLabel = "DOMAIN",
      hidden = true,
      description = "Domain whose SRV records list the endpoints.")
  private String domain = "";

  @Option(
      names = "--discovery-srv-name",
      paramLabel = "NAME",
      hidden = true,
      description = "Suffix of the service name in these records.")
  private String serviceName = "";

  @Option(
      names = "--insecure-discovery",
      fallbackValue = "true",
      hidden = true,
      description = "Accept endpoints without TLS from SRV records (true).")
  private boolean acceptsPlaintextRecords = true;

  @Option(
      names = "--debug",
      fallbackValue = "true",
      hidden = true,
      description = "Log the details of connections and calls.")
  private boolean isDebug;

  boolean requiresTls() {
    return !isPlaintext;
  }

  /** Returns the endpoints in the SRV records; empty if no domain is set. */
  Optional<List<String>> discover() {
    if (domain.isEmpty()) {
      return Optional.empty();
    }
    String suffix = (serviceName.isEmpty() ? "" : "-" + serviceName) + "._tcp." + domain;
    List<String> urls = new ArrayList<>();
    try (SrvLookup lookup = new SrvLookup(DnsServerAddressStreamProviders.platformDefault())) {
      lookup
          .query("_etcd-client-ssl" + suffix)
          .forEach(target -> urls.add(target.url("https").toString()));
      if (acceptsPlaintextRecords) {
        lookup
            .query("_etcd-client" + suffix)
            .forEach(target -> urls.add(target.url("http").toString()));
      }
    }
    if (urls.isEmpty()) {
      throw new CtlException("--discovery-srv: there is no SRV record _etcd-client" + suffix);
    }
    return Optional.of(urls);
  }

  void configure(NettyChannelBuilder channel) {
    if (isDebug) {
      enableLog();
    }
    var _ =
        channel
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) dialTimeout.toMillis())
            .keepAliveTime(keepAliveTime.toNanos(), TimeUnit.NANOSECONDS)
            .keepAliveTimeout(keepAliveTimeout.toNanos(), TimeUnit.NANOSECONDS)
            .maxInboundMessageSize(responseBytesMax > 0 ? responseBytesMax : Integer.MAX_VALUE);
    if (requestBytesMax > 0) {
      var _ = channel.intercept(new RequestLimit(requestBytesMax));
    }
  }

  private static void enableLog() {
    for (String name : List.of("", "io.grpc", "io.netty")) {
      Logger.getLogger(name).setLevel(Level.FINE);
    }
    for (Handler handler : Logger.getLogger("").getHandlers()) {
      handler.setLevel(Level.FINE);
    }
  }

  private record RequestLimit(int bytes) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return next.newCall(method, options.withMaxOutboundMessageSize(bytes));
    }
  }
}
