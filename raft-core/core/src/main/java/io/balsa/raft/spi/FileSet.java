package io.balsa.raft.spi;

import io.balsa.raft.model.StorageException;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Implements {@link Snapshot#ofFiles} and {@link Snapshot#restoreFiles}. */
final class FileSet implements Snapshot {
  /*
   *   +-----------+-----------+-----------------------------------------------+-----
   *   | magic (8) | files (4) | name (UTF) | size (8) | bytes ... | CRC32C (4) | ...
   *   +-----------+-----------+-----------------------------------------------+-----
   *                             per file, ordered by name; the CRC covers name, size and bytes
   *
   * The magic is repeated after the last file.
   */
  private static final long MAGIC = 0x42414c5341465331L; // "BALSAFS1"
  private static final int HEADER_BYTES = 12;
  private static final int FILES_MAX = 1_000_000;

  /** The JDK keeps a direct buffer of the size of the largest read for each thread. */
  private static final int READ_BYTES_MAX = 1 << 16;

  /** Excludes path separators and {@code ..}, so that a snapshot can't write to other directories. */
  private static final Pattern NAME = Pattern.compile("\\w[\\w.-]{0,200}");

  private final Path directory;
  private final Consumer<Path> verifier;
  private final List<Part> parts = new ArrayList<>();

  /** The checksums of the files that a stream has read completely. Later streams can skip within these files. */
  private final Map<Part, Integer> checksums = new ConcurrentHashMap<>();

  private record Part(String name, long size) {
    byte[] header() {
      ByteBuffer header = ByteBuffer.allocate(Short.BYTES + name.length() + Long.BYTES);
      header.putShort((short) name.length()).put(name.getBytes(StandardCharsets.US_ASCII));
      return header.putLong(size).array();
    }

    long encodedBytes() {
      return header().length + size + Integer.BYTES;
    }
  }

  FileSet(Path directory, Consumer<Path> verifier) {
    this.directory = directory;
    this.verifier = verifier;
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.sorted().toList()) {
        String name = file.getFileName().toString();
        if (!NAME.matcher(name).matches() || Files.isDirectory(file)) {
          throw new IllegalArgumentException(file + " must be a file whose name matches " + NAME);
        }
        parts.add(new Part(name, Files.size(file)));
      }
    } catch (IOException e) {
      throw StorageException.ofRepeatable("can't list the snapshot in " + directory, e);
    }
  }

  @Override
  public long sizeBytes() {
    return HEADER_BYTES + Long.BYTES + parts.stream().mapToLong(Part::encodedBytes).sum();
  }

  @Override
  public void writeTo(DataOutputStream sink) throws IOException {
    try (InputStream content = new Content()) {
      content.transferTo(sink);
    }
  }

  @Override
  public Optional<InputStream> open() {
    return Optional.of(new Content());
  }

  @Override
  public void close() {
    try {
      for (Part part : parts) {
        Files.deleteIfExists(directory.resolve(part.name()));
      }
      Files.deleteIfExists(directory);
    } catch (IOException e) {
      throw new StorageException("can't delete the snapshot in " + directory, e);
    }
  }

  /** Alternates between the files and the fields that separate them. Only the current file is open. */
  private final class Content extends InputStream {
    private final Queue<Part> unread = new ArrayDeque<>(parts);
    private final CRC32C crc = new CRC32C();
    private InputStream fields =
        new ByteArrayInputStream(
            ByteBuffer.allocate(HEADER_BYTES).putLong(MAGIC).putInt(parts.size()).array());
    private @Nullable InputStream file;
    private boolean isAtEnd;
    private boolean hasSkipped;

    @Override
    public int read() throws IOException {
      byte[] one = readNBytes(1);
      return one.length == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (fields.available() == 0 && file != null) {
        int count = file.read(into, offset, Math.min(length, READ_BYTES_MAX));
        if (count >= 0) {
          crc.update(into, offset, count);
          return count;
        }
        close();
        int checksum = checksums.computeIfAbsent(unread.remove(), part -> (int) crc.getValue());
        fields = new ByteArrayInputStream(ByteBuffer.allocate(4).putInt(checksum).array());
      } else if (fields.available() == 0 && !unread.isEmpty()) {
        Part part = unread.element();
        if (!hasSkipped || !checksums.containsKey(part)) {
          verifier.accept(directory.resolve(part.name()));
        }
        crc.reset();
        crc.update(part.header());
        fields = new ByteArrayInputStream(part.header());
        file = Files.newInputStream(directory.resolve(part.name()));
      } else if (fields.available() == 0 && !isAtEnd) {
        isAtEnd = true;
        fields = new ByteArrayInputStream(ByteBuffer.allocate(Long.BYTES).putLong(MAGIC).array());
      }
      return fields.read(into, offset, length);
    }

    /** Reads as little as possible: a receiver jumps back and forth for each repeated chunk, and verifies what it reuses. */
    @Override
    public long skip(long count) throws IOException {
      hasSkipped = true;
      if (count > 0 && fields.available() == 0 && !unread.isEmpty()) {
        if (file == null && unread.element().encodedBytes() <= count) {
          return unread.remove().encodedBytes();
        } else if (file != null && checksums.containsKey(unread.element())) {
          return file.skip(count); // 0 at its end, after which skipNBytes reads a byte
        }
      }
      return count <= 0 ? 0 : Math.max(0, read(new byte[(int) Math.min(count, READ_BYTES_MAX)]));
    }

    @Override
    public void close() throws IOException {
      if (file != null) {
        file.close();
        file = null;
      }
    }
  }

  static void restore(DataInputStream source, Path target) throws IOException {
    check(source.readLong() == MAGIC, "not a snapshot of files");
    int files = source.readInt();
    check(files >= 0 && files <= FILES_MAX, "invalid number of files " + files);
    for (int i = 0; i < files; i++) {
      Part part = new Part(source.readUTF(), source.readLong());
      check(NAME.matcher(part.name()).matches(), "invalid file name");
      check(part.size() >= 0, part.name() + " has the invalid size " + part.size());
      restoreFile(source, part, target.resolve(part.name()));
    }
    check(source.readLong() == MAGIC, "it doesn't end after " + files + " files");
    force(target);
  }

  private static void restoreFile(DataInputStream source, Part part, Path file) throws IOException {
    CRC32C crc = new CRC32C();
    crc.update(part.header());
    byte[] buffer = new byte[READ_BYTES_MAX];
    try (OutputStream out =
        Channels.newOutputStream(
            PrivateFiles.open(
                file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)))) {
      for (long left = part.size(); left > 0; ) {
        int count = source.read(buffer, 0, (int) Math.min(left, buffer.length));
        check(count >= 0, "a file is truncated");
        crc.update(buffer, 0, count);
        out.write(buffer, 0, count);
        left -= count;
      }
    }
    check((int) crc.getValue() == source.readInt(), "checksum mismatch in " + part.name());
    force(file);
  }

  private static void force(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  private static void check(boolean condition, String damage) throws IOException {
    if (!condition) {
      throw new IOException("the snapshot is damaged: " + damage);
    }
  }
}
