package io.balsa.raft.lifecycle;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Empties one directory of a damaged member. The directory itself stays, because it may be a mount point, or a link to another volume.
 * Each method is durable on return, and can be repeated after a crash.
 */
record DamagedFiles(Disk disk, Path directory) {
  private static final String DAMAGED = ".damaged-";
  private static final String KEPT = ".kept-";
  private static final int DAMAGED_MAX = 2;

  /** Moves the files to {@code NAME.damaged-N}, and retains only the latest two of these directories. */
  void setAside() throws IOException {
    moveTo(prefix(DAMAGED) + (lastNumber(DAMAGED) + 1));
    TreeMap<Integer, Path> copies = copies(DAMAGED);
    while (copies.size() > DAMAGED_MAX) {
      disk.deleteAll(copies.pollFirstEntry().getValue());
    }
  }

  /** Moves the files to {@code NAME.kept-N}, which only an operator deletes. */
  void keep(int number) throws IOException {
    moveTo(prefix(KEPT) + number);
  }

  /** Returns the directories {@code NAME.kept-N}. */
  List<Path> kept() throws IOException {
    return List.copyOf(copies(KEPT).values());
  }

  /** Returns false if there are files to {@linkplain #keep keep}, but other files already have this number. */
  boolean canKeep(int number) throws IOException {
    return !copies(KEPT).containsKey(number) || dataNames().isEmpty();
  }

  /** Returns the highest number of a directory {@code NAME.kept-N}; 0 if there is none. */
  int lastKeptNumber() throws IOException {
    return lastNumber(KEPT);
  }

  void delete() throws IOException {
    if (disk.exists(directory)) {
      for (String name : dataNames()) {
        disk.deleteAll(directory.resolve(name));
      }
      disk.force(directory);
    }
  }

  /** Collects the files in a temporary directory, and then renames it. A directory with its final name is therefore complete. */
  private void moveTo(String copy) throws IOException {
    if (!disk.exists(directory)) {
      return;
    }
    Path collected = directory.resolve(prefix(DAMAGED) + "tmp");
    List<String> names = dataNames();
    if (!Collections.disjoint(names, namesIn(collected))) {
      // An operator has cancelled an interrupted repair, and the host has created new files since.
      throw new IOException(
          collected
              + " has the files of a cancelled repair, which this one would overwrite. Move that folder elsewhere, and start again");
    }
    if (!names.isEmpty()) {
      disk.createDirectories(collected);
    }
    for (String name : names) {
      disk.rename(directory.resolve(name), collected.resolve(name));
    }
    if (disk.exists(collected)) {
      disk.force(collected);
      disk.force(directory);
      renameWithinVolume(collected, copy);
    }
    disk.force(parent()); // An interrupted call may have moved the files.
    disk.force(directory);
  }

  private void renameWithinVolume(Path collected, String name) throws IOException {
    try {
      disk.rename(collected, parent().resolve(name));
    } catch (AtomicMoveNotSupportedException e) {
      disk.rename(collected, directory.resolve(name));
    }
  }

  /** Returns the names in the directory, without the folders of earlier repairs and of the file system. */
  List<String> dataNames() throws IOException {
    return namesIn(directory).stream()
        .filter(name -> !name.equals("lost+found"))
        .filter(name -> !name.startsWith(prefix(DAMAGED)) && !name.startsWith(prefix(KEPT)))
        .toList();
  }

  private int lastNumber(String kind) throws IOException {
    TreeMap<Integer, Path> copies = copies(kind);
    return copies.isEmpty() ? 0 : copies.lastKey();
  }

  private TreeMap<Integer, Path> copies(String kind) throws IOException {
    String prefix = prefix(kind);
    TreeMap<Integer, Path> copies = new TreeMap<>();
    for (Path place : List.of(parent(), directory)) {
      for (String name : namesIn(place)) {
        if (name.matches(Pattern.quote(prefix) + "[0-9]{1,9}")) {
          copies.put(Integer.parseInt(name.substring(prefix.length())), place.resolve(name));
        }
      }
    }
    return copies;
  }

  private List<String> namesIn(Path place) throws IOException {
    return disk.exists(place) ? disk.list(place) : List.of();
  }

  private Path parent() {
    return directory.resolveSibling("");
  }

  private String prefix(String kind) {
    return directory.getFileName() + kind;
  }
}
