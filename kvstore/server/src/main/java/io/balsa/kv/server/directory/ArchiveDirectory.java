package io.balsa.kv.server.directory;

import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * An archive in a directory, which isn't written while its volume seems to be missing. The archive would otherwise grow on the
 * member's own disk, and be lost with it. Thread-safe.
 */
public final class ArchiveDirectory implements ObjectStore {
  private final Path root;
  private final ObjectStore files;
  private final MountTables tables;
  private volatile boolean hasExisted;

  /** The files that list the volumes that should be mounted, and those that are. Both have the format of fstab(5). */
  record MountTables(Path configured, Path mounted) {}

  public ArchiveDirectory(Path root) {
    this(root, new MountTables(Path.of("/etc/fstab"), Path.of("/proc/self/mounts")));
  }

  ArchiveDirectory(Path root, MountTables tables) {
    this.root = root.toAbsolutePath().normalize();
    this.files = ObjectStore.directory(root);
    this.tables = tables;
  }

  /** Records that the cluster has archived here, so that a missing directory no longer passes as a first use. */
  public void onArchived() {
    hasExisted = true;
  }

  @Override
  public void put(String name, Bytes content) throws IOException {
    Path existing = root;
    if (!Files.isDirectory(root)) {
      existing = Optional.ofNullable(root.getParent()).orElse(root);
      if (hasExisted || !Files.isDirectory(existing)) {
        throw new IOException(
            hasExisted
                ? "the directory %s has vanished: mount its volume. If the archive is lost, create the directory, and run 'balsactl backup claim'"
                    .formatted(root)
                : "the directory %s is missing: mount its volume, or create it"
                    .formatted(existing));
      }
    }
    requireMounted(existing.toRealPath());
    files.put(name, content);
  }

  private void requireMounted(Path directory) throws IOException {
    for (Path point : mountPoints(tables.configured())) {
      // The root is always mounted, although a chroot doesn't list it.
      if (point.getParent() != null && directory.startsWith(point)) {
        List<Path> mounted = mountPoints(tables.mounted());
        if (!mounted.isEmpty() && !mounted.contains(point)) {
          throw new IOException(
              "%s is listed in %s, but isn't mounted: mount it"
                  .formatted(point, tables.configured()));
        }
      }
    }
  }

  private static List<Path> mountPoints(Path table) throws IOException {
    if (!Files.isReadable(table)) {
      return List.of();
    }
    return new String(Files.readAllBytes(table), StandardCharsets.UTF_8)
        .lines()
        .map(line -> line.strip().split("\\s+", -1))
        .filter(fields -> fields.length > 1 && !fields[0].startsWith("#"))
        .map(fields -> fields[1].replace("\\040", " "))
        .filter(point -> point.matches("/\\p{Print}*")) // Any locale can make a path of ASCII.
        .map(Path::of)
        .toList();
  }

  @Override
  public Optional<Bytes> get(String name) throws IOException {
    return files.get(name);
  }

  @Override
  public Page list(String prefix, String after, String token) throws IOException {
    return files.list(prefix, after, token);
  }

  @Override
  public void delete(String name) throws IOException {
    files.delete(name);
  }
}
