package io.balsa.kv.server.port;

import static io.balsa.kv.model.MemoryPlan.CONNECTION_BYTES;

import io.balsa.kv.call.Authenticator;
import io.balsa.kv.http.ClientSession;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.MemoryPool.Account;
import io.balsa.kv.server.port.HostShares.Arrival;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Limits the connections that one or more listening sockets accept. Thread-safe.
 *
 * <p>At the limit, a new connection replaces the oldest one without a user, if authentication is enabled, or else the newest one of
 * an address that has {@linkplain HostShares far more connections} than its own. Otherwise, it becomes a
 * short-lived {@linkplain ClientSession#isSpare spare} connection, because it may be a liveness probe.
 */
@Sharable
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {
  /**
   * The lifetime of a connection that was accepted beyond the limit, in case it is a probe. It exceeds the default request
   * timeout, for which a health check may wait.
   */
  private static final long SPARE_SECONDS = 10;

  private final int socketsMax;
  private final int sparesMax;
  private final Account heap;
  private final ClientMemory memory;
  private final Authenticator auth;

  // The following fields are guarded by `this`. Both sets have the oldest connection first.
  private int open;
  private long arrivals;
  private final Set<Channel> spares = new LinkedHashSet<>();

  /** The connections that may still be anonymous. */
  private final Set<Arrival> candidates = new LinkedHashSet<>();

  private final HostShares shares = new HostShares();

  /**
   * @param socketsMax the file descriptors for connections, without the spare ones
   * @param heap the memory for connections, without the spare ones
   */
  public ConnectionLimit(
      int socketsMax, int sparesMax, Account heap, ClientMemory memory, Authenticator auth) {
    this.socketsMax = socketsMax;
    this.sparesMax = sparesMax;
    this.heap = heap;
    this.memory = memory;
    this.auth = auth;
  }

  /** Returns the maximum number of connections. Fewer may fit while calls and watches borrow from the connections' memory. */
  public int connectionsMax() {
    return (int) Math.min(socketsMax, heap.bytesMax() / CONNECTION_BYTES);
  }

  /** Whether authentication is enabled. */
  public boolean requiresUsers() {
    return auth.state().enabled();
  }

  @Override
  public synchronized void channelRead(ChannelHandlerContext ctx, Object message) {
    Channel connection = (Channel) message;
    arrivals++;
    Arrival arrival =
        new Arrival(connection, ClientId.ofPeer(null, connection.remoteAddress()).host(), arrivals);
    boolean isSpare = !tryAdmit(ctx.channel(), arrival);
    ClientSession.attach(connection, auth, memory, isSpare);
    ctx.fireChannelRead(message); // Assigns the event loop.
    if (isSpare) {
      addSpare(ctx.channel(), connection);
    } else {
      open++;
      candidates.add(arrival);
      shares.add(arrival);
      connection.closeFuture().addListener(closed -> onClosed(arrival));
    }
  }

  private boolean tryAdmit(Channel listener, Arrival arrival) {
    if (open < socketsMax && heap.tryTake(CONNECTION_BYTES)) {
      return true;
    }
    Optional<Arrival> replaced =
        oldestAnonymous(arrival.host()).or(() -> shares.yieldingTo(arrival.host()));
    Arrival loser = replaced.orElse(arrival);
    memory
        .rejections()
        .add(
            Reason.TOO_MANY_CONNECTIONS,
            new ClientId("", loser.host()),
            () -> describeExcess(loser.connection()));
    if (replaced.isEmpty()) {
      return false;
    }
    forget(loser);
    evict(listener, loser.connection());
    heap.takeInAdvance(CONNECTION_BYTES);
    return true;
  }

  private String describeExcess(Channel connection) {
    String resource = open < socketsMax ? "memory (BALSA_HEAP)" : "file descriptors (ulimit -n)";
    return "%s connected to %s, whose %d connections use all their %s"
        .formatted(connection.remoteAddress(), connection.localAddress(), open, resource);
  }

  private synchronized void onClosed(Arrival arrival) {
    open--;
    heap.release(CONNECTION_BYTES);
    forget(arrival);
  }

  private void forget(Arrival arrival) {
    candidates.remove(arrival);
    shares.remove(arrival);
  }

  /**
   * Returns the oldest unauthenticated connection that a new one from this address may replace. Spares the newest connections, so
   * that a probe has as much time here as on a spare connection. If the address has far more connections than others, also spares
   * a few of theirs, because its flood would otherwise close each of them before its login ends.
   */
  private Optional<Arrival> oldestAnonymous(String newcomer) {
    int skipped = 0;
    for (var all = candidates.iterator(); all.hasNext() && requiresUsers(); ) {
      Arrival oldest = all.next();
      if (arrivals - oldest.position() < sparesMax) {
        break;
      }
      if (ClientSession.of(oldest.connection()).hasUser()) {
        all.remove();
      } else if (skipped < sparesMax && shares.dominates(newcomer, oldest.host())) {
        skipped++;
      } else {
        return Optional.of(oldest);
      }
    }
    return Optional.empty();
  }

  /**
   * Admits a connection beyond the limit for a short time. If all spare slots are taken, closes the oldest gRPC client among
   * them, or else the oldest connection. So neither many gRPC clients nor silent ones can keep a probe out.
   */
  private void addSpare(Channel listener, Channel connection) {
    if (spares.size() >= sparesMax) {
      Channel oldest =
          spares.stream()
              .filter(spare -> ClientSession.of(spare).isHeld())
              .findFirst()
              .orElse(spares.iterator().next());
      spares.remove(oldest);
      evict(listener, oldest);
    }
    spares.add(connection);
    Future<?> expiry =
        connection.eventLoop().schedule(() -> abort(connection), SPARE_SECONDS, TimeUnit.SECONDS);
    connection.closeFuture().addListener(closed -> onSpareClosed(connection, expiry));
  }

  private synchronized void onSpareClosed(Channel connection, Future<?> expiry) {
    spares.remove(connection);
    expiry.cancel(false);
  }

  private static void evict(Channel listener, Channel connection) {
    listener.pipeline().get(AcceptBackpressure.class).pauseUntilClosed(connection);
    abort(connection);
  }

  /** Closes a connection without its handlers, which would wait for the end of its calls. */
  public static void abort(Channel connection) {
    connection.eventLoop().execute(() -> connection.unsafe().close(connection.newPromise()));
  }
}
