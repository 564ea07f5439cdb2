package io.balsa.examples.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/** Finds free ports. Another process may bind a port before the caller does, so callers must be ready to retry. */
public final class FreePorts {

  // Below the ephemeral range, so that an outgoing connection can't occupy the port of a member
  // that is down. Test processes that run at the same time have separate ranges. Between the ranges
  // is a gap, because some callers also use the ports after the one they took.
  private static final int FROM = 12_000 + 9_000 * (Integer.getInteger("balsa.test.fork", 1) - 1);
  private static final int TO = FROM + 8_900;
  private static final int ATTEMPTS_MAX = 1_000;

  private FreePorts() {}

  /** Returns {@code count} distinct ports. */
  public static List<Integer> take(int count) {
    Set<Integer> tried = new HashSet<>();
    List<Integer> free = new ArrayList<>();
    for (int attempts = 0; free.size() < count; attempts++) {
      if (attempts == ATTEMPTS_MAX) {
        throw new ExampleException("no free ports between " + FROM + " and " + TO);
      }
      int port = ThreadLocalRandom.current().nextInt(FROM, TO);
      if (tried.add(port) && isFree(port)) {
        free.add(port);
      }
    }
    return free;
  }

  /** @throws ExampleException with the advice if one of the ports is in use */
  public static void require(List<Integer> ports, String advice) {
    List<String> inUse = ports.stream().filter(port -> !isFree(port)).map(String::valueOf).toList();
    if (!inUse.isEmpty()) {
      throw new ExampleException("ports in use: " + String.join(", ", inUse) + "; " + advice);
    }
  }

  /** Returns whether the port is free on the loopback interface. */
  public static boolean isFree(int port) {
    InetAddress loopback = new InetSocketAddress(MemberSpec.HOST, port).getAddress();
    try (ServerSocket socket = new ServerSocket(port, 1, loopback)) {
      return socket.isBound();
    } catch (java.net.BindException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
