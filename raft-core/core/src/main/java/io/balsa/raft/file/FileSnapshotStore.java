package io.balsa.raft.file;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.file.SnapshotLayout.Header;
import io.balsa.raft.file.SnapshotLayout.Trailer;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import io.balsa.raft.file.format.FileStreams;
import io.balsa.raft.file.format.StoreFormatFile;
import io.balsa.raft.fileset.FilePacker;
import io.balsa.raft.fileset.FileTable;
import io.balsa.raft.fileset.FileUnpacker;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.SnapshotStore;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StreamCorruptedException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot store that keeps one file per group, plus temporary files while a new snapshot is written or received. A received
 * snapshot of files is stored unpacked. Keep the store on the file system of the state, so that a restore needn't copy these files.
 *
 * <p>Any thread may call the store, but calls for the same group must not overlap. Never interrupt a thread during a
 * call, because an interrupt closes the file. Errors and corruption are reported as a {@link StorageException} with the
 * name of the file.
 */
public final class FileSnapshotStore implements SnapshotStore {
  /*
   * The directory:
   *
   *   store              format and id of this store; every snapshot header contains the id (StoreFormatFile)
   *   LOCK               locked while the store is open
   *   0.snapshot         the committed snapshot of group 0
   *   0.snapshot.tmp     its next snapshot, while it is being written
   *   0.incoming         the same for a snapshot from a peer; remains if the transfer is interrupted
   *   0.partial          an earlier 0.incoming, from which the next transfer copies
   *   0.files/           the unpacked files of received snapshots; 0.snapshot then only lists them (ReceivedFiles)
   *
   *      state of 0.snapshot                     cause                           action
   *   1  missing                                 no snapshot was committed       report none
   *   2  valid header and trailer, correct size  committed                       read, verifying each chunk
   *   3  corrupt header, or one of another       corruption, or a file that      refuse to open it
   *      version, store or group                 was moved here
   *   4  no trailer, or wrong size               truncated after the commit      refuse to open it
   *   5  a chunk corrupt, moved or missing       corruption                      fail before returning a wrong byte
   *   6  0.snapshot.tmp exists                   a crash while writing           delete it
   *   7  0.incoming or 0.partial exists          an interrupted transfer         read up to the first damage
   *   8  0.files has files that it doesn't list  an interrupted transfer         reuse or delete them
   *   9  a listed file is missing or truncated   corruption                      refuse to open it
   *
   * A commit writes 0.snapshot.tmp, calls fsync for this file, renames it to 0.snapshot, and calls fsync for the
   * directory. The rename replaces the previous snapshot atomically, so either the previous or the new snapshot exists
   * after a crash. Readers of the previous snapshot can finish, because the operating system keeps its data until they
   * close the file.
   *
   * Without the fsync of the file, the new name could refer to lost data. Without the fsync of the directory, the log
   * could be compacted before the new name is durable (traps D1, S4).
   */
  private static final String SUFFIX = ".snapshot";
  private static final String TEMPORARY_SUFFIX = SUFFIX + ".tmp";

  private final Disk disk;
  private final Path directory;
  private final Closeable lock;
  private final long storeId;
  private final Map<GroupId, FileWriter> openWriters = new ConcurrentHashMap<>();
  private final Map<GroupId, UnpackingWriter> unpacking = new ConcurrentHashMap<>();

  /** The content of a new snapshot file. */
  private enum Content {
    LOCAL,
    RECEIVED,
    MANIFEST
  }

  private FileSnapshotStore(Disk disk, Path directory, Closeable lock, long storeId) {
    this.disk = disk;
    this.directory = directory;
    this.lock = lock;
    this.storeId = storeId;
  }

  /**
   * Opens or creates a store. Deletes the remains of uncommitted snapshots, except partial snapshots.
   *
   * @throws StorageException if the directory can't be read or written, is in use, or has a different format
   */
  public static FileSnapshotStore at(Path directory) {
    return on(Disk.ofSystem(), directory);
  }

