package io.balsa.raft.transport.netty;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.retry.Backoff;
import io.balsa.raft.transport.netty.LinkStatus.Failure;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.proto.WireResponse;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The outbound connection to a peer for one purpose. A lost connection is reopened: for the messages of a member
 * immediately or after a delay, otherwise when there is something to send. {@link #open}, {@link #reopenWhenLost},
 * {@link #send}, {@link #request}, {@link #onMoved}, {@link #retryNow} and {@link #close} are thread-safe;
 * everything else runs on the event loop. No method throws or blocks.
 */
final class PeerConnection {
  /*
   *            open, send            accepted
   *     IDLE ──────────► CONNECTING ─────────► READY
   *      ▲                ▲      │               │ lost
   *      │ (on demand)    │      │ failed        │
   *      └─────── BACKING_OFF ◄──┴───────────────┘
   *
   * In CONNECTING, messages are queued, so that a starting cluster doesn't lose its first votes. In
   * BACKING_OFF, messages are dropped, because they would be stale by the time of the next attempt.
   * A lost connection that was open for at least a second skips BACKING_OFF, and changes to
   * CONNECTING, or to IDLE if it is opened only on demand.
   */
  private enum State {
    IDLE,
    CONNECTING,
    READY,
    BACKING_OFF,
    CLOSED
  }

  private static final Logger log = LoggerFactory.getLogger(PeerConnection.class);

  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1));

  /** The byte limit of the send queue while the connection isn't open. */
  private static final long WAITING_BYTES_MAX = 8L << 20;

  /** If a connection was open for less than this time, it is reopened only after a delay, because it may fail again. */
  private static final long PROVEN_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final NodeId peer;
  private final ConnectionPurpose purpose;
  private final ConnectionSettings settings;
  private final PeerCounters counters;
  private final AddressRotation addresses;
  private final EventLoop loop;
  private final SendQueue queue;
  private final OutboundRequests requests;
  private final AtomicBoolean drainScheduled = new AtomicBoolean();

  // Used by the event loop only.
  private long attemptSinceNanos;

  /** The address of the latest attempt. */
  private Address address;

  /** The failed attempts to connect since the backoff was last reset. */
  private int retries;

  private volatile State state = State.IDLE; // read by any thread

  /** Whether a lost connection is reopened even if there is no message to send. */
  private boolean reopensWhenLost;

  /** Why requests fail in the states BACKING_OFF and CLOSED. */
  private String downBecause = "";

  private @Nullable Channel channel;
  private UnaryOperator<ByteBuf> compression = UnaryOperator.identity();
  private @Nullable ScheduledFuture<?> retry;

  /** The time since the connection was last opened or lost, with its latest failure. */
  private record Period(boolean isOpen, long sinceNanos, Failure failure, String error) {}

  private volatile Period period = new Period(false, System.nanoTime(), Failure.NONE, "");

  /**
   * Whether the loss of the message connection is still unreported. If TCP refuses a retry, the peer's process has ended. Other
   * failures prove nothing, so the next retry decides.
   */
  private boolean lossUnconfirmed;

  /** Whether the peer is a member of one of this host's groups, as far as known. */
  private boolean isMember;

  private final PeerConnectionLog events;

  /** The IP address of the latest connection attempt. */
  private volatile @Nullable InetAddress host; // read by any thread

  PeerConnection(
      Peer.Target target, ConnectionPurpose purpose, ConnectionSettings settings, EventLoop loop) {
    this.peer = target.id();
    this.addresses = target.addresses();
    this.address = addresses.current();
    this.counters = target.counters();
    this.purpose = purpose;
    this.settings = settings;
    this.events = new PeerConnectionLog(settings.config(), peer, purpose);
    this.loop = loop;
    this.requests = new OutboundRequests(loop);
    this.reopensWhenLost = purpose == ConnectionPurpose.MESSAGES;
    NettyTransportConfig config = settings.config();
    queue =
        new SendQueue(
            config.frameBytesMax(),
            counters,
            message -> settings.deliveries().discarded(peer, message));
    queue.limitTo(waitingBytesMax());
  }

  NodeId peer() {
    return peer;
  }

  ConnectionPurpose purpose() {
    return purpose;
  }

  boolean isReady() {
    return state == State.READY;
  }

  boolean isAt(InetAddress address) {
    return address.equals(host);
  }

  /** Returns the state of this connection. {@code inbound} tells whether the peer is connected to this host. Thread-safe. */
  LinkStatus status(boolean inbound) {
    Period current = period;
    long now = System.nanoTime();
    return new LinkStatus(
        current.isOpen(),
        Duration.ofNanos(now - current.sinceNanos()),
        current.failure(),
        current.error(),
        inbound,
        current.isOpen() ? counters.retransmissions().share(now) : OptionalDouble.empty());
  }

  void open() {
    if (state != State.IDLE) {
      return;
    }
    runOnLoop(() -> {
      if (state == State.IDLE) {
        connect();
      }
    });
  }

  void reopenWhenLost(boolean reopens) {
    runOnLoop(() -> {
      boolean mustOpen = reopens && !reopensWhenLost;
      reopensWhenLost = reopens;
      isMember = reopens;
      if (mustOpen && state == State.IDLE) {
        connect();
      }
    });
  }

  /** Reconnects immediately instead of after the delay. Called when the peer has connected to this host. */
  void retryNow() {
    runOnLoop(() -> {
      if (state == State.BACKING_OFF) {
        onBackoffElapsed();
      }
    });
  }

  /** Starts an attempt at the peer's new endpoint, unless a connection is open. */
  void onMoved() {
    runOnLoop(() -> {
      retries = 0;
      if (state == State.BACKING_OFF) {
        onBackoffElapsed();
      } else if (state == State.CONNECTING && channel != null) {
        ConnectionPipeline.close(channel);
      }
    });
  }

  /** Ends the current connection or attempt as if it were lost. Thread-safe. */
  void disconnect() {
    runOnLoop(() -> Optional.ofNullable(channel).ifPresent(ConnectionPipeline::close));
  }

  void send(List<GroupMessage> messages) {
    queue.offer(messages);
    if (drainScheduled.compareAndSet(false, true)) {
      runOnLoop(this::drain);
    }
  }

  CompletableFuture<Bytes> request(Bytes request, Duration timeout) {
    return requests.add(request, timeout, this::drain);
  }

  void onResponse(WireResponse response) {
    requests.onResponse(response);
  }

  void close() {
    runOnLoop(() -> {
      state = State.CLOSED;
      period = new Period(false, System.nanoTime(), Failure.NONE, "closed");
      dropAll("the peer was removed, or the transport was closed");
      cancelRetry();
      if (channel != null) {
        ConnectionPipeline.close(channel);
      }
    });
  }

  private void runOnLoop(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException e) {
      log.trace("{}: the transport is closed", peer);
    }
  }

  private void drain() {
    drainScheduled.set(false);
    switch (state) {
      case IDLE -> connect();
      case CONNECTING -> log.trace("{}: queueing messages until the connection is open", peer);
      case READY -> write();
      case BACKING_OFF, CLOSED -> dropAll(downBecause);
    }
  }

  private void dropAll(String because) {
    downBecause = because;
    queue.dropAll();
    requests.failAll(because);
  }

  private void write() {
    Channel ready = channel;
    if (ready == null) {
      return;
    }
    requests.writeTo(ready);
    boolean written = false;
    while (ready.isWritable()) {
      Optional<SendQueue.Batch> batch = queue.nextBatch();
      if (batch.isEmpty()) {
        break;
      }
      write(ready, batch.get());
      written = true;
    }
    if (written) {
      ready.flush();
    }
  }

  private void write(Channel ready, SendQueue.Batch batch) {
    ByteBuf frame;
    try {
      frame = FrameLayout.frame(ready.alloc(), FrameType.MESSAGES, batch.body());
    } catch (OutOfMemoryError e) {
      queue.release(batch); // Otherwise, the queue would stay full for good.
      counters.dropped(batch.messages());
      ready.pipeline().fireExceptionCaught(e);
      return;
    }
    int bytes = frame.readableBytes();
    ready
        .write(compression.apply(frame))
        .addListener(written -> {
          queue.release(batch);
          if (written.isSuccess()) {
            counters.sent(bytes);
          } else {
            counters.dropped(batch.messages());
          }
        });
  }

  private void connect() {
    attemptSinceNanos = System.nanoTime();
    state = State.CONNECTING;
    address = addresses.current();
    settings
        .addresses()
        .lookUp(address.socket(), loop)
        .addListener((Future<SocketAddress> found) -> {
          if (state != State.CONNECTING) {
            return;
          }
          if (found.isSuccess()) {
            settings
                .security()
                .ruleForPeer(address)
                .refusal(address, found.getNow())
                .ifPresentOrElse(this::onAttemptFailed, () -> connectTo(found.getNow()));
          } else {
            onAttemptFailed(found.cause());
          }
        });
  }

  private void connectTo(SocketAddress target) {
    host = target instanceof InetSocketAddress tcp ? tcp.getAddress() : null;
    int timeoutMillis = (int) settings.config().connectTimeout().toMillis();
    ChannelFuture attempt =
        settings
            .sockets()
            .connecting(loop, target)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timeoutMillis)
            .handler(
                ConnectionPipeline.endingWith(
                    settings.security().outbound(address),
                    frames -> {
                      frames.limitBodiesTo(Handshake.ANSWER_BYTES_MAX);
                      return new OutboundConnection(this, settings, frames);
                    }))
            .connect();
    channel = attempt.channel();
    attempt.addListener(connected -> {
      if (!connected.isSuccess()) {
        onAttemptFailed(connected.cause());
      }
    });
  }

  private void onAttemptFailed(Throwable cause) {
    if (state != State.CONNECTING) {
      return;
    }
    ConnectionFailure failure = ConnectionFailure.ofConnect(cause);
    boolean hasStopped = lossUnconfirmed && ConnectionFailure.isConnectionRefused(cause);
    if (hasStopped) {
      lossUnconfirmed = false;
      events.stopped(address, failure);
    } else {
      events.failed(address, failure, isMember);
    }
    backOff(failure);
    if (hasStopped) {
      settings.deliveries().peerUnreachable(peer);
    }
  }

  void onAccepted(Channel accepted, boolean acceptsZstd) {
    if (state != State.CONNECTING) {
      ConnectionPipeline.close(accepted);
      return;
    }
    if (purpose == ConnectionPurpose.MESSAGES) {
      counters.retransmissions().clear(); // An outage that has ended isn't packet loss.
    }
    counters.retransmissions().watch(accepted);
    period = new Period(true, System.nanoTime(), Failure.NONE, "");
    state = State.READY;
    lossUnconfirmed = false;
    counters.opened();
    compression = OutboundCompression.of(accepted, settings, acceptsZstd);
    queue.limitTo(settings.config().outboundBytesMax());
    events.connected(address);
    write();
  }

  void onRefused(Channel refused, HandshakeRefusal refusal) {
    if (state != State.CONNECTING || refused != channel) {
      return;
    }
    ConnectionFailure failure = ConnectionFailure.ofRefusal(refusal);
    events.failed(address, failure, isMember);
    backOff(failure);
    if (refusal.reason() == HandshakeRefusal.Reason.REMOVED) {
      settings.unknownPeers().onRemoved(peer);
    }
  }

  void onWritabilityChanged() {
    if (state == State.READY) {
      write();
    }
  }

  void onClosed(Channel closed, Failure kind, String because) {
    if (closed != channel) {
      return;
    }
    channel = null;
    if (state == State.CONNECTING) {
      // The connection was closed during the handshake, perhaps because the peer's process is
      // terminating. The next attempt shows whether the process still listens.
      ConnectionFailure failure = ConnectionFailure.ofHandshake(kind, because);
      events.failed(address, failure, isMember);
      backOff(failure);
    } else if (state == State.READY) {
      events.lost(because);
      onLost("connection lost: " + because);
    }
  }

  private void onLost(String because) {
    queue.limitTo(waitingBytesMax());
    lossUnconfirmed = reopensWhenLost;
    boolean proven = System.nanoTime() - period.sinceNanos() >= PROVEN_NANOS;
    period = new Period(false, System.nanoTime(), Failure.NONE, because);
    if (!proven) {
      backOff(because);
      return;
    }
    retries = 0;
    if (reopensWhenLost) {
      connect();
    } else {
      state = State.IDLE;
      events.ended();
      dropAll(because);
    }
  }

  private void backOff(ConnectionFailure failure) {
    period = new Period(false, period.sinceNanos(), failure.kind(), failure.text());
    backOff(failure.text());
  }

  private void backOff(String because) {
    if (state == State.CONNECTING) {
      addresses.onFailure(address);
    }
    state = State.BACKING_OFF;
    channel = null;
    dropAll(because);
    cancelRetry();
    retry =
        loop.schedule(
            this::onBackoffElapsed,
            retryDelayNanos(retries++, System.nanoTime() - attemptSinceNanos),
            TimeUnit.NANOSECONDS);
  }

  /**
   * Returns the rest of the pause, which counts from the start of the failed attempt. A pause after an attempt that has
   * timed out would only prolong the outage once a partition heals. The jitter keeps members from all reconnecting to a restarted
   * member at once.
   */
  static long retryDelayNanos(int retries, long attemptNanos) {
    Duration pause = BACKOFF.jitteredPause(retries, ThreadLocalRandom.current().nextLong());
    return Math.max(0, pause.toNanos() - attemptNanos);
  }

  private void onBackoffElapsed() {
    if (state != State.BACKING_OFF) {
      return;
    }
    cancelRetry();
    if (reopensWhenLost) {
      connect();
    } else {
      state = State.IDLE;
    }
  }

  private void cancelRetry() {
    if (retry != null) {
      retry.cancel(false);
      retry = null;
    }
  }

  private long waitingBytesMax() {
    return Math.min(WAITING_BYTES_MAX, settings.config().outboundBytesMax());
  }
}
