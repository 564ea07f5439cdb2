package io.balsa.kv.snapshot;

import io.balsa.kv.state.store.StoreBackup;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.zip.CheckedInputStream;

/** Converts a backup of the store into a stream of known length. Uses bounded memory. Not thread-safe. */
public final class SnapshotEncoder implements AutoCloseable {
  /*
   * The format is a tar archive: standard tools can read it, and its length is a multiple of 512 bytes, as etcd's
   * clients require.
   *
   *   +----------------+------+---------+--------+---------+--------+-----+-----------+------+-----+   +--------------+
   *   | header         | text | padding | header | a file  | padding| ... | header    | sums | two |   | SHA-256 (32) |
   *   | BALSA-SNAPSHOT |      |  to 512 | db/... | of db   |  to 512|     | CHECKSUMS |      | zero|   | of all this  |
   *   +----------------+------+---------+--------+---------+--------+-----+-----------+------+-----+   +--------------+
   *
   * The file BALSA-SNAPSHOT contains the format version and the snapshot's origin as lines "name=value". This file
   * comes first, so that a reader can reject an unknown format early. The checksums (BlockChecksums) cover all bytes
   * before the header of BALSA-CHECKSUMS. The hash detects damage; the checksums locate it. This class doesn't write
   * the hash: the server sends it as a separate message, and clients append it to the file. tar ignores all data after
   * the two zero blocks.
   */
  static final String METADATA = "BALSA-SNAPSHOT";
  static final String DIRECTORY = "db/";
  static final String CHECKSUMS = "BALSA-CHECKSUMS";
  private static final byte[] END = new byte[2 * TarHeader.BLOCK_BYTES];

  private final StoreBackup backup;
  private final List<StoreBackup.Part> parts = new ArrayList<>();

  /** Takes ownership of the backup: {@link #close} closes it. */
  public SnapshotEncoder(Origin origin, StoreBackup backup) {
    this.backup = backup;
    byte[] metadata = origin.text().getBytes(StandardCharsets.UTF_8);
    parts.add(
        new StoreBackup.Part(METADATA, metadata.length, () -> new ByteArrayInputStream(metadata)));
    for (StoreBackup.Part part : backup.parts()) {
      parts.add(new StoreBackup.Part(DIRECTORY + part.name(), part.bytes(), part.content()));
    }
  }

  /** The member that wrote a snapshot, and its server version. */
  public record Origin(long clusterId, long memberId, String version) {
    String text() {
      return "format=1\n"
          + ("cluster-id=" + Long.toHexString(clusterId) + "\n")
          + ("member-id=" + Long.toHexString(memberId) + "\n")
          + ("version=" + version + "\n");
    }

    /** @throws IllegalArgumentException if the format is missing or unsupported; the message can be shown to users */
    static Origin parse(String text) {
      Map<String, String> values = new HashMap<>();
      for (String line : text.lines().toList()) {
        int equals = line.indexOf('=');
        if (equals > 0) {
          values.put(line.substring(0, equals), line.substring(equals + 1));
        }
      }
      String format = values.getOrDefault("format", "none");
      if (!format.equals("1")) {
        throw new IllegalArgumentException(
            "has format " + format + ", but this version supports only format 1");
      }
      return new Origin(
          Long.parseUnsignedLong(values.getOrDefault("cluster-id", ""), 16),
          Long.parseUnsignedLong(values.getOrDefault("member-id", ""), 16),
          values.getOrDefault("version", "unknown"));
    }
  }

  /** Returns the length of the stream, which doesn't include the hash. */
  public long bytes() {
    return checksummedBytes()
        + TarHeader.entryBytes(BlockChecksums.bytesFor(checksummedBytes()))
        + END.length;
  }

  private long checksummedBytes() {
    return parts.stream().mapToLong(part -> TarHeader.entryBytes(part.bytes())).sum();
  }

  /** Opens the stream. Reading throws {@link UncheckedIOException} if a file of the backup can't be opened. */
  public InputStream open() {
    BlockChecksums checksums = new BlockChecksums();
    StoreBackup.Part last =
        new StoreBackup.Part(
            CHECKSUMS,
            BlockChecksums.bytesFor(checksummedBytes()),
            () -> new ByteArrayInputStream(checksums.finish()));
    // Created lazily: the checksums are complete only when the parts before them have been read.
    return concat(
        List.of(
            () ->
                new CheckedInputStream(
                    concat(parts.stream().map(SnapshotEncoder::entry).toList()), checksums),
            entry(last),
            () -> new ByteArrayInputStream(END)));
  }

  private static InputStream concat(List<Supplier<InputStream>> streams) {
    return new SequenceInputStream(new LazyStreams(streams.iterator()));
  }

  /** Returns the header, content and padding of a file. Opens the file on demand. */
  private static Supplier<InputStream> entry(StoreBackup.Part part) {
    return () -> {
      InputStream header = new ByteArrayInputStream(TarHeader.of(part.name(), part.bytes()));
      InputStream padding = new ByteArrayInputStream(new byte[TarHeader.padding(part.bytes())]);
      try {
        return new SequenceInputStream(
            header, new SequenceInputStream(part.content().open(), padding));
      } catch (IOException e) {
        throw new UncheckedIOException("can't open " + part.name(), e);
      }
    };
  }

  @Override
  public void close() {
    backup.close();
  }

  /** Creates each stream only after the previous one has been read to its end. */
  private record LazyStreams(Iterator<Supplier<InputStream>> left)
      implements Enumeration<InputStream> {
    @Override
    public boolean hasMoreElements() {
      return left.hasNext();
    }

    @Override
    public InputStream nextElement() {
      return left.next().get();
    }
  }
}
