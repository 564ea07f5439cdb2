package io.balsa.raft.fileset;

import io.balsa.raft.fileset.FileTable.Part;
import io.balsa.raft.model.DataCorruptionException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads files as the stream that {@link FileTable} describes. Thread-safe, unlike its streams. */
public final class FilePacker {
  private final byte[] head;
  private final List<Part> parts;
  private final Source source;

  /** The checksums that were given, or that a stream has computed. Later streams verify them, and can skip within these files. */
  private final Map<Part, Integer> checksums;

  /** Opens the files. */
  @FunctionalInterface
  public interface Source {
    /** @param isRevisit whether the file was read before, and the stream now only picks parts of it */
    InputStream open(Part part, boolean isRevisit) throws IOException;
  }

  public FilePacker(FileTable table, Source source) {
    this(table, table.parts(), Map.of(), source);
  }

  /** @param parts the files that follow the table. Those of a partial snapshot are fewer or shorter than the table says */
  public FilePacker(
      FileTable table, List<Part> parts, Map<Part, Integer> checksums, Source source) {
    this.head = table.encode();
    this.parts = List.copyOf(parts);
    this.checksums = new ConcurrentHashMap<>(checksums);
    this.source = source;
  }

  public InputStream open() {
    return new Content();
  }

  /** Alternates between the files and the fields that separate them. Only the current file is open. */
  private final class Content extends InputStream {
    private final Queue<Part> unread = new ArrayDeque<>(parts);
    private final CRC32C crc = new CRC32C();
    private InputStream fields = new ByteArrayInputStream(head);
    private @Nullable InputStream file;
    private long leftInFile;
    private boolean hasSkipped;

    @Override
    public int read() throws IOException {
      byte[] one = readNBytes(1);
      return one.length == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      if (fields.available() == 0 && !unread.isEmpty()) {
        InputStream current = currentFile();
        if (leftInFile > 0) {
          int count =
              current.read(
                  into,
                  offset,
                  (int) Math.min(Math.min(length, FileTable.IO_BYTES_MAX), leftInFile));
          check(count >= 0, "is truncated");
          crc.update(into, offset, count);
          leftInFile -= count;
          return count;
        }
        endFile();
      }
      return fields.read(into, offset, length);
    }

    private InputStream currentFile() throws IOException {
      if (file == null) {
        Part part = unread.element();
        crc.reset();
        leftInFile = part.size();
        file = source.open(part, hasSkipped && checksums.containsKey(part));
      }
      return file;
    }

    private void endFile() throws IOException {
      int checksum = checksums.computeIfAbsent(unread.element(), part -> (int) crc.getValue());
      check(hasSkipped || checksum == (int) crc.getValue(), "has a wrong checksum");
      close();
      unread.remove();
      fields =
          new ByteArrayInputStream(ByteBuffer.allocate(Integer.BYTES).putInt(checksum).array());
    }

    private void check(boolean condition, String damage) throws IOException {
      if (!condition) {
        String message = "the snapshot's file " + unread.element().name() + " " + damage;
        throw new IOException(message, new DataCorruptionException(message));
      }
    }

    /**
     * Skips bytes, if possible without reading or verifying them. The receiver of a snapshot seeks for each repeated chunk, and
     * itself verifies the chunks that it reuses.
     */
    @Override
    public long skip(long count) throws IOException {
      hasSkipped = true;
      if (count > 0 && fields.available() == 0 && !unread.isEmpty()) {
        if (file == null && unread.element().streamBytes() <= count) {
          return unread.remove().streamBytes();
        } else if (checksums.containsKey(unread.element())) {
          InputStream current = currentFile();
          long skipped = current.skip(Math.min(count, leftInFile));
          leftInFile -= skipped;
          return skipped; // 0 at its end, after which skipNBytes reads a byte
        }
      }
      return count <= 0
          ? 0
          : Math.max(0, read(new byte[(int) Math.min(count, FileTable.IO_BYTES_MAX)]));
    }

    @Override
    public void close() throws IOException {
      if (file != null) {
        file.close();
        file = null;
      }
    }
  }
}
