package io.balsa.kv.daemon.discovery;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.dns.DatagramDnsQuery;
import io.netty.handler.codec.dns.DatagramDnsQueryDecoder;
import io.netty.handler.codec.dns.DatagramDnsResponse;
import io.netty.handler.codec.dns.DatagramDnsResponseEncoder;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsQuestion;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import io.netty.resolver.dns.DnsServerAddressStreamProvider;
import io.netty.resolver.dns.SingletonDnsServerAddressStreamProvider;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A DNS server on loopback that only knows SRV records. Thread-safe. */
final class TestDnsServer implements AutoCloseable {
  private final Map<String, List<String>> targets = new ConcurrentHashMap<>();
  private final EventLoopGroup thread =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Channel socket;

  private volatile boolean isBroken;

  TestDnsServer() {
    socket =
        new Bootstrap()
            .group(thread)
            .channel(NioDatagramChannel.class)
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel
                        .pipeline()
                        .addLast(new DatagramDnsQueryDecoder())
                        .addLast(new DatagramDnsResponseEncoder())
                        .addLast(new Responder());
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .syncUninterruptibly()
            .channel();
  }

  /** Adds SRV records with targets such as {@code host:2380}. */
  void add(String name, String... hostsAndPorts) {
    targets.put(name, List.of(hostsAndPorts));
  }

  /** From now on, every response is SERVFAIL. */
  void breakDown() {
    isBroken = true;
  }

  DnsServerAddressStreamProvider provider() {
    return new SingletonDnsServerAddressStreamProvider((InetSocketAddress) socket.localAddress());
  }

  private final class Responder extends SimpleChannelInboundHandler<DatagramDnsQuery> {
    @Override
    protected void channelRead0(ChannelHandlerContext ctx, DatagramDnsQuery query) {
      DnsQuestion question = query.recordAt(DnsSection.QUESTION);
      List<String> found = targets.getOrDefault(question.name(), List.of());
      DnsResponseCode code =
          isBroken
              ? DnsResponseCode.SERVFAIL
              : found.isEmpty() ? DnsResponseCode.NXDOMAIN : DnsResponseCode.NOERROR;
      DatagramDnsResponse response =
          new DatagramDnsResponse(query.recipient(), query.sender(), query.id());
      response.setCode(code).addRecord(DnsSection.QUESTION, question);
      for (String target : found) {
        response.addRecord(
            DnsSection.ANSWER,
            new DefaultDnsRawRecord(question.name(), DnsRecordType.SRV, 60, record(target)));
      }
      var _ = ctx.writeAndFlush(response);
    }

    private static ByteBuf record(String target) {
      String[] hostAndPort = target.split(":");
      ByteBuf record = Unpooled.buffer().writeShort(0).writeShort(0);
      record.writeShort(Integer.parseInt(hostAndPort[1]));
      for (String label : hostAndPort[0].split("\\.")) {
        record.writeByte(label.length()).writeCharSequence(label, StandardCharsets.US_ASCII);
      }
      return record.writeByte(0);
    }
  }

  @Override
  public void close() {
    socket.close().syncUninterruptibly();
    var _ = thread.shutdownGracefully();
  }
}
