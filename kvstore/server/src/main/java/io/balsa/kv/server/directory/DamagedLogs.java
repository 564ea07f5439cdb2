package io.balsa.kv.server.directory;

import io.balsa.kv.state.store.FileTree;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Keeps the latest damaged logs of a member for analysis, on the same disk as the log. Stateless. */
final class DamagedLogs {
  private static final int RETAINED = 2;
  private static final Pattern NAME = Pattern.compile("log\\.damaged-([0-9]{1,9})");

  private DamagedLogs() {}

  /** Moves the log to {@code log.damaged-N}, and retains only the latest two of these directories. */
  static void moveAside(LogLocation location, Path dataDir) throws IOException {
    Path log = location.path();
    // A directory in --wal-dir may be the root of a disk, so it can't be renamed itself.
    Path parent = location.isDefault() ? dataDir : log;
    TreeMap<Integer, Path> retained = retained(parent);
    int number = retained.isEmpty() ? 1 : retained.lastKey() + 1;
    Path aside = parent.resolve("log.damaged-" + number);
    if (!Files.exists(log)) {
      return;
    }
    if (location.isDefault()) {
      Files.move(log, aside, StandardCopyOption.ATOMIC_MOVE);
      retained.put(number, aside);
    } else if (moveFiles(log, aside)) {
      retained.put(number, aside);
    }
    while (retained.size() > RETAINED) {
      FileTree.delete(retained.pollFirstEntry().getValue());
    }
  }

  private static TreeMap<Integer, Path> retained(Path parent) throws IOException {
    TreeMap<Integer, Path> retained = new TreeMap<>();
    if (Files.exists(parent)) {
      for (Path file : list(parent)) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
          retained.put(Integer.parseInt(name.group(1)), file);
        }
      }
    }
    return retained;
  }

  /** Returns false if there were no files. */
  private static boolean moveFiles(Path from, Path to) throws IOException {
    List<Path> files = list(from).stream().filter(Files::isRegularFile).toList();
    if (files.isEmpty()) {
      return false;
    }
    Files.createDirectory(to);
    for (Path file : files) {
      Files.move(file, to.resolve(file.getFileName()), StandardCopyOption.ATOMIC_MOVE);
    }
    FileTree.force(to);
    Disk.ofSystem().force(from); // Otherwise, the files could reappear there after a power failure.
    return true;
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }
}
