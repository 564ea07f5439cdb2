package io.balsa.kv.testkit.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/** Finds free ports. Another process may bind a port before the caller does, so callers must be ready to retry. */
public final class FreePorts {

  /** The address on which all servers listen. */
  public static final String HOST = "127.0.0.1";

  // The number of ports in one process's range. The ports lie below the ephemeral range, so that an
  // outgoing connection can't occupy the port of a member that is down. Test processes that run at
  // the same time have separate ranges: unit tests are numbered from 1 upwards, and integration
  // tests from -1 downwards.
  private static final int SIZE = 1_450;
  private static final int RANGES = 14;
  private static final int LOWEST_PORT = 12_000;
  private static final int FROM =
      LOWEST_PORT + SIZE * Math.floorMod(Integer.getInteger("balsa.test.fork", 0), RANGES);

  private static int next = ThreadLocalRandom.current().nextInt(SIZE);

  private FreePorts() {}

  /** Returns a port that no recent call has returned. */
  public static int take() {
    return take(1).get(0);
  }

  /** Returns {@code count} consecutive ports that no recent call has returned. */
  public static synchronized List<Integer> take(int count) {
    for (int tried = 0; tried < SIZE; tried += count) {
      int first = next + count > SIZE ? 0 : next;
      next = first + count;
      List<Integer> ports = IntStream.range(FROM + first, FROM + next).boxed().toList();
      if (ports.stream().allMatch(FreePorts::isFree)) {
        return ports;
      }
    }
    throw new HarnessException("no free ports between " + FROM + " and " + (FROM + SIZE));
  }

  /** @throws HarnessException with the advice if one of the ports is in use */
  public static void require(List<Integer> ports, String advice) {
    List<String> inUse = ports.stream().filter(port -> !isFree(port)).map(String::valueOf).toList();
    if (!inUse.isEmpty()) {
      throw new HarnessException("ports in use: " + String.join(", ", inUse) + "; " + advice);
    }
  }

  /**
   * Returns whether a server could listen on this port of the loopback interface. The probe itself doesn't listen: a process that
   * another thread is launching inherits the socket for a moment, and would keep the port in use.
   */
  public static boolean isFree(int port) {
    try (Socket socket = new Socket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(HOST, port));
      return true;
    } catch (BindException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
