package io.balsa.kv.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class SocketOwnerTest {

  @Test
  @EnabledOnOs(OS.LINUX)
  void findsTheProcessAtTheOtherEndOfConnection() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket client = new Socket(server.getInetAddress(), server.getLocalPort());
        Socket accepted = server.accept()) {
      String socket = SocketOwner.remoteSocket(accepted);
      assertThat(client.isConnected()).isTrue();
      assertThat(SocketOwner.owns(ProcessHandle.current().pid(), socket)).isTrue();
      assertThat(SocketOwner.owns(1, socket)).isFalse();
    }
  }
}
