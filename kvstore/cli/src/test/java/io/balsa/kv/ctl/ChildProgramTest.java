package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.ctl.child.ChildProgram;
import io.balsa.kv.ctl.child.ChildProgram.Ending;
import io.balsa.kv.ctl.output.ByteText;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The expectations are those of etcdctl 3.7.5, in lock_command.go and watch_command.go. */
final class ChildProgramTest {
  @TempDir private Path dir;

  private static Ending sh(String script) throws IOException {
    return ChildProgram.run(List.of("sh", "-c", script), ChildProgram.environment());
  }

  @Test
  void deathBySignalDiffersFromAnExitCode() throws IOException {
    assertThat(sh("exit 137").exitCode()).isEqualTo(137);
    assertThat(sh("kill -KILL $$").exitCode()).isEqualTo(255);
  }

  @Test
  void inputIsEmpty() throws IOException {
    assertThat(sh("[ /dev/stdin -ef /dev/null ]").exitCode()).isZero();
  }

  @Test
  void filesOfTheJvmAreClosed() throws IOException {
    Path file = Files.createFile(dir.resolve("own"));
    try (FileChannel _ = FileChannel.open(file)) {
      String script = "for f in /dev/fd/*; do [ ! $f -ef '%s' ] || exit 1; done".formatted(file);
      assertThat(sh(script).exitCode()).isZero();
    }
  }

  @Test
  void argumentsAndVariablesKeepTheirBytes() throws IOException {
    byte[] bytes = {'a', (byte) 0xff, (byte) 0xc3, (byte) 0xa4};
    String text = ByteText.decode(bytes);
    Path file = dir.resolve("out");
    String script = "[ \"$1\" = \"$KEY\" ] && printf %s \"$KEY\" >\"$0\"";
    var _ =
        ChildProgram.run(List.of("sh", "-c", script, file.toString(), text), Map.of("KEY", text));
    assertThat(file).hasBinaryContent(bytes);
  }

  @Test
  void missingProgramIsNamed() {
    assertThatThrownBy(() -> ChildProgram.run(List.of("no-such-program"), Map.of()))
        .hasMessageContaining("can't run no-such-program: no such file");
  }
}
