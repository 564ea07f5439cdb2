package io.balsa.kv.testkit.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.testkit.process.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Behaviour of links under each condition. */
@Timeout(60)
final class LinksTest {
  private static final int SHORT_MILLIS = 100;

  private final Links links = new Links();
  private ServerSocket server = listen();
  private int port;

  private static ServerSocket listen() {
    try {
      return new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @BeforeEach
  void open() throws IOException {
    try (ServerSocket free = listen()) {
      port = free.getLocalPort();
    }
    links.open("a", "b", here(port), here(server.getLocalPort()));
  }

  @AfterEach
  void close() throws IOException {
    links.close();
    server.close();
  }

  private static InetSocketAddress here(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  private Socket dial() throws IOException {
    Socket socket = new Socket();
    socket.connect(here(port));
    return socket;
  }

  private static void assertSilent(Socket socket) throws IOException {
    socket.setSoTimeout(SHORT_MILLIS);
    assertThatThrownBy(() -> socket.getInputStream().read())
        .isInstanceOf(SocketTimeoutException.class);
    socket.setSoTimeout(0);
  }

  @Test
  void normalLinkCarriesBytesBothWays() throws IOException {
    try (Socket client = dial();
        Socket peer = server.accept()) {
      client.getOutputStream().write(1);
      assertThat(peer.getInputStream().read()).isEqualTo(1);
      peer.getOutputStream().write(2);
      assertThat(client.getInputStream().read()).isEqualTo(2);
    }
  }

  @Test
  void oneWayCutDelaysBytesInThatDirection() throws IOException {
    try (Socket client = dial();
        Socket peer = server.accept()) {
      links.set("a", "b", LinkConditions.CUT);
      client.getOutputStream().write(1);
      peer.getOutputStream().write(2);
      assertThat(client.getInputStream().read()).isEqualTo(2);
      assertSilent(peer);
      links.heal();
      assertThat(peer.getInputStream().read()).isEqualTo(1);
    }
  }

  @Test
  void healingWithResetsLosesDelayedBytes() throws IOException {
    try (Socket client = dial();
        Socket peer = server.accept()) {
      links.setBoth("a", "b", LinkConditions.CUT);
      client.getOutputStream().write(1);
      links.healWithResets();
      assertThatThrownBy(() -> peer.getInputStream().read()).isInstanceOf(SocketException.class);
    }
  }

  @Test
  void connectionThroughCutLinkWaitsUntilHealed() throws IOException {
    links.set("b", "a", LinkConditions.CUT);
    try (Socket client = dial()) {
      client.getOutputStream().write(1);
      assertSilent(client);
      links.heal();
      try (Socket peer = server.accept()) {
        assertThat(peer.getInputStream().read()).isEqualTo(1);
      }
    }
  }

  @Test
  void slowLinkDelaysBytes() throws IOException {
    assertDelayedUntilHealed(LinkConditions.slow(Duration.ofHours(1)), 1);
  }

  @Test
  void throttledLinkDelaysBytes() throws IOException {
    assertDelayedUntilHealed(LinkConditions.throttled(1), 4096);
  }

  private void assertDelayedUntilHealed(LinkConditions conditions, int bytes) throws IOException {
    links.set("a", "b", conditions);
    try (Socket client = dial();
        Socket peer = server.accept()) {
      client.getOutputStream().write(new byte[bytes]);
      assertSilent(peer);
      links.heal();
      assertThat(peer.getInputStream().readNBytes(bytes)).hasSize(bytes);
    }
  }

  @Test
  void stalledConnectionStaysOpenAndSilentWhileNewOnesWork() throws IOException {
    try (Socket client = dial();
        Socket peer = server.accept()) {
      links.stall(List.of("b"));
      client.getOutputStream().write(1);
      client.shutdownOutput();
      links.heal();
      assertSilent(peer);
      normalLinkCarriesBytesBothWays();
    }
  }

  @Test
  void flippingLinkChangesOneBit() throws IOException {
    links.set("a", "b", LinkConditions.flipping(1));
    try (Socket client = dial();
        Socket peer = server.accept()) {
      client.getOutputStream().write(0);
      assertThat(Integer.bitCount(peer.getInputStream().read())).isEqualTo(1);
    }
  }

  @Test
  void resettingLinkResetsConnection() throws IOException {
    links.set("a", "b", LinkConditions.resetting(1));
    try (Socket client = dial();
        Socket peer = server.accept()) {
      client.getOutputStream().write(1);
      assertThatThrownBy(() -> peer.getInputStream().read()).isInstanceOf(SocketException.class);
    }
  }

  @Test
  void linkRefusesConnectionsWhileTargetIsDown() throws IOException {
    int target = server.getLocalPort();
    server.close();
    Await.until("the link refuses connections", Duration.ofSeconds(20), () -> !accepts());
    server = new ServerSocket(target, 10, InetAddress.getLoopbackAddress());
    Await.until("the link accepts connections", Duration.ofSeconds(20), this::accepts);
  }

  private boolean accepts() {
    try (Socket socket = dial()) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }
}
