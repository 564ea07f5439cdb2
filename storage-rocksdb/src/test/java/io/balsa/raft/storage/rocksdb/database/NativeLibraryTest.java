package io.balsa.raft.storage.rocksdb.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.storage.rocksdb.state.RocksMemory;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(120)
final class NativeLibraryTest {
  /** Uses RocksDB, and ends without shutdown hooks, like a killed process. */
  static final class Killed {
    public static void main(String[] args) {
      var _ = new RocksMemory(64 << 20);
      Runtime.getRuntime().halt(0);
    }

    private Killed() {}
  }

  @Test
  void killedProcessLeavesNoCopy(@TempDir Path temporary) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + temporary,
                "-cp",
                System.getProperty("java.class.path"),
                Killed.class.getName())
            .redirectErrorStream(true)
            .start();
    String output = process.inputReader().readAllAsString();

    assertThat(process.waitFor()).as(output).isZero();
    assertThat(temporary).isEmptyDirectory();
  }
}
