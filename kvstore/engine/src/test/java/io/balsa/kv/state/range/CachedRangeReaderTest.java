package io.balsa.kv.state.range;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.state.CountingReader;
import io.balsa.kv.state.KvFixture;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.rows.VersionCache;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The number of rows that a repeated range request reads. */
final class CachedRangeReaderTest {
  private static final int KEYS = 3_000;

  private final KvFixture kv = new KvFixture();
  private final RangeCache cache = new RangeCache(1 << 26, 64, 1);

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void repeatedRangeReadsOnlyChangedSegments() {
    for (int i = 0; i < KEYS; i++) {
      kv.put(String.format("k%05d", i), "v");
    }
    assertThat(rowsReadFor(false)).isGreaterThanOrEqualTo(KEYS);
    assertThat(rowsReadFor(false)).isLessThan(KEYS / 5);
    assertThat(rowsReadFor(true)).isLessThan(KEYS / 5);
    kv.put("k01000", "w");
    assertThat(rowsReadFor(false)).isLessThan(KEYS / 3);
  }

  /** The values have the size of a pod in Kubernetes. */
  @Test
  void repeatedRangeReadsFewRowsOfLargeValues() {
    String value = "v".repeat(5_000);
    for (int i = 0; i < KEYS / 2; i++) {
      kv.put(String.format("k%05d", i), value);
    }
    assertThat(rowsReadFor(false)).isGreaterThanOrEqualTo(KEYS / 2);
    assertThat(rowsReadFor(false)).isLessThan(KEYS / 5);
  }

  /** API servers request a long list in pages, all at the revision of the first page. */
  @Test
  void pagesOfPastRevisionReadOnlyChangedSegments() {
    for (int i = 0; i < KEYS; i++) {
      kv.put(String.format("k%05d", i), "v");
    }
    long listed = kv.revision();
    assertThat(rowsReadFor(false)).isGreaterThanOrEqualTo(KEYS);
    kv.put("k02000", "w");
    int rows = 0;
    for (int from = 500; from < KEYS; from += 500) {
      rows += rowsReadFor(page(String.format("k%05d", from), 500).setRevision(listed));
    }
    assertThat(rows).isLessThan(KEYS / 2);
  }

  /** Each page contains the number of remaining keys, and every new key makes a cached segment unusable. */
  @Test
  void pagesOfBusyRangeDoNotCountTheRemainingKeysAgain() throws IOException {
    for (int i = 0; i < KEYS; i++) {
      kv.put(String.format("k%05d", i), "v");
    }
    long listed = kv.revision();
    RangeCache withoutSegments = new RangeCache(0, 16, listed);
    kv.delete("k02999");
    int rows = 0;
    for (int from = 0; from < KEYS; from += 100) {
      RangeRequest request = page(String.format("k%05d", from), 100).setRevision(listed).build();
      try (StoreSnapshot snapshot = kv.store.snapshot()) {
        CountingReader counted = new CountingReader(snapshot);
        EncodedRange encoded =
            new RangeQuery(request)
                .evaluateEncoded(reader(counted), withoutSegments, ResultMemory.UNLIMITED);
        RangeResponse response = RangeResponse.parseFrom(ByteString.copyFrom(encoded.parts()));
        assertThat(response.getCount()).isEqualTo(KEYS - from);
        assertThat(response.getKvsCount()).isEqualTo(100);
        rows += counted.steps;
      }
    }
    assertThat(rows).isLessThan(5 * KEYS);
  }

  @Test
  void repeatedListDoesNotReadSegmentsAtTheEndsOfItsPages() {
    putValuesInHistory();
    listInPages(cache);

    assertThat(listInPages(cache).steps).isLessThan(KEYS / 3);
  }

  @Test
  void storeCachesOnlyValuesThatRangeCacheMayLose() {
    putValuesInHistory();

    assertThat(listInPages(cache).cachingGets).isLessThan(KEYS / 4);
    assertThat(listInPages(new RangeCache(0, 64, 1)).cachingGets).isEqualTo(KEYS);
  }

  private void putValuesInHistory() {
    for (int i = 0; i < KEYS; i++) {
      kv.put(String.format("k%05d", i), i + "v".repeat(VersionRow.SMALL_VALUE_BYTES_MAX));
    }
  }

