package io.balsa.kv.server.directory;

import io.balsa.kv.model.StartupException;
import io.balsa.raft.file.FileLogAudit;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The directory of a member's Raft log: {@code log} among the member's other files, or in {@code --wal-dir}.
 *
 * <p>The data directory records the location and the id of the log. Therefore a start is refused if {@code --wal-dir}
 * names the wrong directory or the log's disk isn't mounted. A log that was moved is recognized by its id.
 */
final class LogLocation {
  /*
   * The file "log.location" in the data directory:
   *
   *   id=0123456789abcdef     the id in the log's file "store"; empty until the log has been created
   *   owner=%2Fdata%2F...     the directory of this file, URL-encoded; only with --wal-dir
   *   path=/fast-disk/log     the rest of the file, because a path may contain line breaks
   *
   * A directory in --wal-dir is recorded before the log is created in it. If the member crashes between these steps, no
   * id is recorded, and the next start accepts the directory even if it contains files.
   */
  static final String FILE = "log.location";

  private static final Pattern TEXT =
      Pattern.compile(
          "id=([0-9a-f]{16})?\n(?:owner=((?:[\\w.*+-]|%[0-9A-F]{2})++)\n)?path=(.+)\n",
          Pattern.DOTALL);
  private static final String NAME = "log";

  private record Recorded(Optional<String> id, Optional<Path> owner, Path path) {}

  private final Disk disk;
  private final Path files;
  private final Path path;
  private final boolean isDefault;

  private LogLocation(Disk disk, Path files, Path path, boolean isDefault) {
    this.disk = disk;
    this.files = files;
    this.path = path;
    this.isDefault = isDefault;
  }

  static LogLocation of(Disk disk, Path files, Optional<Path> walDir) {
    Path inside = files.resolve(NAME);
    Path path = walDir.map(dir -> dir.toAbsolutePath().normalize().resolve(NAME)).orElse(inside);
    boolean isDefault = path.equals(inside.toAbsolutePath().normalize()) || path.equals(inside);
    return new LogLocation(disk, files, isDefault ? inside : path, isDefault);
  }

  /** Returns the directory that the last start recorded; empty if the member has created no log yet. */
  static Optional<Path> recorded(Disk disk, Path files) throws IOException {
    return of(disk, files, Optional.empty()).read().map(Recorded::path);
  }

  Path path() {
    return path;
  }

  /** Whether the log is in the data directory. */
  boolean isDefault() {
    return isDefault;
  }

  /**
   * Checks that the directory contains the log of this member, or that the member has no log yet and the directory is
   * empty. Writes nothing.
   *
   * @throws StartupException if the check fails
   */
  void verify() throws IOException {
    Optional<Recorded> recorded = read();
    if (isDefault && recorded.map(Recorded::path).orElse(path).equals(path)) {
      return; // Opening the log detects a missing or damaged log, and self-repair replaces it.
    }
    Path last = recorded.map(Recorded::path).orElse(files.resolve(NAME));
    Optional<String> expected =
        recorded.isPresent() ? recorded.get().id() : FileLogAudit.findId(disk, last);
    Optional<String> found = FileLogAudit.findId(disk, path);
    if (expected.isEmpty()) {
      if (!last.equals(path)) {
        rejectFiles();
      }
    } else if (found.isEmpty()) {
      if (!last.equals(path) || names().isEmpty()) {
        throw new StartupException(missing(last));
      }
    } else if (!found.equals(expected)) {
      throw new StartupException(
          path
              + " contains the Raft log of another member. The log of this member was last in "
              + last
              + ": correct --wal-dir");
    }
  }

  /**
   * Throws a {@link StartupException} if this data directory is a copy, and its original still uses the log. Both have recorded the log's id.
   * If the original is gone, the directory has only moved.
   */
  void rejectLogOfOriginal() throws IOException {
    Optional<Path> original =
        read().filter(last -> last.path().equals(path)).flatMap(Recorded::owner);
    if (original.isPresent()
        && recorded(disk, original.get()).equals(Optional.of(path))
        && !disk.stat(original.get().resolve(FILE)).equals(disk.stat(files.resolve(FILE)))) {
      throw new StartupException(
          "%s is the Raft log of %s, of which %s is a copy. Copy the log too, and name the copy with --wal-dir. If the original never runs again, move it away instead"
              .formatted(path, original.get(), files));
    }
  }

  private Recorded withId(Optional<String> id) {
    return new Recorded(
        id, isDefault ? Optional.empty() : Optional.of(files.toAbsolutePath()), path);
  }

  private String missing(Path last) {
    if (last.equals(path)) {
      return "the Raft log of this member isn't in "
          + path
          + " any more. If its disk isn't mounted, mount it and start again. If the log is lost, move the data"
          + " directory away too, and start with --balsa-refill-empty-directory";
    }
    return "the Raft log of this member isn't in "
        + path
        + " but was last in "
        + last
        + ". Either start with --wal-dir="
        + last.getParent()
        + ", or move all files from there to "
        + path;
  }

  private void rejectFiles() throws IOException {
    Optional<String> unknown = names().stream().findFirst();
    if (unknown.isPresent()) {
      throw new StartupException(
          path
              + " isn't empty: it contains '"
              + unknown.get()
              + "'. Move it away if it is the log of a former member, or correct --wal-dir");
    }
  }

  private List<String> names() throws IOException {
    return disk.exists(path)
        ? disk.list(path).stream().filter(name -> !name.equals("lost+found")).toList()
        : List.of();
  }

  /** Records the location before the log is created. Does nothing if the log exists or is in the data directory. */
  void recordBeforeCreation() throws IOException {
    if (!isDefault && read().isEmpty()) {
      write(withId(Optional.empty()));
    }
  }

  /** Records the location of the open log. */
  void record() throws IOException {
    Recorded current = withId(FileLogAudit.findId(disk, path));
    if (!read().equals(Optional.of(current))) {
      write(current);
    }
  }

  /** Records that the log has moved here. Replaces even a damaged record. */
  void relocate() throws IOException {
    write(withId(FileLogAudit.findId(disk, path)));
  }

  /** Forgets the id of the log, because a new log will be created at the same location. */
  void forget() throws IOException {
    write(withId(Optional.empty()));
  }

  private Optional<Recorded> read() throws IOException {
    Path file = files.resolve(FILE);
    if (!disk.exists(file)) {
      return Optional.empty();
    }
    Matcher text = TEXT.matcher(new String(disk.read(file), StandardCharsets.UTF_8));
    if (!text.matches()) {
      throw new StartupException(
          file + " is damaged. Delete it if --wal-dir names the directory with this member's log");
    }
    return Optional.of(
        new Recorded(
            Optional.ofNullable(text.group(1)),
            Optional.ofNullable(text.group(2))
                .map(owner -> Path.of(URLDecoder.decode(owner, StandardCharsets.UTF_8))),
            files.resolve(text.group(3))));
  }

  private void write(Recorded location) throws IOException {
    String text =
        "id="
            + location.id().orElse("")
            + location
                .owner()
                .map(owner ->
                    "\nowner=" + URLEncoder.encode(owner.toString(), StandardCharsets.UTF_8))
                .orElse("")
            + "\npath="
            + (isDefault ? NAME : location.path().toString())
            + "\n";
    disk.replace(files, FILE, text.getBytes(StandardCharsets.UTF_8));
  }
}
