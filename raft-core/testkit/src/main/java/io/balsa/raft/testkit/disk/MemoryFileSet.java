package io.balsa.raft.testkit.disk;

import io.balsa.raft.fileset.FilePacker;
import io.balsa.raft.fileset.FileTable;
import io.balsa.raft.fileset.FileTable.Part;
import io.balsa.raft.fileset.FileUnpacker;
import io.balsa.raft.spi.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** Bytes as a snapshot of two files, so that a simulated state travels like a database that uses {@link Snapshot#ofFiles}. Immutable. */
public final class MemoryFileSet implements Snapshot {
  private final FileTable table;
  private final FilePacker files;

  /** @param state must not change afterwards */
  public MemoryFileSet(byte[] state) {
    // Splits at a power of two, so that different states often have a first file of the same name
    // and size.
    int split = Integer.highestOneBit(state.length);
    Part first = new Part("a", split);
    this.table = new FileTable(List.of(first, new Part("b", state.length - split)));
    this.files =
        new FilePacker(
            table,
            (part, isRevisit) ->
                new ByteArrayInputStream(state, part.equals(first) ? 0 : split, (int) part.size()));
  }

  /** Returns the original bytes from the stream of a snapshot that this class has written. */
  public static byte[] read(InputStream snapshot) throws IOException {
    ByteArrayOutputStream state = new ByteArrayOutputStream();
    var _ = FileUnpacker.unpackAll(snapshot, part -> state);
    return state.toByteArray();
  }

  @Override
  public void writeTo(DataOutputStream sink) throws IOException {
    files.open().transferTo(sink);
  }

  @Override
  public long sizeBytes() {
    return table.streamBytes();
  }
}
