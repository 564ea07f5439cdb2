package io.balsa.raft.transport.netty;

import io.netty.util.NetUtil;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Resolves host names before each connection attempt, because a restarted container may have a new address. Lookups can
 * block for seconds and run on separate threads. Numeric addresses need no lookup. Thread-safe.
 */
final class AddressLookup implements AutoCloseable {
  /** With several threads, the lookup of a missing host doesn't delay the lookups of the other hosts. */
  private static final int THREADS_MAX = 8;

  private static final int WAITING_MAX = 1024;
  private static final long IDLE_SECONDS = 10;

  private final HostResolver resolver;
  private final ExecutorService threads;

  AddressLookup(String threadName, HostResolver resolver) {
    this.resolver = resolver;
    this.threads = threads(threadName);
  }

  /** Creates threads for DNS lookups. They end when they are idle, and reject tasks if too many are waiting. */
  static ExecutorService threads(String threadName) {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            THREADS_MAX,
            THREADS_MAX,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(WAITING_MAX),
            task -> {
              Thread made = new Thread(task, threadName);
              made.setDaemon(true);
              return made;
            });
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  /** Resolves the address. The future completes on {@code loop}, or never if the loop ends first. */
  Future<SocketAddress> lookUp(SocketAddress socket, EventExecutor loop) {
    return lookUp(socket, loop, resolver);
  }

  private Future<SocketAddress> lookUp(
      SocketAddress socket, EventExecutor loop, HostResolver names) {
    if (!(socket instanceof InetSocketAddress address)) {
      return loop.newSucceededFuture(socket);
    }
    Optional<SocketAddress> numeric = numeric(address);
    if (numeric.isPresent()) {
      return loop.newSucceededFuture(numeric.get());
    }
    Promise<SocketAddress> found = loop.newPromise();
    try {
      threads.execute(() -> resolve(address, names, found, loop));
    } catch (RejectedExecutionException e) {
      found.tryFailure(new UnknownHostException("too many DNS lookups or the transport is closed"));
    }
    return found;
  }

  /** Returns the resolved form of a TCP address that is written as a number. */
  static Optional<SocketAddress> numeric(SocketAddress socket) {
    return socket instanceof InetSocketAddress address
        ? Optional.ofNullable(NetUtil.createInetAddressFromIpAddressString(address.getHostString()))
            .map(number -> new InetSocketAddress(number, address.getPort()))
        : Optional.empty();
  }

  /** Resolves an address to listen on. Also fails for the name of another machine. */
  Future<SocketAddress> lookUpOwn(SocketAddress socket, EventExecutor loop) {
    return socket instanceof InetSocketAddress address && address.isUnresolved()
        ? lookUp(socket, loop, this::resolveOwn)
        : loop.newSucceededFuture(socket);
  }

  private InetAddress resolveOwn(String name) throws UnknownHostException {
    InetAddress host = resolver.resolve(name);
    try (Socket probe = new Socket()) {
      probe.bind(new InetSocketAddress(host, 0));
      return host;
    } catch (IOException e) {
      throw new UnknownHostException(host + ": " + e.getMessage());
    }
  }

  private static void resolve(
      InetSocketAddress address,
      HostResolver names,
      Promise<SocketAddress> found,
      EventExecutor loop) {
    Runnable completion;
    try {
      InetAddress host = names.resolve(address.getHostString());
      completion = () -> found.trySuccess(new InetSocketAddress(host, address.getPort()));
    } catch (UnknownHostException | RuntimeException e) {
      completion = () -> found.tryFailure(e);
    }
    try {
      loop.execute(completion);
    } catch (RejectedExecutionException e) {
      // The loop has ended, so no listener can run. Netty would log a completion as an error.
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
