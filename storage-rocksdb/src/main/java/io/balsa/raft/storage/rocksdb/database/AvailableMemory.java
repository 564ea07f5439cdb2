package io.balsa.raft.storage.rocksdb.database;

import io.balsa.raft.cgroup.ControlGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds out how much page cache this process can use, from the files of Linux. */
final class AvailableMemory {
  private AvailableMemory() {}

  /** Returns the least that the machine and this process's control groups have left; 0 on other operating systems. */
  static long bytes(Path root) throws IOException {
    long bytes = ofMachine(root.resolve("proc/meminfo"));
    for (ControlGroup group : ControlGroup.ofThisProcess(root, "memory")) {
      for (String file :
          group.isV2() ? List.of("memory.max", "memory.high") : List.of("memory.limit_in_bytes")) {
        Optional<String> limit = group.limit(file);
        if (limit.isPresent()) {
          bytes = Math.min(bytes, Long.parseLong(limit.get()) - usedBytes(group));
        }
      }
    }
    return Math.max(0, bytes);
  }

  private static long ofMachine(Path meminfo) throws IOException {
    if (!Files.exists(meminfo)) {
      return 0;
    }
    return Files.readAllLines(meminfo).stream()
        .filter(line -> line.startsWith("MemAvailable:"))
        .mapToLong(line -> 1024 * Long.parseLong(line.replaceAll("[^0-9]", "")))
        .sum();
  }

  /**
   * Returns a group's usage without its page cache, which the kernel evicts on demand. {@code MemAvailable} counts it as available,
   * too. Otherwise, a group that has read or written many files would always seem full.
   */
  private static long usedBytes(ControlGroup group) throws IOException {
    long used = group.number(group.isV2() ? "memory.current" : "memory.usage_in_bytes");
    Map<String, Long> counters = group.counters("memory.stat");
    String withDescendants = group.isV2() ? "" : "total_";
    long cached =
        counters.getOrDefault(withDescendants + "active_file", 0L)
            + counters.getOrDefault(withDescendants + "inactive_file", 0L);
    return Math.max(0, used - cached); // The two files aren't read at the same moment.
  }
}
