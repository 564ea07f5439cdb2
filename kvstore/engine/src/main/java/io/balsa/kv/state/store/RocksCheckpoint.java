package io.balsa.kv.state.store;

import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot or backup of a RocksDB store. Its files are hard links in a checkpoint directory. They are streamed one after
 * another with bounded memory. Not thread-safe.
 */
final class RocksCheckpoint implements Snapshot, StoreBackup {
  /*
   *   +-----------+-----------+-----------------------------------------------+-----
   *   | magic (8) | files (4) | name (UTF) | size (8) | bytes ... | CRC32C (4) | ...
   *   +-----------+-----------+-----------------------------------------------+-----
   *                             per file, ordered by name; the CRC covers the bytes
   */
  private static final long MAGIC = 0x42414c53414b5631L; // "BALSAKV1"
  private static final int FILES_MAX = 1_000_000;
  private static final int CHUNK_BYTES = 1 << 16;

  /** The allowed file names: without path separators, so that a snapshot can't write to other directories. */
  private static final Pattern FILE_NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,200}");

  private final Path dir;

  RocksCheckpoint(Path dir) {
    this.dir = dir;
  }

  @Override
  public List<Part> parts() {
    try {
      return listParts();
    } catch (IOException e) {
      throw new StorageException("can't list the backup in " + dir, e);
    }
  }

  private List<Part> listParts() throws IOException {
    List<Part> parts = new ArrayList<>();
    try (Stream<Path> entries = Files.list(dir)) {
      for (Path file : entries.sorted().toList()) {
        String name = file.getFileName().toString();
        parts.add(new Part(name, Files.size(file), () -> ChecksummedFiles.open(file)));
      }
      return parts;
    }
  }

  @Override
  public void writeTo(DataOutputStream sink) throws IOException {
    try (InputStream content = new Content(listParts())) {
      content.transferTo(sink);
    }
  }

  @Override
  public Optional<InputStream> open() throws IOException {
    return Optional.of(new Content(listParts()));
  }

  /** Alternates between the files and the fields that separate them. Only the current file is open. */
  private static final class Content extends InputStream {
    private final Iterator<Part> parts;
    private final CRC32C crc = new CRC32C();
    private InputStream fields;
    private @Nullable InputStream file;

    Content(List<Part> parts) throws IOException {
      this.parts = parts.iterator();
      this.fields = nextFile(ByteBuffer.allocate(12).putLong(MAGIC).putInt(parts.size()));
    }

    /** Opens the next file, if any. Returns the preceding fields, followed by the file's name and size. */
    private InputStream nextFile(ByteBuffer preceding) throws IOException {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      DataOutputStream out = new DataOutputStream(bytes);
      out.write(preceding.array());
      if (parts.hasNext()) {
        Part part = parts.next();
        out.writeUTF(part.name());
        out.writeLong(part.bytes());
        crc.reset();
        file = new CheckedInputStream(part.content().open(), crc);
      }
      return new ByteArrayInputStream(bytes.toByteArray());
    }

    @Override
    public int read() throws IOException {
      byte[] one = readNBytes(1);
      return one.length == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (fields.available() == 0 && file != null) {
        // The JDK keeps a direct buffer of the size of the largest read for each thread.
        int count = file.read(into, offset, Math.min(length, CHUNK_BYTES));
        if (count >= 0) {
          return count;
        }
        close();
        fields = nextFile(ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()));
      }
      return fields.read(into, offset, length);
    }

    @Override
    public void close() throws IOException {
      if (file != null) {
        file.close();
        file = null;
      }
    }
  }

  /** Durably writes the files of a received snapshot into an empty directory. */
  static void receive(DataInputStream source, Path target) throws IOException {
    if (source.readLong() != MAGIC) {
      throw new IOException("not a snapshot of a RocksDB store");
    }
    int files = source.readInt();
    if (files < 1 || files > FILES_MAX) {
      throw new IOException("the snapshot is damaged: invalid number of files " + files);
    }
    for (int i = 0; i < files; i++) {
      receiveFile(source, target);
    }
    FileTree.force(target);
  }

  private static void receiveFile(DataInputStream source, Path target) throws IOException {
    String name = source.readUTF();
    if (!FILE_NAME.matcher(name).matches()) {
      throw new IOException("the snapshot is damaged: invalid file name");
    }
    long size = source.readLong();
    if (size < 0) {
      throw new IOException("the snapshot is damaged: " + name + " has the invalid size " + size);
    }
    Path file = target.resolve(name);
    int computed;
    try (OutputStream out =
        Files.newOutputStream(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      computed = copy(source, out, size);
    }
    if (computed != source.readInt()) {
      throw new IOException("the snapshot is damaged: checksum mismatch in " + name);
    }
    FileTree.force(file);
  }

  /** Copies exactly {@code size} bytes and returns their CRC32C. */
  private static int copy(InputStream in, OutputStream out, long size) throws IOException {
    CRC32C crc = new CRC32C();
    byte[] chunk = new byte[CHUNK_BYTES];
    long left = size;
    while (left > 0) {
      int read = in.read(chunk, 0, (int) Math.min(left, chunk.length));
      if (read < 0) {
        throw new IOException(
            "the snapshot is truncated: " + left + " bytes of a file are missing");
      }
      crc.update(chunk, 0, read);
      out.write(chunk, 0, read);
      left -= read;
    }
    return (int) crc.getValue();
  }

  @Override
  public void close() {
    try {
      FileTree.delete(dir);
    } catch (IOException e) {
      throw new StorageException("can't delete the snapshot in " + dir, e);
    }
  }
}
