package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
final class SystemdNotifierTest {

  @Test
  void readinessIsSentToSocket(@TempDir Path dir) throws IOException {
    assertThat(Epoll.isAvailable()).isTrue(); // Loads the native library.
    String path = dir.resolve("notify").toString();
    Socket systemd = Socket.newSocketDomainDgram();
    try {
      systemd.bind(new DomainSocketAddress(path));
      SystemdNotifier.send(path);
      ByteBuffer received = ByteBuffer.allocateDirect(64);
      byte[] text = new byte[systemd.read(received, 0, received.capacity())];
      received.get(text);
      assertThat(new String(text, StandardCharsets.UTF_8)).isEqualTo("READY=1");
    } finally {
      systemd.close();
    }
  }
}
