package pinned.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.server.AdminCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import pinned.tutorial.TicketClient;
import pinned.tutorial.TicketServer;

/** Runs the programs of the README and the library's tutorial on free ports, and in a temporary directory. */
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
    assertThat(source).contains(documented, ".balsa/readme", "class Tickets");
    String moved = source.replace(documented, seeds).replace(".balsa/readme", dir.toString());
    Path file = Files.writeString(dir.resolve("Moved.java"), moved.replace("class Tickets", "class Moved"));
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", file.toString())).isZero();

    try (URLClassLoader loader = new URLClassLoader(new URL[] {dir.toUri().toURL()})) {
      assertThat(run(loader.loadClass("Moved"), "bootstrap")).contains("ticket 1");
      assertThat(run(loader.loadClass("Moved"))).contains("ticket 2");
    }
  }

  @Test
  void tutorialSurvivesTheLossOfAServer() throws Exception {
    for (String name : List.of("n1", "n2", "n3")) {
      startServer(name);
    }
    assertThat(admin("bootstrap")).startsWith("accepted");
    assertThat(admin("await-ready")).isEqualToIgnoringNewLines("ready");
    assertThat(run(TicketClient.class, seeds)).contains("ticket 1");

    // The tutorial finds the leader in the second column, too.
    int leader = Integer.parseInt(admin("status").replaceFirst("(?s).*\ntickets +n(\\d).*", "$1"));
    processes.get(leader - 1).destroyForcibly().waitFor();
    assertThat(run(TicketClient.class, seeds)).contains("ticket 2");
  }

  private String admin(String command) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(output, true);
    assertThat(AdminCommand.run(List.of(seeds, command), out, out)).as("%s", output).isZero();
    return output.toString();
  }

  /** Returns the lines that a program has printed. */
  private static List<String> run(Class<?> program, String... arguments) throws ReflectiveOperationException {
    PrintStream console = System.out;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    System.setOut(new PrintStream(output, true));
    try {
      program.getMethod("main", String[].class).invoke(null, (Object) arguments);
    } finally {
      System.setOut(console);
    }
    return output.toString().lines().toList();
  }

  private void startServer(String name) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("--enable-native-access=ALL-UNNAMED", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-XX:+UseSerialGC", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(TicketServer.class.getName(), name, "data/" + name, seeds));
    ProcessBuilder builder = new ProcessBuilder(command).directory(dir.toFile()).redirectErrorStream(true);
    processes.add(builder.redirectOutput(dir.resolve(name + ".log").toFile()).start());
  }
}
