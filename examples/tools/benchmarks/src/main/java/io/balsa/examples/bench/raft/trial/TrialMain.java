package io.balsa.examples.bench.raft.trial;

import com.google.gson.Gson;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.logging.LogManager;
import java.util.stream.Stream;

/**
 * The main class of the JVM that runs one library. Prints one JSON object per case and round on stdout, and progress
 * lines that start with {@code #}. Other output of the library is redirected to stderr.
 */
public final class TrialMain {
  /** The first character of a result line. */
  public static final String ROW = "{";

  private TrialMain() {}

  /** @param args the system, its directory, nine ports with commas, and the {@link Plan} as JSON */
  public static void main(String[] args) {
    PrintStream out = System.out;
    System.setOut(System.err);
    // Without a logging configuration, the Netty version of some libraries logs every message.
    LogManager.getLogManager().reset();
    // The exit also ends the servers and clients, whose data is deleted afterwards.
    try {
      run(args, out);
      System.exit(0);
    } catch (Exception | LinkageError e) {
      e.printStackTrace(System.err);
      System.exit(1);
    }
  }

  private static void run(String[] args, PrintStream out) throws Exception {
    List<Integer> ports = numbers(args[2]);
    Plan plan = new Gson().fromJson(args[3], Plan.class);
    try (ForceEvents forces = new ForceEvents()) {
      new Cases(open(args[0], Path.of(args[1]), ports), forces, plan, out).run();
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
