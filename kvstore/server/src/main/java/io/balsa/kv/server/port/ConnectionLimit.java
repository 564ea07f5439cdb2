package io.balsa.kv.server.port;

import io.balsa.kv.call.Authenticator;
import io.balsa.kv.http.ClientSession;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the connections that one or more listening sockets accept, and closes those that exceed the limit. While
 * authentication is enabled, a new connection replaces the oldest one without a user. Thread-safe.
 */
@Sharable
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {

  private final int connectionsMax;
  private final ClientMemory memory;
  private final Authenticator auth;
  private final AtomicInteger open = new AtomicInteger();

  /** The connections that may still be anonymous, oldest first. Guarded by this. */
  private final Set<Channel> candidates = new LinkedHashSet<>();

  public ConnectionLimit(int connectionsMax, ClientMemory memory, Authenticator auth) {
    this.connectionsMax = connectionsMax;
    this.memory = memory;
    this.auth = auth;
  }

  public int connectionsMax() {
    return connectionsMax;
  }

  /** Whether authentication is enabled. */
  public boolean requiresUsers() {
    return auth.state().enabled();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    Channel connection = (Channel) message;
    if (open.incrementAndGet() > connectionsMax) {
      memory.rejections().add(Reason.TOO_MANY_CONNECTIONS);
      if (!closeOldestAnonymous(ctx.channel())) {
        open.decrementAndGet();
        connection.unsafe().closeForcibly();
        return;
      }
    }
    ClientSession.attach(connection, auth, memory.headers());
    connection.closeFuture().addListener(closed -> onClosed(connection));
    ctx.fireChannelRead(message); // Assigns the event loop.
    addCandidate(connection);
  }

  private synchronized void addCandidate(Channel connection) {
    if (connection.isOpen()) {
      candidates.add(connection);
    }
  }

  private synchronized void onClosed(Channel connection) {
    open.decrementAndGet();
    candidates.remove(connection);
  }

  /** The listener accepts no further connections until the closed one has released its file descriptor. */
  private synchronized boolean closeOldestAnonymous(Channel listener) {
    for (Iterator<Channel> all = candidates.iterator(); all.hasNext() && requiresUsers(); ) {
      Channel oldest = all.next();
      all.remove();
      if (!ClientSession.of(oldest).hasUser()) {
        listener.config().setAutoRead(false);
        oldest
            .closeFuture()
            .addListener(
                closed -> listener.eventLoop().execute(() -> listener.config().setAutoRead(true)));
        abort(oldest);
        return true;
      }
    }
    return false;
  }

  /** Closes a connection without its handlers, which would wait for the end of its calls. */
  public static void abort(Channel connection) {
    connection.eventLoop().execute(() -> connection.unsafe().close(connection.newPromise()));
  }
}
