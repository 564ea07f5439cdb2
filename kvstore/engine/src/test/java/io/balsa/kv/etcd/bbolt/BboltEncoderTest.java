package io.balsa.kv.etcd.bbolt;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class BboltEncoderTest {
  private static final Comparator<byte[]> UNSIGNED = Arrays::compareUnsigned;

  private final Random random = new Random(25);

  @Test
  void fileContainsEveryEntryInValidTrees() throws IOException {
    for (int round = 0; round < 30; round++) {
      Map<String, TreeMap<byte[], byte[]>> expected = new TreeMap<>();
      for (int bucket = random.nextInt(5); bucket >= 0; bucket--) {
        int entries = random.nextInt(4) * random.nextInt(1000);
        expected.put("b" + bucket, randomEntries(entries));
      }
      BboltChecker.Content actual = BboltChecker.check(encode(buckets(expected)));
      assertThat(actual.buckets().keySet()).isEqualTo(expected.keySet());
      expected.forEach(
          (name, entries) -> assertSame(entries, actual.entries(name), "bucket " + name));
    }
  }

  /** Long keys fill the branch pages quickly, so that the tree has many levels. */
  @Test
  void branchPagesNeverHaveASingleChild() throws IOException {
    for (int count = 1; count < 120; count++) {
      TreeMap<byte[], byte[]> entries = new TreeMap<>(UNSIGNED);
      while (entries.size() < count) {
        byte[] key = new byte[1000 + random.nextInt(1500)];
        random.nextBytes(key);
        entries.put(key, new byte[1]);
      }
      var bucket = BboltChecker.check(encode(buckets(Map.of("b", entries)))).bucket("b");
      assertSame(entries, bucket.entries(), count + " entries");
      assertThat(bucket.levels()).isLessThanOrEqualTo(2 + 32 - Integer.numberOfLeadingZeros(count));
    }
  }

  @Test
  void cursorFindsTheLastKeyAtEveryDepth(@TempDir Path dir) throws IOException {
    for (int count : List.of(0, 1, 100, 3000)) {
      TreeMap<byte[], byte[]> entries = randomEntries(count);
      Path path = Files.write(dir.resolve("db"), encode(buckets(Map.of("b", entries))));
      try (BboltFile file = BboltFile.open(path)) {
        assertThat(file.bucket(new byte[] {'b'}).orElseThrow().findLastKey())
            .isEqualTo(count == 0 ? new byte[0] : entries.lastKey());
      }
    }
  }

  @Test
  void streamReadsEntriesOnlyAsNeeded() throws IOException {
    AtomicInteger read = new AtomicInteger();
    AtomicInteger closed = new AtomicInteger();
    BboltBucket bucket =
        new BboltBucket(
            "b",
            () ->
                new BboltBucket.Entries() {
                  private int next;

                  @Override
                  public @Nullable BboltEntry next() {
                    read.incrementAndGet();
                    return next == 100_000
                        ? null
                        : BboltEntry.of(
                            ByteBuffer.allocate(4).putInt(next++).array(), new byte[99]);
                  }

                  @Override
                  public void close() {
                    closed.incrementAndGet();
                  }
                });
    BboltEncoder encoder = BboltEncoder.measure(List.of(bucket), () -> {});
    assertThat(closed).hasValue(1);
    read.set(0);
    try (InputStream in = encoder.open()) {
      in.skipNBytes(1 << 20);
      assertThat(read).hasValueBetween(8_000, 10_000);
    }
    assertThat(closed).hasValue(2);
  }

  private TreeMap<byte[], byte[]> randomEntries(int count) {
    TreeMap<byte[], byte[]> entries = new TreeMap<>(UNSIGNED);
    for (int i = 0; i < count; i++) {
      byte[] key = new byte[1 + random.nextInt(random.nextInt(20) == 0 ? 3000 : 20)];
      byte[] value = new byte[random.nextInt(random.nextInt(50) == 0 ? 50_000 : 200)];
      random.nextBytes(key);
      random.nextBytes(value);
      entries.put(key, value);
    }
    return entries;
  }

  private static List<BboltBucket> buckets(Map<String, TreeMap<byte[], byte[]>> content) {
    List<BboltBucket> buckets = new ArrayList<>();
    content.forEach((name, entries) ->
        buckets.add(
            BboltBucket.of(
                name,
                entries.entrySet().stream()
                    .map(entry -> BboltEntry.of(entry.getKey(), entry.getValue()))
                    .toList())));
    return buckets;
  }

  private static byte[] encode(List<BboltBucket> buckets) throws IOException {
    BboltEncoder encoder = BboltEncoder.measure(buckets, () -> {});
    try (InputStream in = encoder.open()) {
      byte[] file = in.readAllBytes();
      assertThat(file.length).isEqualTo((int) encoder.bytes());
      return file;
    }
  }

  private static void assertSame(
      TreeMap<byte[], byte[]> expected, Map<ByteBuffer, byte[]> actual, String what) {
    List<byte[]> keys = actual.keySet().stream().map(ByteBuffer::array).toList();
    assertThat(keys).as(what).containsExactlyElementsOf(expected.keySet());
    List<byte[]> values = List.copyOf(actual.values());
    List<byte[]> expectedValues = List.copyOf(expected.values());
    assertThat(IntStream.range(0, values.size()))
        .as(what)
        .allMatch(i -> Arrays.equals(values.get(i), expectedValues.get(i)));
  }
}
