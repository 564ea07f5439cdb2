package io.balsa.examples.bench.raft.trial;

import com.google.gson.Gson;
import io.balsa.examples.bench.measure.Usage;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.logging.LogManager;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * The main class of the JVM that runs one library. Prints one JSON object per case and round on stdout, and progress
 * lines that start with {@code #}. Other output of the library is redirected to stderr.
 */
public final class TrialMain {
  /** The first character of a result line. */
  public static final String ROW = "{";

  private static final int WARM_UP_IN_FLIGHT = 256;
  private static final double NANOS_PER_MILLI = 1e6;
  private static final double MIB = 1 << 20;
  private static final Gson GSON = new Gson();

  private TrialMain() {}

  /**
   * @param args library, directory, ports, payload sizes, numbers in flight (comma-separated lists), milliseconds of
   *     warm-up and measurement, rounds
   */
  public static void main(String[] args) {
    PrintStream out = System.out;
    System.setOut(System.err);
    // Without a logging configuration, the Netty version of some libraries logs every message.
    LogManager.getLogManager().reset();
    // Exit explicitly, because some libraries leave threads running.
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
    Duration warmUp = Duration.ofMillis(Long.parseLong(args[5]));
    Duration measured = Duration.ofMillis(Long.parseLong(args[6]));
    int rounds = Integer.parseInt(args[7]);
    try (Trio trio = open(args[0], Path.of(args[1]), ports);
        ForceEvents forces = new ForceEvents()) {
      out.println("# warming up");
      warmUp(trio, numbers(args[3]).get(0), warmUp);
      for (int payload : numbers(args[3])) {
        for (int inFlight : numbers(args[4])) {
          for (int round = 1; round <= rounds; round++) {
            out.println("# " + payload + " B, " + inFlight + " in flight, round " + round);
            out.println(GSON.toJson(run(trio, forces, payload, inFlight, measured)));
          }
        }
      }
    }
  }

  private static void warmUp(Trio trio, int payloadBytes, Duration duration) throws Exception {
    trio.findLeader();
    Proposers proposers = new Proposers(trio, payloadBytes, WARM_UP_IN_FLIGHT);
    proposers.start();
    proposers.pass(duration);
    proposers.stop();
  }

  private static List<Integer> numbers(String text) {
    return Stream.of(text.split(",")).map(Integer::valueOf).toList();
  }

  private static Trio open(String library, Path dir, List<Integer> ports) throws Exception {
    return switch (library) {
      case "balsa-file" -> new BalsaTrio(false, dir, ports);
      case "balsa-rocksdb" -> new BalsaTrio(true, dir, ports);
      case "sofajraft" -> new SofaTrio(dir, ports);
      case "ratis" -> new RatisTrio(dir, ports);
      default -> throw new IllegalArgumentException(library);
    };
  }

  private static Map<String, Object> run(
      Trio trio, ForceEvents forces, int payloadBytes, int inFlight, Duration measured)
      throws Exception {
    trio.findLeader();
    Proposers proposers = new Proposers(trio, payloadBytes, inFlight);
    proposers.start();
    proposers.pass(measured.dividedBy(4));
    long nativeBefore = trio.nativeFlushes();
    long cpuBefore = Usage.ownCpuMicros();
    Instant from = Instant.now();
    long start = System.nanoTime();
    proposers.measure();
    proposers.passMeasured(measured);
    double seconds = (System.nanoTime() - start) / 1e9;
    Instant to = Instant.now();
    long cpuMicros = Usage.ownCpuMicros() - cpuBefore;
    long nativeFlushes = trio.nativeFlushes() - nativeBefore;
    proposers.stop();
    long flushes = nativeFlushes + forces.between(from, to);
    Histogram latency = proposers.latency();
    long count = latency.getTotalCount();
    Map<String, Object> row = new LinkedHashMap<>();
    row.put("payloadBytes", payloadBytes);
    row.put("inFlight", inFlight);
    row.put("perSecond", count / seconds);
    if (count > 0) {
      row.put("p50Millis", latency.getValueAtPercentile(50) / NANOS_PER_MILLI);
      row.put("p99Millis", latency.getValueAtPercentile(99) / NANOS_PER_MILLI);
      row.put("p999Millis", latency.getValueAtPercentile(99.9) / NANOS_PER_MILLI);
      row.put("cpuMicros", (double) cpuMicros / count);
    }
    row.put("flushesPerSecond", flushes / seconds);
    row.put("heapMebibytes", liveHeapBytes() / MIB);
    row.put("errors", proposers.errors());
    row.put("gaveUp", proposers.gaveUp() ? 1 : 0);
    if (proposers.errors() > 0) {
      row.put("firstError", proposers.firstError());
    }
    return row;
  }

  /** Returns the used heap after a full garbage collection. */
  private static long liveHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
