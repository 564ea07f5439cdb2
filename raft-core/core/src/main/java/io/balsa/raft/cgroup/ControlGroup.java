package io.balsa.raft.cgroup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A control group of Linux, in version 1 or 2. Use it for what the JDK's {@code OperatingSystemMXBean} doesn't tell: that bean has no
 * figures of throttling, and its free memory leaves out the page cache. All methods read files, and block.
 */
public record ControlGroup(Path directory, boolean isV2) {
  /**
   * Returns the groups whose limits apply to this process: its own and their ancestors. Empty on other operating systems. A
   * container finds its own group at the mount point, so the directories below it may not exist.
   *
   * @param root the root of the file system
   * @param controller such as {@code cpu} or {@code memory}
   */
  public static List<ControlGroup> ofThisProcess(Path root, String controller) throws IOException {
    List<ControlGroup> groups = new ArrayList<>();
    for (String line : lines(root.resolve("proc/self/cgroup"))) {
      String[] fields = line.split(":", 3); // the hierarchy, its controllers, and the group's path
      boolean isV2 = fields[1].isEmpty();
      if (isV2 || List.of(fields[1].split(",", -1)).contains(controller)) {
        Path mount = root.resolve("sys/fs/cgroup").resolve(isV2 ? "" : controller);
        for (Path directory = mount.resolve(fields[2].substring(1));
            directory != null && directory.startsWith(mount);
            directory = directory.getParent()) {
          groups.add(new ControlGroup(directory, isV2));
        }
      }
    }
    return groups;
  }

  /** Returns the line of a file that sets a limit. Empty if the group has no such file, or no limit. */
  public Optional<String> limit(String file) throws IOException {
    return lines(directory.resolve(file)).stream()
        .findFirst()
        .filter(line -> !line.startsWith("max") && !line.equals("-1"));
  }

  /** Reads a file that consists of one number. */
  public long number(String file) throws IOException {
    return Long.parseLong(Files.readString(directory.resolve(file)).strip());
  }

  /** Reads a file with a name and a number on each line, such as {@code cpu.stat}. Empty if the group has no such file. */
  public Map<String, Long> counters(String file) throws IOException {
    Map<String, Long> counters = new HashMap<>();
    for (String line : lines(directory.resolve(file))) {
      String[] fields = line.split(" ", 2);
      counters.put(fields[0], Long.parseLong(fields[1]));
    }
    return counters;
  }

  private static List<String> lines(Path file) throws IOException {
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }
}
