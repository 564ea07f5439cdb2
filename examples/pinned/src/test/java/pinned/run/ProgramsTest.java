package pinned.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.server.AdminCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the programs of the README and the library's tutorial in their own processes, but on free ports. */
@Timeout(180)
final class ProgramsTest {
  private static final String SEEDS = "n1=127.0.0.1:%d,n2=127.0.0.1:%d,n3=127.0.0.1:%d";

  private final String seeds = SEEDS.formatted(FreePorts.take(3).toArray());
  private final List<Process> processes = new ArrayList<>();
  @TempDir private Path dir;

  @AfterEach
  void killAll() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void readmeCountsOnAfterARestart() throws Exception {
    String source = Files.readString(Path.of("src/test/java/Tickets.java"));
    String documented = SEEDS.formatted(7001, 7002, 7003);
    assertThat(source).contains(documented);
    Files.writeString(dir.resolve("Tickets.java"), source.replace(documented, seeds));

    assertThat(run("Tickets.java", "bootstrap")).contains("ticket 1");
    assertThat(run("Tickets.java")).contains("ticket 2");
  }

  @Test
  void tutorialSurvivesTheLossOfAServer() throws Exception {
    for (String name : List.of("n1", "n2", "n3")) {
      start(dir.resolve(name + ".log"), "pinned.tutorial.TicketServer", name, "data/" + name, seeds);
    }
    assertThat(admin("bootstrap")).startsWith("accepted");
    assertThat(admin("await-ready")).isEqualToIgnoringNewLines("ready");
    assertThat(run("pinned.tutorial.TicketClient", seeds)).contains("ticket 1");

    // The tutorial finds the leader in the second column, too.
    int leader = Integer.parseInt(admin("status").replaceFirst("(?s).*\ntickets +n(\\d).*", "$1"));
    processes.get(leader - 1).destroyForcibly().waitFor();
    assertThat(run("pinned.tutorial.TicketClient", seeds)).contains("ticket 2");
  }

  private String admin(String command) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(output, true);
    assertThat(AdminCommand.run(List.of(seeds, command), out, out)).as("%s", output).isZero();
    return output.toString();
  }

  /** Returns the lines that a program has printed. */
  private List<String> run(String... arguments) throws IOException, InterruptedException {
    Path output = dir.resolve("output");
    int exitCode = start(output, arguments).waitFor();
    assertThat(exitCode).as(Files.readString(output)).isZero();
    return Files.readAllLines(output);
  }

  private Process start(Path output, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("--enable-native-access=ALL-UNNAMED", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-XX:+UseSerialGC", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).directory(dir.toFile());
    processes.add(builder.redirectErrorStream(true).redirectOutput(output.toFile()).start());
    return processes.getLast();
  }
}
