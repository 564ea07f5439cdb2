package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts that fail because of real threads and file systems. */
@Timeout(60)
final class FailedStartTest {
  /** Uses a symbolic link loop to make the directory inaccessible, because missing permissions wouldn't stop root. */
  @Test
  void inaccessibleDataDirectoryIsReportedWithItsCause(@TempDir Path dir) throws IOException {
    Path loop = Files.createSymbolicLink(dir.resolve("loop"), dir.resolve("loop"));

    assertThatThrownBy(() -> KvServer.start(config("--data-dir=" + loop.resolve("data"))))
        .isInstanceOf(StartupException.class)
        .hasCauseInstanceOf(IOException.class);
  }

  @Test
  void interruptEndsTheWaitForASilentMember(@TempDir Path dir) throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
        ResourceStack resources = new ResourceStack()) {
      ServerConfig config =
          config(
              "--name=a",
              "--data-dir=" + dir,
              "--initial-cluster=a=http://localhost:2380,b=http://127.0.0.1:"
                  + silent.getLocalPort());
      MemberStart start =
          new MemberStart(
              config, MemberEnvironment.SYSTEM, MemberEnvironment.SYSTEM.runtime(resources));
      Thread.currentThread().interrupt();
      try {
        assertThatThrownBy(() -> start.prepare(() -> {}, resources))
            .isInstanceOf(StartupException.class)
            .hasCauseInstanceOf(InterruptedException.class);
      } finally {
        assertThat(Thread.interrupted()).isTrue();
      }
    }
  }

  private static ServerConfig config(String... flags) {
    return ServerConfig.of(Flags.parse(List.of(flags), new TreeMap<>()));
  }
}
