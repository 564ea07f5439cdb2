package io.balsa.kv.server.directory;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Keeps the latest damaged logs of a member for analysis, on the same disk as the log. Stateless. */
final class DamagedLogs {
  private static final int RETAINED = 2;
  private static final Pattern NAME = Pattern.compile("log\\.damaged-([0-9]{1,9})");

  private DamagedLogs() {}

  /** Moves the log to {@code log.damaged-N}, and retains only the latest two of these directories. */
  static void moveAside(Disk disk, LogLocation location, Path dataDir) throws IOException {
    Path log = location.path();
    // A directory in --wal-dir may be the root of a disk, so it can't be renamed itself.
    Path parent = location.isDefault() ? dataDir : log;
    TreeMap<Integer, Path> retained = retained(disk, parent);
    int number = retained.isEmpty() ? 1 : retained.lastKey() + 1;
    Path aside = parent.resolve("log.damaged-" + number);
    if (!disk.exists(log)) {
      return;
    }
    if (location.isDefault()) {
      disk.rename(log, aside);
      retained.put(number, aside);
    } else if (moveFiles(disk, log, aside)) {
      retained.put(number, aside);
    }
    while (retained.size() > RETAINED) {
      disk.deleteAll(retained.pollFirstEntry().getValue());
    }
  }

  private static TreeMap<Integer, Path> retained(Disk disk, Path parent) throws IOException {
    TreeMap<Integer, Path> retained = new TreeMap<>();
    if (disk.exists(parent)) {
      for (Path file : list(disk, parent)) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
          retained.put(Integer.parseInt(name.group(1)), file);
        }
      }
    }
    return retained;
  }

  /** Returns false if there were no files. */
  private static boolean moveFiles(Disk disk, Path from, Path to) throws IOException {
    List<Path> files = list(disk, from).stream().filter(file -> !disk.isDirectory(file)).toList();
    if (files.isEmpty()) {
      return false;
    }
    disk.createDirectories(to);
    for (Path file : files) {
      disk.rename(file, to.resolve(file.getFileName()));
    }
    disk.force(to);
    disk.force(from); // Otherwise, the files could reappear there after a power failure.
    return true;
  }

  private static List<Path> list(Disk disk, Path directory) throws IOException {
    return disk.list(directory).stream().map(directory::resolve).toList();
  }
}
