package io.balsa.raft.archive;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/** Stores each object in a file. A listing visits only the directories that can contain its names. */
record DirectoryStore(Disk disk, Path root) implements ObjectStore {
  private static final int PAGE_NAMES = 1000;

  @Override
  public void put(String name, Bytes content) throws IOException {
    Path directory = root.resolve(name.substring(0, name.lastIndexOf('/') + 1));
    if (!disk.exists(directory)) {
      disk.createDirectories(directory);
    }
    // The temporary file has a random name, because two leaders can write the same object at the
    // same time.
    Path temporary = root.resolve(name + "." + UUID.randomUUID() + ".tmp");
    try {
      try (Disk.File file = disk.open(temporary, Disk.Access.TRUNCATE)) {
        file.writeFully(content.asByteBuffer(), 0);
        file.force();
      }
      disk.rename(temporary, root.resolve(name));
    } finally {
      disk.deleteAll(temporary);
    }
    disk.force(directory);
  }

  @Override
  public Optional<Bytes> get(String name) throws IOException {
    Path file = root.resolve(name);
    try {
      if (Files.size(file) > BYTES_MAX) {
        throw new ArchiveException(name, "is too large to belong to an archive");
      }
      return Optional.of(Bytes.wrap(disk.read(file)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  @Override
  public Page list(String prefix, String after, String token) throws IOException {
    List<String> page = new ArrayList<>();
    collect(
        prefix.substring(0, prefix.lastIndexOf('/') + 1),
        prefix,
        token.isEmpty() ? after : token,
        page);
    return new Page(page, page.size() < PAGE_NAMES ? "" : page.get(page.size() - 1));
  }

  private void collect(String directory, String prefix, String after, List<String> page)
      throws IOException {
    SortedSet<String> names = new TreeSet<>();
    try {
      for (String child : disk.list(root.resolve(directory))) {
        String name = directory + child;
        if (name.startsWith(prefix) && (name + Character.MAX_VALUE).compareTo(after) > 0) {
          names.add(disk.isDirectory(root.resolve(name)) ? name + "/" : name);
        }
      }
    } catch (NoSuchFileException e) {
      return;
    }
    for (String name : names) {
      if (page.size() == PAGE_NAMES) {
        return;
      } else if (name.endsWith("/")) {
        collect(name, prefix, after, page);
      } else if (name.compareTo(after) > 0) {
        page.add(name);
      }
    }
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      for (Path at = root.resolve(name); at != null && !at.equals(root); at = at.getParent()) {
        Files.deleteIfExists(at);
      }
    } catch (DirectoryNotEmptyException e) {
      // The remaining directories contain other objects.
    }
  }
}
