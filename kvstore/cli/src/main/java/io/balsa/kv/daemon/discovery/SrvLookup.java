package io.balsa.kv.daemon.discovery;

import io.balsa.kv.model.StartupException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AddressedEnvelope;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DefaultDnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponse;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import io.netty.resolver.dns.DnsNameResolver;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import io.netty.resolver.dns.DnsServerAddressStreamProvider;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Queries SRV records (RFC 2782). Each query blocks the calling thread. */
public final class SrvLookup implements AutoCloseable {
  /** The maximum number of attempts per name. Each attempt asks the next DNS server. */
  private static final int ATTEMPTS = 3;

  private static final long TIMEOUT_MILLIS = 3_000;

  /** The size of an SRV record's priority and weight, which are skipped because they don't matter for members of a cluster. */
  private static final int IGNORED_BYTES = 2 * Short.BYTES;

  private final EventLoopGroup thread =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final DnsNameResolver resolver;

  /** The host and port of a record. */
  public record Target(String host, int port) {
    public URI url(String scheme) {
      return URI.create(scheme + "://" + host + ":" + port);
    }
  }

  public SrvLookup(DnsServerAddressStreamProvider servers) {
    resolver =
        new DnsNameResolverBuilder(thread.next())
            .datagramChannelType(NioDatagramChannel.class)
            .socketChannelType(NioSocketChannel.class) // for long responses
            .nameServerProvider(servers)
            .queryTimeoutMillis(TIMEOUT_MILLIS)
            .build();
  }

  /**
   * Returns the targets of the records with this name; empty if there are none.
   *
   * @throws StartupException if no DNS server responds
   */
  public List<Target> query(String name) {
    String failure = "";
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      var query = resolver.query(new DefaultDnsQuestion(name, DnsRecordType.SRV));
      if (!query.awaitUninterruptibly().isSuccess()) {
        failure = String.valueOf(query.cause().getMessage());
        continue;
      }
      AddressedEnvelope<DnsResponse, InetSocketAddress> response = query.getNow();
      try {
        DnsResponseCode code = response.content().code();
        if (code.equals(DnsResponseCode.NOERROR) || code.equals(DnsResponseCode.NXDOMAIN)) {
          return targets(response.content());
        }
        failure = response.sender() + " responded with " + code;
      } finally {
        response.release();
      }
    }
    throw new StartupException("--discovery-srv: can't query " + name + ": " + failure);
  }

  private static List<Target> targets(DnsResponse response) {
    List<Target> targets = new ArrayList<>();
    for (int i = 0; i < response.count(DnsSection.ANSWER); i++) {
      if (response.recordAt(DnsSection.ANSWER, i) instanceof DnsRawRecord record
          && record.type().equals(DnsRecordType.SRV)) {
        ByteBuf fields = record.content().skipBytes(IGNORED_BYTES);
        int port = fields.readUnsignedShort();
        String host = DefaultDnsRecordDecoder.decodeName(fields);
        targets.add(
            new Target(host.endsWith(".") ? host.substring(0, host.length() - 1) : host, port));
      }
    }
    return targets;
  }

  @Override
  public void close() {
    resolver.close();
    var _ = thread.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
