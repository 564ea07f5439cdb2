package io.balsa.raft.storage.rocksdb.database;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Finds out how much the page cache can grow for this process, from the files of Linux. */
final class AvailableMemory {
  private AvailableMemory() {}

  /** Returns the least that the machine and this process's control groups have left; 0 on other operating systems. */
  static long bytes(Path root) throws IOException {
    long bytes = 0;
    for (String line : lines(root.resolve("proc/meminfo"))) {
      if (line.startsWith("MemAvailable:")) {
        bytes = 1024 * Long.parseLong(line.replaceAll("[^0-9]", ""));
      }
    }
    Path groups = root.resolve("sys/fs/cgroup");
    for (String line : lines(root.resolve("proc/self/cgroup"))) {
      String[] fields = line.split(":", 3);
      String controllers = fields[1]; // empty in cgroup v2
      String group = fields[2];
      if (controllers.isEmpty()) {
        bytes = Math.min(bytes, left(groups, group, "memory.max", "memory.current"));
        bytes = Math.min(bytes, left(groups, group, "memory.high", "memory.current"));
      } else if (controllers.contains("memory")) {
        Path v1 = groups.resolve("memory");
        bytes = Math.min(bytes, left(v1, group, "memory.limit_in_bytes", "memory.usage_in_bytes"));
      }
    }
    return Math.max(0, bytes);
  }

  /**
   * Returns the memory that a cgroup has left, including the limits of its ancestors, which may be lower. A container finds its
   * own cgroup at the mount point.
   */
  private static long left(Path mount, String group, String limitFile, String usageFile)
      throws IOException {
    long bytes = Long.MAX_VALUE;
    for (Path dir = mount.resolve(group.substring(1));
        dir != null && dir.startsWith(mount);
        dir = dir.getParent()) {
      List<String> limit = lines(dir.resolve(limitFile));
      if (!limit.isEmpty() && !limit.get(0).equals("max")) {
        long used = Long.parseLong(Files.readString(dir.resolve(usageFile)).strip());
        bytes = Math.min(bytes, Long.parseLong(limit.get(0)) - used);
      }
    }
    return bytes;
  }

  private static List<String> lines(Path file) throws IOException {
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }
}
