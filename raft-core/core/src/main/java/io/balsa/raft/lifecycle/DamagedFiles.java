package io.balsa.raft.lifecycle;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Empties one directory of a damaged member. The directory itself stays, because it may be a mount point, or a link to another volume.
 * Each method is durable on return, and can be repeated after a crash.
 */
record DamagedFiles(Disk disk, Path directory) {
  private static final int RETAINED = 2;

  /** Moves the files to {@code NAME.damaged-N}, and retains only the latest two of these directories. */
  void setAside() throws IOException {
    if (!disk.exists(directory)) {
      return;
    }
    Path collected = directory.resolve(prefix() + "tmp");
    List<String> names = dataNames();
    if (!names.isEmpty()) {
      disk.createDirectories(collected);
    }
    for (String name : names) {
      disk.rename(directory.resolve(name), collected.resolve(name));
    }
    TreeMap<Integer, Path> retained = retained();
    if (disk.exists(collected)) {
      disk.force(collected);
      disk.force(directory);
      int number = retained.isEmpty() ? 1 : retained.lastKey() + 1;
      retained.put(number, moveWithinVolume(collected, prefix() + number));
    }
    disk.force(parent()); // An interrupted call may have moved the files.
    disk.force(directory);
    while (retained.size() > RETAINED) {
      disk.deleteAll(retained.pollFirstEntry().getValue());
    }
  }

  void delete() throws IOException {
    if (disk.exists(directory)) {
      for (String name : dataNames()) {
        disk.deleteAll(directory.resolve(name));
      }
      disk.force(directory);
    }
  }

  private Path moveWithinVolume(Path collected, String name) throws IOException {
    try {
      disk.rename(collected, parent().resolve(name));
      return parent().resolve(name);
    } catch (AtomicMoveNotSupportedException e) {
      disk.rename(collected, directory.resolve(name));
      return directory.resolve(name);
    }
  }

  private List<String> dataNames() throws IOException {
    return disk.list(directory).stream()
        .filter(name -> !name.equals("lost+found") && !name.startsWith(prefix()))
        .toList();
  }

  private TreeMap<Integer, Path> retained() throws IOException {
    TreeMap<Integer, Path> retained = new TreeMap<>();
    for (Path place : List.of(parent(), directory)) {
      for (String name : disk.list(place)) {
        if (name.matches(Pattern.quote(prefix()) + "[0-9]{1,9}")) {
          retained.put(Integer.parseInt(name.substring(prefix().length())), place.resolve(name));
        }
      }
    }
    return retained;
  }

  private Path parent() {
    return directory.resolveSibling("");
  }

  private String prefix() {
    return directory.getFileName() + ".damaged-";
  }
}
