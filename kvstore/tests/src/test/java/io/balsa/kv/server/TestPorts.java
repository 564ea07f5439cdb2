package io.balsa.kv.server;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * Free loopback ports for servers under test. They lie below the range that the operating system assigns to connections, and
 * each test process has its own range. A port therefore stays free while its server is stopped.
 */
public final class TestPorts {
  private static final int RANGE_SIZE = 4_000;
  private static final int RANGE_START =
      15_000 + RANGE_SIZE * (Integer.getInteger("balsa.test.fork", 1) - 1);

  private static int offset = ThreadLocalRandom.current().nextInt(RANGE_SIZE);

  private TestPorts() {}

  public static List<Integer> next(int count) {
    return Stream.generate(TestPorts::next).limit(count).toList();
  }

  public static synchronized int next() {
    while (true) {
      offset = (offset + 1) % RANGE_SIZE;
      int port = RANGE_START + offset;
      try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return socket.getLocalPort();
      } catch (IOException e) {
        continue; // The port is in use.
      }
    }
  }
}
