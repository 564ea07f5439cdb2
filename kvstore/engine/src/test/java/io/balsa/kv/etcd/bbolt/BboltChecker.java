package io.balsa.kv.etcd.bbolt;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads a bbolt file and checks the rules of {@code bbolt check}: each page belongs to exactly one tree, and its keys are
 * in order and within the range that its parent gives. Shares no code with the classes under test.
 */
public final class BboltChecker {
  private final ByteBuffer file;
  private final BitSet used = new BitSet();
  private long pageBytes;
  private int depth;

  private BboltChecker(byte[] file) {
    this.file = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
  }

  /** A bucket's entries in the order of the file, and the number of levels of its tree. */
  public record Bucket(Map<ByteBuffer, byte[]> entries, int levels) {}

  /** The content of a file. */
  public record Content(Map<String, Bucket> buckets) {
    public Map<ByteBuffer, byte[]> entries(String bucket) {
      return bucket(bucket).entries();
    }

    Bucket bucket(String name) {
      Bucket bucket = buckets.get(name);
      if (bucket == null) {
        throw new AssertionError("there is no bucket " + name + ", but " + buckets.keySet());
      }
      return bucket;
    }
  }

  public static Content check(byte[] file) {
    return new BboltChecker(file).read();
  }

  private Content read() {
    pageBytes = file.getInt(16 + 8);
    assertThat(file.capacity() % pageBytes).isZero();
    long pages = file.capacity() / pageBytes;
    for (int meta = 0; meta < 2; meta++) {
      checkMeta(meta, pages);
    }
    int freeList = (int) file.getLong(16 + 32);
    assertThat(flags(freeList)).isEqualTo(0x10);
    assertThat(count(freeList)).isZero();
    used.set(freeList);

    Map<String, Bucket> buckets = new TreeMap<>();
    read(
        (int) file.getLong(16 + 16),
        new byte[0],
        null,
        (key, value, isBucket) -> {
          assertThat(isBucket).isTrue();
          int root = (int) ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN).getLong();
          buckets.put(new String(key, StandardCharsets.UTF_8), readBucket(root));
        },
        1);
    assertThat(used.cardinality()).as("pages that belong to a tree").isEqualTo((int) pages);
    return new Content(buckets);
  }

  private void checkMeta(int page, long pages) {
    int at = (int) (page * pageBytes);
    assertThat(file.getLong(at)).isEqualTo(page);
    assertThat(flags(page)).isEqualTo(4);
    assertThat(file.getInt(at + 16)).isEqualTo(0xED0CDAED);
    assertThat(file.getInt(at + 20)).isEqualTo(2);
    assertThat(file.getLong(at + 16 + 40)).as("pages").isEqualTo(pages);
    assertThat(file.getLong(at + 16 + 48) % 2).as("transaction").isEqualTo(page);
    long hash = 0xcbf29ce484222325L;
    for (int i = at + 16; i < at + 16 + 56; i++) {
      hash = (hash ^ (file.get(i) & 0xff)) * 0x100000001b3L;
    }
    assertThat(file.getLong(at + 16 + 56)).as("checksum").isEqualTo(hash);
    used.set(page);
  }

  private Bucket readBucket(int root) {
    Map<ByteBuffer, byte[]> entries = new LinkedHashMap<>();
    depth = 0;
    read(
        root,
        new byte[0],
        null,
        (key, value, isBucket) -> {
          assertThat(isBucket).isFalse();
          entries.put(ByteBuffer.wrap(key), value);
        },
        1);
    return new Bucket(entries, depth);
  }

  private interface Visitor {
    void visit(byte[] key, byte[] value, boolean isBucket);
  }

  /** Reads a tree whose keys are at least {@code from} and below {@code to}. */
  private void read(int page, byte[] from, byte @Nullable [] to, Visitor visitor, int level) {
    depth = Math.max(depth, level);
    int at = (int) (page * pageBytes);
    assertThat(file.getLong(at)).as("id").isEqualTo(page);
    for (int i = page; i <= page + file.getInt(at + 12); i++) {
      assertThat(used.get(i)).as("several references to page %d", i).isFalse();
      used.set(i);
    }
    boolean isLeaf = flags(page) == 2;
    assertThat(isLeaf || flags(page) == 1).as("type %d", flags(page)).isTrue();
    int count = count(page);
    assertThat(count).as("elements").isGreaterThanOrEqualTo(isLeaf ? 0 : 2);
    byte[] before = from;
    for (int i = 0; i < count; i++) {
      int element = at + 16 + 16 * i;
      byte[] key = key(element, isLeaf);
      assertThat(key).isNotEmpty();
      int order = Arrays.compareUnsigned(before, key);
      assertThat(order < 0 || (order == 0 && i == 0)).as("ascending keys").isTrue();
      assertThat(to == null || Arrays.compareUnsigned(key, to) < 0).isTrue();
      before = key;
      if (isLeaf) {
        visitor.visit(key, value(element), file.getInt(element) == 1);
      } else {
        byte[] next = i + 1 < count ? key(element + 16, false) : to;
        read((int) file.getLong(element + 8), key, next, visitor, level + 1);
      }
    }
  }

  private int flags(int page) {
    return file.getShort((int) (page * pageBytes) + 8);
  }

  private int count(int page) {
    return file.getShort((int) (page * pageBytes) + 10);
  }

  private byte[] key(int element, boolean isLeaf) {
    int position = element + file.getInt(element + (isLeaf ? 4 : 0));
    return Arrays.copyOfRange(
        file.array(), position, position + file.getInt(element + (isLeaf ? 8 : 4)));
  }

  private byte[] value(int element) {
    int position = element + file.getInt(element + 4) + file.getInt(element + 8);
    return Arrays.copyOfRange(file.array(), position, position + file.getInt(element + 12));
  }
}
