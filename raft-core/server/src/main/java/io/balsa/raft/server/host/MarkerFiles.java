package io.balsa.raft.server.host;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A directory with at most one small text file for each group, named by the group's id. Changes block, are durable on return, and
 * throw a {@link StorageException} if the disk fails. Changes for the same group must not overlap; reads use a cache, and are thread-safe.
 */
final class MarkerFiles {
  private static final Pattern NAME = Pattern.compile("(\\d{1,18})(\\.diverged|\\.outvoted)*");

  /**
   * A suffix of a file's name. It records a fact about the group when a full disk has no room for another file: a rename usually
   * needs no free space.
   */
  enum Flag {
    DIVERGED(".diverged"),
    OUTVOTED(".outvoted");

    private final String suffix;

    Flag(String suffix) {
      this.suffix = suffix;
    }
  }

  private interface Change {
    void run() throws IOException;
  }

  private final Disk disk;
  private final Path directory;
  private final SortedMap<Long, String> contents = new ConcurrentSkipListMap<>();

  /** The name of each group's file, with its flags. */
  private final Map<Long, String> names = new ConcurrentHashMap<>();

  /** Reads the files. Creates the directory if necessary. */
  MarkerFiles(Disk disk, Path directory) throws IOException {
    this.disk = disk;
    this.directory = directory;
    disk.createDirectories(directory);
    for (String file : disk.list(directory)) {
      Matcher name = NAME.matcher(file);
      if (name.matches()) {
        long group = Long.parseLong(name.group(1));
        contents.put(group, Bytes.wrap(disk.read(directory.resolve(file))).toUtf8());
        names.put(group, file);
      }
    }
  }

  /** Returns a live view of the files' texts, by group id. */
  SortedMap<Long, String> contents() {
    return Collections.unmodifiableSortedMap(contents);
  }

  boolean contains(long group) {
    return contents.containsKey(group);
  }

  Path path(long group) {
    return directory.resolve(name(group));
  }

  void putIfAbsent(long group, String text) {
    if (!contains(group)) {
      put(group, text);
    }
  }

  void put(long group, String text) {
    apply(() -> disk.replace(directory, name(group), Bytes.utf8(text).toByteArray()));
    contents.put(group, text);
  }

  /** Deletes the group's file, if any, and with it the flags. */
  void remove(long group) {
    if (contains(group)) {
      apply(() -> {
        disk.deleteAll(path(group));
        disk.force(directory);
      });
      contents.remove(group);
      names.remove(group);
    }
  }

  boolean hasFlag(long group, Flag flag) {
    return name(group).contains(flag.suffix);
  }

  /** Returns the groups that have this flag. */
  List<Long> flagged(Flag flag) {
    return contents.keySet().stream().filter(group -> hasFlag(group, flag)).toList();
  }

  /** Sets or clears a flag. Has no effect if the group has no file. */
  void setFlag(long group, Flag flag, boolean isSet) {
    if (contains(group) && hasFlag(group, flag) != isSet) {
      String renamed = isSet ? name(group) + flag.suffix : name(group).replace(flag.suffix, "");
      apply(() -> {
        disk.rename(path(group), directory.resolve(renamed));
        names.put(group, renamed);
        disk.force(directory);
      });
    }
  }

  private String name(long group) {
    return names.getOrDefault(group, Long.toString(group));
  }

  private void apply(Change change) {
    try {
      change.run();
    } catch (IOException e) {
      throw new StorageException("can't use " + directory + ": " + e, e);
    }
  }
}
