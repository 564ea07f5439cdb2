package io.balsa.raft.file.format;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The file {@code store} in the directory of a log store or snapshot store. It contains the store's format and id. The
 * checksums in the store's other files also cover this id, so that a file from a different store is detected. Not
 * thread-safe.
 *
 * <pre>
 *      store     store.new     other   cause                      action
 *   K  missing   none, torn    none    new store                  write store.new, then the store's first file
 *   L  missing   valid         any     crash during the creation  continue with the same id; nothing was acknowledged
 *   M  valid     any           any     existing store             read it; its files must be complete
 *   N  missing   none, torn    some    store was lost             refuse
 *   O  corrupt   any           any     corruption                 refuse
 *   P  another format          any     another version of Balsa   refuse
 * </pre>
 *
 * <p>{@code store.new} is renamed to {@code store} when the store's first file is durable. If the file {@code store} of
 * a log exists but all segments are missing, the node refuses to start: with an empty log, it could vote twice in the
 * same term.
 */
public final class StoreFormatFile {
  private static final Pattern TEXT =
      Pattern.compile(
          "((balsa [a-z ]+), format (\\d{1,9})(?:, id ([0-9a-f]{16}))?)(?:, checksum ([0-9a-f]{8}))?\n");
  private static final int BYTES_MAX = 200;
  private static final String UNCHANGED = ". Nothing was written";

  private final Disk disk;
  private final Path directory;
  private final Kind kind;
  private long id;
  private boolean isNew;

  /** The kinds of stores, each with its name in the file, and the only format that this version reads. */
  public enum Kind {
    FILE_LOG("balsa file log", 9),
    SNAPSHOTS("balsa snapshots", 6),
    ROCKSDB_LOG("balsa rocksdb log", 7);

    private final String label;
    private final int format;

    Kind(String label, int format) {
      this.label = label;
      this.format = format;
    }

    public int format() {
      return format;
    }
  }

  private StoreFormatFile(Disk disk, Path directory, Kind kind) {
    this.disk = disk;
    this.directory = directory;
    this.kind = kind;
  }

  /**
   * @param hasContent whether the directory contains other files of a store
   * @throws StorageException if row N, O or P of the table above applies; the directory is then left unchanged
   */
  public static StoreFormatFile open(Disk disk, Path directory, Kind kind, boolean hasContent)
      throws IOException {
    StoreFormatFile file = new StoreFormatFile(disk, directory, kind);
    Path store = directory.resolve("store");
    Path unfinished = directory.resolve("store.new");
    if (disk.exists(store)) { // rows M, O, P
      file.id =
          file.read(store)
              .orElseThrow(
                  () -> new DataCorruptionException(store + " is damaged at offset 0" + UNCHANGED));
      return file;
    }
    Optional<Long> unfinishedId =
        disk.exists(unfinished) ? file.read(unfinished) : Optional.empty();
    if (unfinishedId.isEmpty() && hasContent) { // row N
      throw new DataCorruptionException(
          store
              + " is missing, although "
              + directory
              + " contains other files of the store"
              + UNCHANGED);
    }
    file.id = unfinishedId.isPresent() ? unfinishedId.get() : disk.newStoreId();
    file.isNew = true;
    // After a crash during the creation (row L above), store.new may not be durable yet, so it is
    // written again. It isn't truncated first, because a crash could then lose the id.
    file.write(unfinished, unfinishedId.isPresent() ? Disk.Access.WRITE : Disk.Access.TRUNCATE);
    disk.force(directory);
    return file;
  }

  /**
   * Returns the kind of the store in a directory; empty if its file is missing or damaged. Takes no lock, and writes nothing.
   *
   * @throws UnsupportedFormatException if the store has another format than this version reads
   */
  public static Optional<Kind> findKind(Disk disk, Path directory) throws IOException {
    Path store = directory.resolve("store");
    Matcher parts = disk.exists(store) ? parse(disk, store).orElse(null) : null;
    for (Kind kind : Kind.values()) {
      if (parts != null && parts.group(2).equals(kind.label)) {
        requireFormat(store, parts, kind);
        return Optional.of(kind);
      }
    }
    return Optional.empty();
  }

  private static void requireFormat(Path path, Matcher parts, Kind kind) {
    UnsupportedFormatException.check(
        path.toString(), "format", Integer.parseInt(parts.group(3)), kind.format);
  }

  /** Returns the id of the store in a directory, in hexadecimal. Empty if its file is missing or damaged. */
  public static Optional<String> findId(Disk disk, Path directory) throws IOException {
    Path store = directory.resolve("store");
    return disk.exists(store) ? parse(disk, store).map(parts -> parts.group(4)) : Optional.empty();
  }

  private static Optional<Matcher> parse(Disk disk, Path path) throws IOException {
    String text;
    try (Disk.File file = disk.open(path, Disk.Access.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate(BYTES_MAX);
      file.readFully(bytes, 0);
      text = new String(bytes.array(), 0, bytes.position(), StandardCharsets.ISO_8859_1);
    }
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    boolean checked = parts.group(5) != null;
    if (checked && Integer.parseUnsignedInt(parts.group(5), 16) != checksum(parts.group(1))) {
      return Optional.empty();
    }
    return Optional.of(parts);
  }

  private Optional<Long> read(Path path) throws IOException {
    Matcher parts = parse(disk, path).orElse(null);
    if (parts == null) {
      return Optional.empty();
    }
    if (!parts.group(2).equals(kind.label)) {
      throw new StorageException(
          path + " contains '" + parts.group(2) + "', not '" + kind.label + "'" + UNCHANGED);
    }
    requireFormat(path, parts, kind);
    return parts.group(5) != null && parts.group(4) != null
        ? Optional.of(Long.parseUnsignedLong(parts.group(4), 16))
        : Optional.empty();
  }

  private void write(Path path, Disk.Access access) throws IOException {
    String text = String.format("%s, format %d, id %016x", kind.label, kind.format, id);
    String line = String.format("%s, checksum %08x\n", text, checksum(text));
    try (Disk.File file = disk.open(path, access)) {
      file.writeFully(ByteBuffer.wrap(line.getBytes(StandardCharsets.ISO_8859_1)), 0);
      file.force();
    }
  }

  private static int checksum(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.ISO_8859_1));
    return (int) crc.getValue();
  }

  public long id() {
    return id;
  }

  /** Returns whether the store is still being created, so that its first data file may be missing. */
  public boolean isNew() {
    return isNew;
  }

  /** Completes the creation of the store. From now on, a missing first file is reported as corruption. */
  public void markCreated() throws IOException {
    disk.rename(directory.resolve("store.new"), directory.resolve("store"));
    disk.force(directory);
    isNew = false;
  }
}