  /** Like {@link #at}, but uses the given file system. Only for Balsa's tests, because {@link Disk} isn't exported. */
  @SuppressWarnings("exports")
  @Internal
  public static FileSnapshotStore on(Disk disk, Path directory) {
    try {
      disk.createDirectories(directory);
      Closeable lock =
          disk.lock(directory.resolve("LOCK"))
              .orElseThrow(() -> new StorageException(directory + " is in use by another store"));
      try {
        long storeId = identify(disk, directory);
        deleteTemporaryFiles(disk, directory);
        // A previous process may have crashed between a rename and the fsync of the directory.
        disk.force(directory);
        return new FileSnapshotStore(disk, directory, lock, storeId);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw new StorageException("can't open the snapshots in " + directory + ": " + e, e);
    }
  }

  private static long identify(Disk disk, Path directory) throws IOException {
    List<String> committed = named(disk, directory, SUFFIX);
    StoreFormatFile format =
        StoreFormatFile.open(disk, directory, StoreFormatFile.Kind.SNAPSHOTS, !committed.isEmpty());
    if (format.isNew()) {
      format.markCreated();
    }
    return format.id();
  }

  private static List<String> named(Disk disk, Path directory, String suffix) throws IOException {
    return disk.list(directory).stream().filter(name -> name.endsWith(suffix)).toList();
  }

  @Override
  public Optional<SnapshotMeta> latest(GroupId group) {
    Path file = committedFile(group);
    try {
      return disk.exists(file) ? Optional.of(metaOf(file, group)) : Optional.empty();
    } catch (IOException e) {
      throw failure(file, e);
    }
  }

  private SnapshotMeta metaOf(Path file, GroupId group) throws IOException {
    try (Disk.File opened = disk.open(file, Disk.Access.READ)) {
      Header header = readHeader(file, group, stream(opened));
      checkSize(opened, header);
      return header.meta();
    }
  }

  @Override
  public Writer create(GroupId group, SnapshotMeta meta) {
    return begin(group, new FileWriter(group, meta, Content.LOCAL));
  }

  @Override
  public Writer receive(GroupId group, SnapshotMeta meta) {
    sweep(group, false);
    return begin(group, new FileWriter(group, meta, Content.RECEIVED));
  }

  @Override
  public Optional<Writer> receiveFiles(
      GroupId group, SnapshotMeta meta, Bytes head, long totalBytes) {
    return FileTable.find(head, totalBytes).map(table -> beginUnpacking(group, meta, table));
  }

  private Writer beginUnpacking(GroupId group, SnapshotMeta meta, FileTable table) {
    discardWriters(group);
    deletePartialStreams(group);
    sweep(group, true);
    try {
      UnpackingWriter writer = new UnpackingWriter(group, meta, table);
      unpacking.put(group, writer);
      return writer;
    } catch (IOException e) {
      throw failure(filesOf(group).root(), e);
    }
  }

  private ReceivedFiles filesOf(GroupId group) {
    return new ReceivedFiles(disk, directory.resolve(group.value() + ".files"));
  }

  private void sweep(GroupId group, boolean keepsIncoming) {
    ReceivedFiles files = filesOf(group);
    try {
      if (disk.exists(files.root())) {
        files.sweep(latest(group), keepsIncoming);
      }
    } catch (IOException e) {
      throw failure(files.root(), e);
    }
  }

  private void discardWriters(GroupId group) {
    Optional.ofNullable(openWriters.remove(group)).ifPresent(FileWriter::discard);
    Optional.ofNullable(unpacking.get(group)).ifPresent(UnpackingWriter::close);
  }

  private Writer begin(GroupId group, FileWriter writer) {
    discardWriters(group);
    openWriters.put(group, writer);
    writer.begin();
    return writer;
  }

  @Override
  public Optional<InputStream> openPartial(GroupId group) {
    UnpackingWriter writer = unpacking.get(group);
    if (writer != null) {
      return Optional.of(writer.partial.open());
    }
    Path file = partialFile(group);
    try {
      if (!openWriters.containsKey(group) && disk.exists(incomingFile(group))) {
        keepBetterPartial(group);
      }
      if (!disk.exists(file)) {
        // Reports leftover unpacked files as an empty partial snapshot, so that they are eventually
        // deleted. They can be read only during a transfer.
        return disk.exists(filesOf(group).root())
            ? Optional.of(InputStream.nullInputStream())
            : Optional.empty();
      }
      DataInputStream in = stream(disk.open(file, Disk.Access.READ));
      try {
        return Optional.of(SnapshotInput.ofPartial(file, in, SnapshotLayout.readHeader(in)));
      } catch (IOException damaged) {
        in.close();
        return Optional.of(InputStream.nullInputStream());
      }
    } catch (IOException e) {
      throw failure(file, e);
    }
  }

  /** Keeps the newer of two partial snapshots, unless it is a shorter part of the same snapshot as the older one. */
  private void keepBetterPartial(GroupId group) throws IOException {
    boolean isCopy;
    try (Disk.File older = disk.open(partialFile(group), Disk.Access.READ);
        Disk.File newer = disk.open(incomingFile(group), Disk.Access.READ)) {
      isCopy =
          newer.size() < older.size()
              && SnapshotLayout.readHeader(stream(newer))
                  .equals(SnapshotLayout.readHeader(stream(older)));
    } catch (IOException missingOrDamaged) {
      isCopy = false;
    }
    if (isCopy) {
      disk.delete(incomingFile(group));
    } else {
      disk.rename(incomingFile(group), partialFile(group));
    }
  }

  @Override
  public void deletePartial(GroupId group) {
    deletePartialStreams(group);
    sweep(group, false);
  }

  private void deletePartialStreams(GroupId group) {
    deleteIfExists(incomingFile(group));
    deleteIfExists(partialFile(group));
  }

  private void deleteIfExists(Path file) {
    try {
      if (disk.exists(file)) {
        disk.delete(file);
      }
    } catch (IOException e) {
      throw failure(file, e);
    }
  }

  @Override
  public InputStream open(GroupId group, SnapshotMeta meta) {
    Path file = committedFile(group);
    try {
      if (!disk.exists(file)) {
        throw new DataCorruptionException(group + " has no snapshot in " + directory);
      }
      DataInputStream in = stream(disk.open(file, Disk.Access.READ));
      try {
        Header header = readHeader(file, group, in);
        if (!header.meta().equals(meta)) {
          throw new DataCorruptionException(
              file + " covers entries through " + header.meta().last() + ", not " + meta.last());
        }
        InputStream content = new SnapshotInput(file, in, header);
        if (!header.isManifest()) {
          return content;
        }
        try (DataInputStream manifest = new DataInputStream(content)) {
          return filesOf(group).open(meta, manifest);
        }
      } catch (IOException | RuntimeException e) {
        in.close();
        throw e;
      }
    } catch (IOException e) {
      throw failure(file, e);
    }
  }

  @Override
  public void delete(GroupId group) {

    Path file = committedFile(group);
    try {
      if (disk.exists(file)) {
        disk.delete(file);
        disk.force(directory);
      }
    } catch (IOException e) {
      throw new StorageException("can't delete " + file + ": " + e.getMessage(), e);
    }
    sweep(group, true);
  }

  @Override
  public void close() {
    openWriters.values().forEach(FileWriter::close);
    unpacking.values().forEach(UnpackingWriter::close);
    FileCalls.run("unlock", directory, lock::close);
  }

  private static void deleteTemporaryFiles(Disk disk, Path directory) throws IOException {
    for (String leftover : named(disk, directory, TEMPORARY_SUFFIX)) {
      disk.delete(directory.resolve(leftover));
    }
  }

  private Path committedFile(GroupId group) {
    return directory.resolve(group.value() + SUFFIX);
  }

  private Path temporaryFile(GroupId group) {
    return directory.resolve(group.value() + TEMPORARY_SUFFIX);
  }

  private Path incomingFile(GroupId group) {
    return directory.resolve(group.value() + ".incoming");
  }

  private Path partialFile(GroupId group) {
    return directory.resolve(group.value() + ".partial");
  }

  private static DataInputStream stream(Disk.File file) {
    return new DataInputStream(
        new BufferedInputStream(FileStreams.input(file), SnapshotLayout.CHUNK_BYTES_MAX));
  }

  private Header readHeader(Path file, GroupId group, DataInputStream in) throws IOException {
    Header header = SnapshotLayout.readHeader(in);
    if (header.storeId() != storeId) {
      throw new DataCorruptionException(file + " belongs to another snapshot store");
    }
    if (!header.group().equals(group)) {
      throw new DataCorruptionException(
          file + " is a snapshot of " + header.group() + ", not " + group);
    }
    return header;
  }

  /** Detects a truncated file before the state machine starts to restore it. */
  private static void checkSize(Disk.File file, Header header) throws IOException {
    long trailerAt = file.size() - SnapshotLayout.TRAILER_BYTES;
    if (trailerAt < header.sizeBytes()) {
      throw SnapshotLayout.damaged("is truncated at offset " + file.size());
    }
    ByteBuffer encoded = ByteBuffer.allocate(SnapshotLayout.TRAILER_BYTES);
    file.readFully(encoded, trailerAt);
    byte[] counts = Arrays.copyOfRange(encoded.array(), 4, SnapshotLayout.TRAILER_BYTES);
    if (encoded.hasRemaining() || encoded.getInt(0) != 0) {
      throw SnapshotLayout.damaged("has a damaged trailer at offset " + trailerAt);
    }
    Trailer trailer = SnapshotLayout.decodeTrailer(header.crc(), counts);
    if (trailer.fileSize(header) != file.size()) {
      throw SnapshotLayout.damaged(
          "has a size of " + file.size() + " bytes, which doesn't match its trailer");
    }
  }

  private static StorageException failure(Path file, IOException cause) {
    String message = file + " " + cause.getMessage();
    return DataCorruptionException.findIn(cause).isPresent()
        ? new DataCorruptionException(message, cause)
        : StorageException.ofRepeatable(message, cause);
  }

  /** An uncommitted snapshot of files. It is committed together with its manifest. */
  private final class UnpackingWriter implements Writer {
    private final GroupId group;
    private final SnapshotMeta meta;
    private final FileTable table;
    private final ReceivedFiles files;
    private final FilePacker partial;
    private final FileUnpacker unpacker;
    private int flushedFiles;
    private long size;

    private UnpackingWriter(GroupId group, SnapshotMeta meta, FileTable table) throws IOException {
      this.group = group;
      this.meta = meta;
      this.table = table;
      this.files = filesOf(group);
      this.partial = files.begin(table);
      this.unpacker = new FileUnpacker(table, files::write);
    }

    @Override
    public void write(Bytes chunk) {
      checkOpen();
      Bytes afterTable = size == 0 ? chunk.slice(table.encodedBytes()) : chunk;
      try {
        unpacker.unpack(new ByteArrayInputStream(afterTable.toByteArray()));
        size += chunk.size();
      } catch (IOException e) {
        throw failed(e);
      }
    }

    @Override
    public long size() {
      return size;
    }

    @Override
    public Optional<Runnable> nextFlush() {
      List<FileTable.Part> parts = table.parts().subList(flushedFiles, unpacker.completeFiles());
      flushedFiles += parts.size();
      return parts.isEmpty() ? Optional.empty() : Optional.of(() -> flush(parts));
    }

    private void flush(List<FileTable.Part> parts) {
      try {
        files.flush(parts);
      } catch (IOException e) {
        throw failed(e);
      }
    }

    @Override
    public void commit() {
      checkOpen();
      try {
        Bytes manifest = files.complete(meta, table, unpacker.finish());
        try (Writer writer = begin(group, new FileWriter(group, meta, Content.MANIFEST))) {
          writer.write(manifest);
          writer.commit();
        }
      } catch (IOException e) {
        throw failed(e);
      }
    }

    @Override
    public void close() {
      unpacking.remove(group, this);
      try {
        unpacker.close();
      } catch (IOException e) {
        throw failed(e);
      }
    }

    private void checkOpen() {
      Invariant.check(
          equals(unpacking.get(group)),
          "%s: the snapshot was already committed or discarded",
          group);
    }

    /**
     * Wraps a failure. Corrupt bytes from a peer yield a retryable exception, which ends only the transfer, because they don't
     * indicate a fault of this node's disk.
     */
    private StorageException failed(IOException cause) {
      return cause instanceof StreamCorruptedException
          ? new StorageException.Retryable(String.valueOf(cause.getMessage()), cause)
          : failure(files.root(), cause);
    }
  }

  /** An uncommitted snapshot. The output stays open until the commit or {@link #discard}. */
  private final class FileWriter implements Writer {
    private final GroupId group;
    private final SnapshotMeta meta;
    private final boolean isReceived;
    private final boolean isManifest;
    private final Path path;
    private @Nullable SnapshotOutput output;
    private long size;

    private FileWriter(GroupId group, SnapshotMeta meta, Content content) {
      this.isReceived = content == Content.RECEIVED;
      this.isManifest = content == Content.MANIFEST;
      this.path = isReceived ? incomingFile(group) : temporaryFile(group);
      this.group = group;
      this.meta = meta;
    }

    private void begin() {
      try {
        Disk.File file = disk.open(path, Disk.Access.TRUNCATE);
        try {
          output =
              new SnapshotOutput(
                  file, SnapshotLayout.encodeHeader(storeId, group, meta, isManifest));
        } catch (IOException | RuntimeException e) {
          file.close();
          throw e;
        }
      } catch (IOException e) {
        throw failure(path, e);
      }
    }

    @Override
    public void write(Bytes chunk) {
      try {
        output().write(chunk);
        if (isReceived) {
          output().flush();
        }
        size += chunk.size();
      } catch (IOException e) {
        throw failure(path, e);
      }
    }

    @Override
    public long size() {
      return size;
    }

    @Override
    public void commit() {
      try (SnapshotOutput finished = output()) {
        finished.finish();
      } catch (IOException e) {
        throw failure(path, e);
      }
      try {
        Failpoints.at(RaftFailpoint.SNAPSHOT_FILE_BEFORE_RENAME);
        disk.rename(path, committedFile(group));
        Failpoints.at(RaftFailpoint.SNAPSHOT_FILE_AFTER_RENAME);
        disk.force(directory);
      } catch (IOException e) {
        // Never retryable: it is unknown whether a restart would find the old snapshot or the new
        // one.
        throw new StorageException(path + " " + e.getMessage(), e);
      }
      output = null;
      openWriters.remove(group, this);
    }

    @Override
    public void close() {
      if (output == null) {
        return;
      }
      discard();
      openWriters.remove(group, this);
      if (!isReceived) {
        deleteIfExists(path);
      }
    }

    /** Closes the file without deleting it. */
    private void discard() {
      SnapshotOutput discarded = output;
      output = null;
      if (discarded != null) {
        try {
          discarded.close();
        } catch (IOException e) {
          throw failure(path, e);
        }
      }
    }

    private SnapshotOutput output() {
      SnapshotOutput current = output;
      if (current == null) {
        throw new Invariant.Violation(
            group
                + ": the snapshot that ends at "
                + meta.last()
                + " was already committed or discarded");
      }
      return current;
    }
  }
}
