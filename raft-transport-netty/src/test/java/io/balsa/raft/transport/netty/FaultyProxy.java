package io.balsa.raft.transport.netty;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A TCP proxy that can be slow, or lose all data of its current connections. It never closes one. Thread-safe. */
final class FaultyProxy implements AutoCloseable {
  enum Direction {
    TO_TARGET,
    FROM_TARGET
  }

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Pipe> pipes = new CopyOnWriteArrayList<>();
  private final AtomicLong forwardedBytes = new AtomicLong();
  private volatile long nanosPerByte;

  FaultyProxy(InetSocketAddress target) throws IOException {
    start(() -> {
      while (true) {
        Socket client = listener.accept();
        Socket server = new Socket(target.getAddress(), target.getPort());
        List<Pipe> both =
            List.of(
                new Pipe(Direction.TO_TARGET, client, server),
                new Pipe(Direction.FROM_TARGET, server, client));
        pipes.addAll(both);
        both.forEach(pipe -> start(pipe::copy));
      }
    });
  }

  InetSocketAddress address() {
    return (InetSocketAddress) listener.getLocalSocketAddress();
  }

  long forwardedBytes() {
    return forwardedBytes.get();
  }

  /** Limits each connection in each direction. */
  void limitTo(int bytesPerSecond) {
    nanosPerByte = TimeUnit.SECONDS.toNanos(1) / bytesPerSecond;
  }

  /** Discards all further data of the existing connections. New connections work. */
  void stall(Direction direction) {
    pipes.stream().filter(pipe -> pipe.direction == direction).forEach(pipe -> pipe.stalled = true);
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Pipe pipe : pipes) {
      pipe.from.close();
    }
  }

  private final class Pipe {
    final Direction direction;
    final Socket from;
    final Socket to;
    volatile boolean stalled;

    Pipe(Direction direction, Socket from, Socket to) {
      this.direction = direction;
      this.from = from;
      this.to = to;
    }

    void copy() throws IOException {
      byte[] buffer = new byte[4096];
      for (int size; (size = from.getInputStream().read(buffer)) > 0; ) {
        if (!stalled) {
          forwardedBytes.addAndGet(size);
          to.getOutputStream().write(buffer, 0, size);
          LockSupport.parkNanos(size * nanosPerByte);
        }
      }
    }
  }

  private interface Task {
    void run() throws IOException;
  }

  private static void start(Task task) {
    Thread thread =
        new Thread(
            () -> {
              try {
                task.run();
              } catch (IOException closed) {
                // The proxy or one of the hosts has closed the socket.
              }
            },
            "faulty-proxy");
    thread.setDaemon(true);
    thread.start();
  }
}
