package io.balsa.examples.bench.measure;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * The resource usage of processes since their start, as reported by Linux. Immutable.
 *
 * @param cpuMicros CPU time of all threads in user and kernel mode, with a resolution of 10 ms
 */
public record Usage(long cpuMicros, long residentBytes) {
  private static final long MICROS_PER_TICK = 10_000;
  private static final long KIB = 1024;

  /** Processes are idle if they use at most a tenth of a processor during this time. */
  private static final Duration IDLE_SAMPLE = Duration.ofMillis(200);

  private static final long IDLE_MICROS_MAX = 20_000;

  /** The index of utime among the fields of {@code /proc/PID/stat} after the process name. The next field is stime. */
  private static final int UTIME = 11;

  /** Returns the total usage of the processes, or empty if one of them has exited or the system isn't Linux. */
  public static Optional<Usage> of(List<Long> pids) {
    try {
      Usage sum = new Usage(0, 0);
      for (long pid : pids) {
        sum = sum.plus(read(Path.of("/proc", Long.toString(pid))));
      }
      return pids.isEmpty() ? Optional.empty() : Optional.of(sum);
    } catch (IOException e) {
      return Optional.empty(); // The report omits the figures.
    }
  }

  /** Returns the usage as soon as the processes are idle, or after the timeout. Empty if the usage is unknown. */
  public static Optional<Usage> whenIdle(Supplier<Optional<Usage>> processes, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    Optional<Usage> last = processes.get();
    while (last.isPresent() && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(IDLE_SAMPLE.toNanos());
      Optional<Usage> next = processes.get();
      if (next.isEmpty() || next.get().cpuMicros - last.get().cpuMicros <= IDLE_MICROS_MAX) {
        return next;
      }
      last = next;
    }
    return last;
  }

  public static long ownCpuMicros() {
    var system =
        (com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    return system.getProcessCpuTime() / 1_000;
  }

  private static Usage read(Path process) throws IOException {
    String stat = Files.readString(process.resolve("stat"));
    String[] rest = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    long ticks = Long.parseLong(rest[UTIME]) + Long.parseLong(rest[UTIME + 1]);
    return new Usage(ticks * MICROS_PER_TICK, field(process.resolve("status"), "VmRSS:") * KIB);
  }

  private static long field(Path file, String name) throws IOException {
    for (String line : Files.readAllLines(file)) {
      if (line.startsWith(name)) {
        return Long.parseLong(line.substring(name.length()).strip().split(" ", -1)[0]);
      }
    }
    throw new IOException("no " + name + " in " + file);
  }

  private Usage plus(Usage other) {
    return new Usage(cpuMicros + other.cpuMicros, residentBytes + other.residentBytes);
  }
}
