package io.balsa.kv.server;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.MemoryPlan;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The settings of the JVM that {@code bin/balsa} chooses for the limits of a container. */
final class LauncherLimitsTest {
  private static final Path SCRIPT = Path.of("../packaging/src/main/dist/bin/balsa");

  /** The anonymous memory of the JVM itself: classes, compiled code and stacks. */
  private static final long JVM_BYTES = 64 << 20;

  private static final Pattern FUNCTIONS =
      Pattern.compile(
          "^(fail|memory_limit|heap_within)\\(\\) \\{\n.*?^}\n",
          Pattern.MULTILINE | Pattern.DOTALL);

  @Test
  void heapLeavesMemoryForTheRestOfTheProcess() throws IOException {
    assertThat(
            outputs(
                "heap_within max",
                "heap_within 9223372036854771712",
                "heap_within " + mib(2048),
                "heap_within " + mib(1024),
                "heap_within " + mib(256),
                "heap_within " + mib(128)))
        .containsExactly("512m", "16384m", "752m", "368m", "80m", "32m");
    assertThat(outputs("heap_within ''", "heap_within " + mib(64)))
        .containsExactly(
            "512m",
            "balsa: the container's memory limit of 64 MiB is too small: balsa needs 128 MiB");
  }

  /** The script chooses only the heap; the plan derives everything else from it. */
  @Test
  void memoryPlanFitsIntoTheContainer() throws IOException {
    for (long limit : new long[] {128, 192, 256, 512, 1024, 1408, 2048, 24_576}) {
      long heap = Long.parseLong(outputs("heap_within " + mib(limit))[0].replace("m", "")) << 20;
      MemoryPlan plan =
          new MemoryPlan(heap, Math.min(heap, 512 << 20), MemoryPlan.DEFAULT.commandBytes(), false);
      assertThat(heap + plan.offHeapBytes() + JVM_BYTES).isLessThanOrEqualTo(limit << 20);
    }
  }

  @Test
  void limitIsTheLowestOfTheMachineAndAllEnclosingControlGroups(@TempDir Path dir)
      throws IOException {
    String call = "memory_limit '%s/proc' '%s/groups'".formatted(dir, dir);
    assertThat(outputs(call)).isEmpty();

    write(dir.resolve("proc/meminfo"), "MemTotal:    1000 kB");
    write(dir.resolve("proc/self/cgroup"), "4:memory:/not/mounted\n0::/slice/unit");
    write(dir.resolve("groups/slice/unit/memory.max"), "max");
    assertThat(outputs(call)).containsExactly("1024000");

    write(dir.resolve("groups/slice/memory.max"), "9000");
    assertThat(outputs(call)).containsExactly("9000");

    write(dir.resolve("groups/memory/memory.limit_in_bytes"), "8000");
    assertThat(outputs(call)).containsExactly("8000");
  }

  private static void write(Path file, String lines) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, lines + "\n");
  }

  private static String mib(long size) {
    return String.valueOf(size << 20);
  }

  /** Runs each call of one of the script's functions in a shell of its own, and returns the lines of the output. */
  private static String[] outputs(String... calls) throws IOException {
    String functions =
        FUNCTIONS
            .matcher(Files.readString(SCRIPT))
            .results()
            .map(MatchResult::group)
            .collect(joining());
    StringBuilder script = new StringBuilder(functions);
    for (String call : calls) {
      script.append('(').append(call).append(")\n");
    }
    Process shell =
        new ProcessBuilder("sh", "-c", script.toString()).redirectErrorStream(true).start();
    String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return output.lines().toArray(String[]::new);
  }
}
