package io.balsa.raft.testkit.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares this JVM with a new one, which differs in {@code Set.of} and {@code Map.of} salt, identity hashes, language, time zone and charset. */
@Tag("slow")
final class TwoJvmsTest {
  private static final int SEEDS = 15;

  @Test
  void sameSeedGivesSameRunInEveryJvm() throws IOException, InterruptedException {
    long first = Long.getLong("sim.first", 1);

    Process other =
        start(
            first,
            "-XX:+UnlockExperimentalVMOptions",
            "-XX:hashCode=0",
            "-Duser.language=tr",
            "-Duser.country=TR",
            "-Duser.timezone=Pacific/Kiritimati",
            "-Dfile.encoding=ISO-8859-1");
    List<String> hashes = EventHashes.from(first);
    assertThat(hashes).hasSize(SEEDS).doesNotHaveDuplicates();
    assertThat(hashes(other)).isEqualTo(hashes);
  }

  private static Process start(long first, String... options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    // Turns off the optimizing compiler, because the process ends before it would pay off.
    command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(EventHashes.class.getName(), String.valueOf(first)));
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  private static List<String> hashes(Process process) throws IOException, InterruptedException {
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    assertThat(process.waitFor()).as("exit code; output: %s", output).isZero();
    return output.lines().toList();
  }

  /** Prints the report of each seed, with its event hash. */
  static final class EventHashes {
    private EventHashes() {}

    public static void main(String[] args) {
      from(Long.parseLong(args[0])).forEach(System.out::println);
    }

    static List<String> from(long first) {
      SimOptions<RegisterMap> options =
          SimOptions.DEFAULT.withFaults(Duration.ofSeconds(10)).withTextHash();
      return LongStream.range(first, first + SEEDS)
          .mapToObj(seed -> Simulator.run(seed, options).toString())
          .toList();
    }
  }
}
