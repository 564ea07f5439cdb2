package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs({OS.LINUX, OS.MAC}) // needs mkfifo
final class SocketFilesTest {
  /** Like a stale socket, a pipe or device refuses connections. */
  @Test
  void otherSpecialFileIsKept(@TempDir Path dir) throws Exception {
    Path pipe = dir.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    assertThatThrownBy(() -> SocketFiles.free(pipe)).hasMessageContaining("isn't a socket");
    assertThat(pipe).exists();
  }
}
