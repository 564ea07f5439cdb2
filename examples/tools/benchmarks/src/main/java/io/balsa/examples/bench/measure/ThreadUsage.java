package io.balsa.examples.bench.measure;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The CPU time of each thread of some processes since the thread's start, as reported by Linux. Immutable. */
public final class ThreadUsage {
  /** @param name the first 15 bytes of the thread's name */
  private record Reading(String name, long cpuMicros) {}

  private final Map<Path, Reading> threads = new TreeMap<>();
  private long totalMicros;

  private ThreadUsage() {}

  /** @throws IOException if one of the processes has exited or the system isn't Linux */
  public static ThreadUsage of(List<Long> pids) throws IOException {
    ThreadUsage usage = new ThreadUsage();
    for (long pid : pids) {
      Path process = Path.of("/proc", Long.toString(pid));
      usage.totalMicros += Usage.cpuMicros(process);
      try (DirectoryStream<Path> tasks = Files.newDirectoryStream(process.resolve("task"))) {
        tasks.forEach(usage::read);
      }
    }
    return usage;
  }

  private void read(Path task) {
    try {
      String name = Files.readString(task.resolve("comm")).strip();
      threads.put(task, new Reading(name, Usage.cpuMicros(task)));
    } catch (IOException exited) {
      return; // The thread's time remains part of its process's time.
    }
  }

  /** The CPU time of the processes, including the threads that have exited. */
  public long totalMicros() {
    return totalMicros;
  }

  /** Returns the CPU microseconds of the threads with each name. Omits the threads that have exited since then. */
  public Map<String, Long> since(ThreadUsage earlier) {
    Map<String, Long> micros = new TreeMap<>();
    threads.forEach(
        (task, now) -> {
          Reading before = earlier.threads.get(task);
          micros.merge(
              now.name(), now.cpuMicros() - (before == null ? 0 : before.cpuMicros()), Long::sum);
        });
    return micros;
  }
}
