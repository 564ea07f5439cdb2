package io.balsa.raft.driver;

import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An index of the chunks that the receiver of a snapshot already has. The key is a chunk's {@link #fingerprint}. Sources
 * may be truncated or corrupt, and fingerprints may collide, because a chunk is used only if its {@link #digest} is the
 * sender's. Not thread-safe.
 */
final class LocalChunks implements AutoCloseable {
  /** Limits the list of fingerprints to 1 MiB. */
  static final int CHUNKS_MAX = 1 << 17;

  private static final Logger log = LoggerFactory.getLogger(LocalChunks.class);

  private final int chunkBytes;
  private final List<Cursor> cursors = new ArrayList<>();
  private final Map<Long, Location> index = new LinkedHashMap<>();
  private Chunker chunker;
  private int indexedSources;

  /** Local bytes that can be read repeatedly. */
  @FunctionalInterface
  interface Source {
    Optional<InputStream> open() throws IOException;
  }

  private record Location(Cursor cursor, long offset, int size) {}

  LocalChunks(int chunkBytes) {
    this.chunkBytes = chunkBytes;
    this.chunker = new Chunker(chunkBytes);
  }

  /** Returns the fingerprint, followed by the SHA-256 hash. */
  static Bytes digest(Bytes chunk) {
    try {
      MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
      ByteBuffer digest = ByteBuffer.allocate(Long.BYTES + 32).putLong(fingerprint(chunk));
      return Bytes.wrap(digest.put(sha256.digest(chunk.toByteArray())).array());
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }

  /**
   * Returns a chunk's CRC-32C and CRC-32 as one number. The sender and the receiver compute it for all of their data, so it uses
   * CRCs, which unlike SHA-256 are fast without the optimizing compiler.
   */
  static long fingerprint(Bytes chunk) {
    CRC32C high = new CRC32C();
    CRC32 low = new CRC32();
    chunk.update(high);
    chunk.update(low);
    return (high.getValue() << 32) | low.getValue();
  }

  void add(Source source) {
    cursors.add(new Cursor(source));
  }

  /** Reads the next chunk of local data, and adds it to the index. Returns false once all sources are indexed. */
  boolean indexNext() {
    if (indexedSources == cursors.size()) {
      return false;
    }
    Cursor cursor = cursors.get(indexedSources);
    try {
      Chunker.Chunk chunk = chunker.read(cursor.seek(cursor.offset));
      int size = chunk.bytes().size();
      if (size > 0 && index.size() < CHUNKS_MAX) {
        index.putIfAbsent(fingerprint(chunk.bytes()), new Location(cursor, cursor.offset, size));
        cursor.offset += size;
        return true;
      }
    } catch (IOException | RuntimeException e) {
      log.info("can't reuse all local data for a snapshot: {}", e.toString());
    }
    cursor.close();
    chunker = new Chunker(chunkBytes);
    indexedSources++;
    return true;
  }

  Bytes fingerprints() {
    ByteBuffer all = ByteBuffer.allocate(index.size() * Long.BYTES);
    index.keySet().forEach(all::putLong);
    return Bytes.wrap(all.array());
  }

  /** Returns the chunk with this digest and size, or empty if it can't be read. */
  Optional<Bytes> read(Bytes digest, int size) {
    try {
      Location at = index.get(digest.getLong(0));
      return at == null || at.size() != size
          ? Optional.empty()
          : Optional.of(at.cursor().read(at)).filter(chunk -> digest(chunk).equals(digest));
    } catch (IOException | RuntimeException e) {
      log.info("can't reuse local data for a snapshot: {}", e.toString());
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    cursors.forEach(Cursor::close);
  }

  /** Reads chunks from a source through one stream. Reopens the stream only to seek backwards. */
  private static final class Cursor {
    private final Source source;
    private @Nullable InputStream stream;
    private long offset;

    /** The chunk that ends at {@code offset}, so that a run of equal chunks is read once. */
    private Bytes previous = Bytes.EMPTY;

    Cursor(Source source) {
      this.source = source;
    }

    Bytes read(Location at) throws IOException {
      if (at.offset() != offset - previous.size() || at.size() != previous.size()) {
        byte[] chunk = new byte[at.size()];
        previous = Bytes.wrap(chunk, 0, seek(at.offset()).readNBytes(chunk, 0, chunk.length));
        offset += previous.size();
      }
      return previous;
    }

    InputStream seek(long target) throws IOException {
      if (stream == null || target < offset) {
        close();
        stream = source.open().orElseGet(InputStream::nullInputStream);
        offset = 0;
      }
      stream.skipNBytes(target - offset);
      offset = target;
      return stream;
    }

    void close() {
      try {
        if (stream != null) {
          stream.close();
        }
      } catch (IOException e) {
        log.warn("can't close local data that was read for a snapshot: {}", e.toString());
      }
      stream = null;
    }
  }
}
