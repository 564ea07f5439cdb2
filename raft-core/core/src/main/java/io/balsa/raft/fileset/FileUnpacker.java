package io.balsa.raft.fileset;

import io.balsa.raft.fileset.FileTable.Part;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Writes the bytes that follow a {@link FileTable} into their files, and verifies the checksums. Flushes nothing. Not thread-safe. */
public final class FileUnpacker implements Closeable {
  private final List<Part> parts;
  private final Sink sink;
  private final List<Integer> checksums = new ArrayList<>();
  private final byte[] buffer = new byte[FileTable.IO_BYTES_MAX];
  private final CRC32C crc = new CRC32C();
  private final ByteBuffer sentChecksum = ByteBuffer.allocate(Integer.BYTES);
  private @Nullable OutputStream file;
  private long leftInFile;

  /** Opens the files, one at a time. */
  @FunctionalInterface
  public interface Sink {
    OutputStream open(Part part) throws IOException;
  }

  public FileUnpacker(FileTable table, Sink sink) {
    this.parts = table.parts();
    this.sink = sink;
  }

  /** Unpacks a whole stream, and returns its table. */
  public static FileTable unpackAll(InputStream stream, Sink sink) throws IOException {
    FileTable table = FileTable.read(stream);
    try (FileUnpacker files = new FileUnpacker(table, sink)) {
      files.unpack(stream);
      var _ = files.finish();
    }
    return table;
  }

  /** Unpacks the next piece of the stream, up to the end of the piece or of the last file. */
  public void unpack(InputStream piece) throws IOException {
    while (checksums.size() < parts.size()) {
      Part part = parts.get(checksums.size());
      if (file == null) {
        crc.reset();
        sentChecksum.clear();
        leftInFile = part.size();
        file = sink.open(part);
      }
      long wanted = leftInFile > 0 ? leftInFile : sentChecksum.remaining();
      int count = piece.read(buffer, 0, (int) Math.min(wanted, buffer.length));
      if (count < 0) {
        return;
      } else if (leftInFile > 0) {
        file.write(buffer, 0, count);
        crc.update(buffer, 0, count);
        leftInFile -= count;
      } else if (!sentChecksum.put(buffer, 0, count).hasRemaining()) {
        FileTable.check(
            sentChecksum.getInt(0) == (int) crc.getValue(), "checksum mismatch in " + part.name());
        close();
        checksums.add(sentChecksum.getInt(0));
      }
    }
  }

  /** Returns the number of files that are complete and closed. */
  public int completeFiles() {
    return checksums.size();
  }

  /** Returns the checksums of the files. Throws an exception unless all files are complete. */
  public List<Integer> finish() throws IOException {
    FileTable.check(checksums.size() == parts.size(), "a file is truncated");
    return List.copyOf(checksums);
  }

  @Override
  public void close() throws IOException {
    try (var _ = file) {
      file = null;
    }
  }
}