  private CountingReader listInPages(RangeCache segments) {
    try (StoreSnapshot snapshot = kv.store.snapshot()) {
      CountingReader rows = new CountingReader(snapshot);
      for (int from = 0; from < KEYS; from += 300) {
        RangeRequest request = page(String.format("k%05d", from), 300).build();
        EncodedRange page =
            new RangeQuery(request).evaluateEncoded(reader(rows), segments, ResultMemory.UNLIMITED);
        EncodedRange expected =
            new RangeQuery(request)
                .evaluateEncoded(
                    reader(snapshot), new RangeCache(0, 64, 1), ResultMemory.UNLIMITED);
        assertThat(ByteString.copyFrom(page.parts()).equals(ByteString.copyFrom(expected.parts())))
            .isTrue();
      }
      return rows;
    }
  }

  @Test
  void onlyRepeatedStreamCachesValues() {
    String value = "v".repeat(5_000);
    for (int i = 0; i < KEYS / 2; i++) {
      kv.put(String.format("k%05d", i), value);
    }
    long listed = kv.revision();
    // Each key has two rows, because its value is large. The first stream also counts the keys
    // after each chunk.
    assertThat(rowsReadByStream(listed)).isBetween(KEYS, KEYS * 3 / 2);
    assertThat(cache.bytes()).isLessThan(KEYS / 2 * 5_000 / 10);
    assertThat(rowsReadByStream(listed)).isBetween(KEYS, KEYS * 12 / 10);
    kv.put("k00700", "w");
    assertThat(rowsReadByStream(listed)).isLessThan(KEYS / 5);
  }

  /** The usual request for the newest of many keys with ascending names. */
  @Test
  void lastKeyIsReadWithoutCountingAllRows() {
    for (int i = 0; i < KEYS; i++) {
      kv.put(String.format("k%05d", i), "v");
    }
    RangeRequest.Builder last = page("k", 1).setSortOrder(RangeRequest.SortOrder.DESCEND);
    assertThat(rowsReadFor(last)).isGreaterThanOrEqualTo(KEYS);
    assertThat(rowsReadFor(last)).isLessThan(KEYS / 5);
  }

  private int rowsReadByStream(long revision) {
    RangeRequest all = page("k", 0).setRevision(revision).build();
    RangeRequest rest = all;
    int rows = 0;
    List<ByteString> parts = new ArrayList<>();
    while (true) {
      try (StoreSnapshot snapshot = kv.store.snapshot()) {
        CountingReader counted = new CountingReader(snapshot);
        EncodedPage page =
            new RangeQuery(rest).encodedPage(reader(counted), cache, Long.MAX_VALUE, 512 << 10);
        rows += counted.steps;
        parts.addAll(page.range().parts());
        ByteString next = page.next();
        if (next == null) {
          assertThat(ByteString.copyFrom(parts).equals(uncached(all))).isTrue();
          return rows;
        }
        rest = rest.toBuilder().setKey(next).build();
      }
    }
  }

  /** The encoded keys of a range, read without the cache. */
  private ByteString uncached(RangeRequest request) {
    try (StoreSnapshot snapshot = kv.store.snapshot()) {
      return new RangeQuery(request)
          .evaluate(reader(snapshot), (key, end, memory) -> 0, ResultMemory.UNLIMITED).toBuilder()
              .clearHeader()
              .clearCount()
              .build()
              .toByteString();
    }
  }

  private int rowsReadFor(boolean countOnly) {
    return rowsReadFor(page("k", 0).setCountOnly(countOnly));
  }

  private int rowsReadFor(RangeRequest.Builder request) {
    try (StoreSnapshot snapshot = kv.store.snapshot()) {
      CountingReader rows = new CountingReader(snapshot);
      new RangeQuery(request.build()).evaluateEncoded(reader(rows), cache, ResultMemory.UNLIMITED);
      return rows.steps;
    }
  }

  private static RangeRequest.Builder page(String from, long limit) {
    return RangeRequest.newBuilder()
        .setKey(KvFixture.bytes(from))
        .setRangeEnd(KvFixture.bytes("l"))
        .setLimit(limit);
  }

  private MvccReader reader(OrderedReader rows) {
    return new MvccReader(rows, kv.revision(), -1, new VersionCache(0, 0), false);
  }
}
