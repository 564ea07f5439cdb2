package io.balsa.raft.transport.netty;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.RawUnixChannelOption;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the packets that TCP has recently repeated on the connections to one peer. Needs Linux and epoll. Thread-safe. */
final class Retransmissions {
  private static final Logger log = LoggerFactory.getLogger(Retransmissions.class);

  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** The minimum number of packets for reporting a retransmission rate. Among fewer, a single loss would look like a bad link. */
  private static final int PACKETS_MIN = 50;

  private record Sample(long nanos, int sent, int repeated) {}

  private final Deque<Sample> samples = new ArrayDeque<>();

  /** Samples a connection every second until it is closed. */
  void watch(Channel channel) {
    if (channel instanceof EpollSocketChannel) {
      var ticks =
          channel.eventLoop().scheduleWithFixedDelay(new Sampler(channel), 1, 1, TimeUnit.SECONDS);
      channel.closeFuture().addListener(closed -> ticks.cancel(false));
    }
  }

  synchronized void add(long nowNanos, int sent, int repeated) {
    expire(nowNanos);
    samples.add(new Sample(nowNanos, sent, repeated));
  }

  synchronized void clear() {
    samples.clear();
  }

  synchronized OptionalDouble share(long nowNanos) {
    expire(nowNanos);
    long sent = samples.stream().mapToLong(Sample::sent).sum();
    double repeated = samples.stream().mapToDouble(Sample::repeated).sum();
    return sent < PACKETS_MIN
        ? OptionalDouble.empty()
        : OptionalDouble.of(Math.max(0, Math.min(1, repeated / sent)));
  }

  private void expire(long nowNanos) {
    samples.removeIf(sample -> nowNanos - sample.nanos() > WINDOW_NANOS);
  }

  /** Reads Linux's {@code struct tcp_info} itself, because Netty's view of it lacks the number of sent packets. */
  private final class Sampler implements Runnable {
    private static final int TOTAL_RETRANS_OFFSET = 100;
    private static final int DATA_SEGS_OUT_OFFSET = 156;

    /** Counts the repetitions that the peer has reported as needless (RFC 2883). Stays 0 before Linux 4.19. */
    private static final int DSACK_DUPS_OFFSET = 216;

    private static final RawUnixChannelOption TCP_INFO =
        new RawUnixChannelOption("TCP_INFO", 6, 11, DSACK_DUPS_OFFSET + Integer.BYTES);

    private final Channel channel;

    // The kernel's counters at the previous sample. Their differences survive an overflow.
    private int sent;
    private int repeated;

    Sampler(Channel channel) {
      this.channel = channel;
    }

    @Override
    public void run() {
      try {
        ByteBuffer info = channel.config().getOption(TCP_INFO).order(ByteOrder.nativeOrder());
        int sentNow = info.getInt(DATA_SEGS_OUT_OFFSET);
        // Subtracts spurious retransmissions, whose original packets were only late, and not lost.
        int repeatedNow = info.getInt(TOTAL_RETRANS_OFFSET) - info.getInt(DSACK_DUPS_OFFSET);
        add(System.nanoTime(), sentNow - sent, repeatedNow - repeated);
        sent = sentNow;
        repeated = repeatedNow;
      } catch (ChannelException e) {
        log.trace("can't read TCP_INFO", e);
      }
    }
  }
}
