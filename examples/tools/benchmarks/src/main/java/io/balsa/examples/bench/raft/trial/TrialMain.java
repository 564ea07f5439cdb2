package io.balsa.examples.bench.raft.trial;

import com.google.gson.Gson;
import io.balsa.examples.bench.report.Row;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.logging.LogManager;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The main class of the JVM that runs one library. Prints an empty row when its clusters have started. Then reads one
 * {@link Step} per line, and answers each with a row, both as JSON. Other output of the library is redirected to stderr.
 */
public final class TrialMain {
  /** The first character of a result line. */
  public static final String ROW = "{";

  @Parameters(description = "Directory for the data of the clusters.")
  private Path directory = Path.of("");

  @Option(
      names = "--cluster",
      paramLabel = "SYSTEM=PORT,...",
      description = "A system to start, with nine free ports.")
  private Map<String, String> ports = new LinkedHashMap<>();

  private TrialMain() {}

  public static void main(String[] args) {
    PrintStream out = System.out;
    System.setOut(System.err);
    // Without a logging configuration, the Netty version of some libraries logs every message.
    LogManager.getLogManager().reset();
    // The exit also ends the servers and clients, whose data is deleted afterwards.
    try {
      CommandLine.populateCommand(new TrialMain(), args).run(out);
      System.exit(0);
    } catch (Exception | LinkageError e) {
      e.printStackTrace(System.err);
      System.exit(1);
    }
  }

  private void run(PrintStream out) throws Exception {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    Gson gson = new Gson();
    try (ForceEvents forces = new ForceEvents()) {
      Map<String, Cases> clusters = new HashMap<>();
      for (Map.Entry<String, String> cluster : ports.entrySet()) {
        String system = cluster.getKey();
        Trio trio = open(system, directory.resolve(system), numbers(cluster.getValue()));
        clusters.put(system, new Cases(trio, forces));
      }
      out.println(new Row().toJson());
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        Step step = gson.fromJson(line, Step.class);
        out.println(Objects.requireNonNull(clusters.get(step.system())).run(step).toJson());
      }
    }
  }

  private static List<Integer> numbers(String text) {
    return Stream.of(text.split(",")).map(Integer::valueOf).toList();
  }

  private static Trio open(String library, Path dir, List<Integer> ports) throws Exception {
    return switch (library) {
      case "balsa" -> new BalsaTrio(BalsaTrio.Variant.BYTES, dir, ports.subList(0, 3));
      case "balsa-objects" -> new BalsaTrio(BalsaTrio.Variant.OBJECTS, dir, ports.subList(0, 3));
      case "balsa-no-digests" ->
          new BalsaTrio(BalsaTrio.Variant.NO_DIGESTS, dir, ports.subList(0, 3));
      case "ratis" -> new RatisTrio(dir, ports.subList(0, 3));
      case "zookeeper" -> new ZooKeeperTrio(dir, ports);
      default -> throw new IllegalArgumentException(library);
    };
  }
}
