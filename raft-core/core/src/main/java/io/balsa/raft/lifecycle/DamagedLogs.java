package io.balsa.raft.lifecycle;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Keeps the latest damaged logs of a member for analysis, on the same disk as the log. Stateless. */
final class DamagedLogs {
  private static final int RETAINED = 2;
  private static final Pattern NAME = Pattern.compile("log\\.damaged-([0-9]{1,9})");

  private DamagedLogs() {}

  /** Moves the log to {@code log.damaged-N}, and retains only the latest two of these directories. */
  static void moveAside(Disk disk, Path log) throws IOException {
    Path parent = log.resolveSibling("");
    TreeMap<Integer, Path> retained = retained(disk, parent);
    int number = retained.isEmpty() ? 1 : retained.lastKey() + 1;
    Path aside = parent.resolve("log.damaged-" + number);
    if (disk.exists(log) && !disk.list(log).isEmpty()) {
      disk.rename(log, aside);
      retained.put(number, aside);
    }
    disk.force(parent); // An interrupted call may have renamed the log.
    while (retained.size() > RETAINED) {
      disk.deleteAll(retained.pollFirstEntry().getValue());
    }
  }

  private static TreeMap<Integer, Path> retained(Disk disk, Path parent) throws IOException {
    TreeMap<Integer, Path> retained = new TreeMap<>();
    if (disk.exists(parent)) {
      for (String file : disk.list(parent)) {
        Matcher name = NAME.matcher(file);
        if (name.matches()) {
          retained.put(Integer.parseInt(name.group(1)), parent.resolve(file));
        }
      }
    }
    return retained;
  }
}
