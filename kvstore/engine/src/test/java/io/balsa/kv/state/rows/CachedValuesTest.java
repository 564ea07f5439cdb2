package io.balsa.kv.state.rows;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The values in the version cache: which are kept, and that readers never receive a wrong one. */
@Tag("slow")
final class CachedValuesTest {
  private static final int MIB = 1 << 20;

  /** The size of a value that takes two pages of the cache. A mebibyte has room for 2,048 of these values. */
  private static final int LEASE_BYTES = 450;

  private static final int POD_BYTES = 4_000;

  private final SplittableRandom random = new SplittableRandom(5);
  private VersionCache cache = new VersionCache(1 << 16, MIB);
  private long revision = 1;

  private static byte[] row(String key) {
    return Tables.latest(ByteString.copyFromUtf8(key));
  }

  private VersionRow nextVersion(int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    revision++;
    return new VersionRow(new HistoryPosition(revision, 0), 2, 1, 0, ByteString.copyFrom(value));
  }

  private static ByteString valueOf(VersionRow version) {
    return Objects.requireNonNull(version.knownValue());
  }

  private @Nullable ByteString put(String key, VersionRow version) {
    return cache.onPut(row(key), version, valueOf(version));
  }

  /** Writes each key once for a watcher with previous values. Returns the number of previous values that were cached. */
  private int watchedCycle(String prefix, int keys, int bytes) {
    int hits = 0;
    for (int key = 0; key < keys; key++) {
      VersionRow version = nextVersion(bytes);
      if (put(prefix + key, version) != null) {
        hits++;
      } else {
        cache.keep(row(prefix + key), version.position(), valueOf(version));
      }
    }
    return hits;
  }

  @Test
  void keysThatAreOnlyWrittenKeepNoValues() {
    put("a", nextVersion(10));
    assertThat(put("a", nextVersion(10))).isNull();
    assertThat(cache.read(row("a"), revision)).isNull();
  }

  @Test
  void versionOfALargeValueIsReadWithoutTheValue() {
    ByteString value = ByteString.copyFrom(new byte[POD_BYTES]);
    VersionRow version = VersionRow.of(new HistoryPosition(7, 3), 2, 1, 9, value);
    cache.onPut(row("a"), version, value);
    assertThat(cache.read(row("a"), 7)).isEqualTo(version);
    assertThat(cache.read(row("a"), 6)).isNull();

    cache.keep(row("a"), version.position(), value);
    assertThat(cache.value(row("a"), version.position())).isEqualTo(value);

    cache.onDelete(row("a"), new HistoryPosition(8, 0));
    assertThat(cache.read(row("a"), 8)).isNull();
  }

  @Test
  void nextValueIsKeptIfTheRequestedOneIsOutdated() {
    VersionRow outdated = nextVersion(10);
    put("a", outdated);
    put("a", nextVersion(10));
    cache.keep(row("a"), outdated.position(), valueOf(outdated));
    assertThat(cache.read(row("a"), revision)).isNull();
    VersionRow next = nextVersion(10);
    assertThat(put("a", next)).isNull();
    assertThat(cache.read(row("a"), revision)).isEqualTo(next);
  }

  /** The cache must report that it has no room for these values, so that readers keep them in the store's own cache instead. */
  @Test
  void cacheHasNoRoomForLongKeysAndRejectedValues() {
    VersionRow huge = nextVersion(MIB);
    assertThat(cache.hasRoomFor(row("a"))).isTrue();
    cache.offer(row("a"), huge, valueOf(huge), revision);
    assertThat(cache.hasRoomFor(row("a"))).isFalse();
    assertThat(cache.hasRoomFor(row("b".repeat(300)))).isFalse();
  }

  @Test
  void cycleThatDoesNotFitIsPartlyCached() {
    for (int cycle = 0; cycle < 5; cycle++) {
      watchedCycle("a", 4_000, LEASE_BYTES);
    }
    assertThat(watchedCycle("a", 4_000, LEASE_BYTES)).isBetween(1_900, 2_048);
  }

  @Test
  void keysThatAreNoLongerUsedAreReplaced() {
    watchedCycle("a", 3_000, LEASE_BYTES);
    watchedCycle("a", 3_000, LEASE_BYTES);
    for (int cycle = 0; cycle < 100; cycle++) {
      watchedCycle("b", 1_000, LEASE_BYTES);
    }
    assertThat(watchedCycle("b", 1_000, LEASE_BYTES)).isEqualTo(1_000);
  }

  @Test
  void smallValuesDisplaceLargeOnesAtOnce() {
    watchedCycle("pod", 1_000, POD_BYTES);
    assertThat(watchedCycle("pod", 1_000, POD_BYTES)).isGreaterThan(200);
    watchedCycle("lease", 1_000, LEASE_BYTES);
    assertThat(watchedCycle("lease", 1_000, LEASE_BYTES)).isEqualTo(1_000);
  }

  @Test
  void keysWithValuesSurviveManyNewKeys() {
    cache = new VersionCache(1 << 12, MIB);
    watchedCycle("lease", 500, LEASE_BYTES);
    for (int event = 0; event < 50_000; event++) {
      put("event" + event, nextVersion(1));
    }
    assertThat(watchedCycle("lease", 500, LEASE_BYTES)).isEqualTo(500);
  }

  /** There are more keys than slots and more values than memory, and readers lag behind the writes. */
  @Test
  void readersOfOldStatesReceiveAndLeaveOnlyCorrectVersions() {
    cache = new VersionCache(1 << 10, MIB);
    Map<String, TreeMap<Long, VersionRow>> history = new HashMap<>();
    List<Boolean> hits = new ArrayList<>();
    for (int step = 0; step < 200_000; step++) {
      String key = "k" + random.nextInt(2_000);
      TreeMap<Long, VersionRow> versions =
          history.computeIfAbsent(key, first -> new TreeMap<>(Map.of(0L, VersionCache.ABSENT)));
      if (random.nextBoolean()) {
        writeRandomly(key, versions);
        continue;
      }
      long published = Math.max(1, revision - random.nextInt(1 << random.nextInt(14)));
      VersionRow expected = versions.floorEntry(published).getValue();
      VersionRow cached = cache.read(row(key), published);
      hits.add(cached != null);
      if (cached != null) {
        assertThat(cached).isEqualTo(expected);
      } else if (expected.knownValue() != null) {
        cache.offer(row(key), expected, expected.knownValue(), published);
      }
    }
    assertThat(hits.stream().filter(hit -> hit).count()).isGreaterThan(hits.size() / 10);
  }

  private void writeRandomly(String key, TreeMap<Long, VersionRow> versions) {
    VersionRow newest = versions.lastEntry().getValue();
    VersionRow known = cache.get(row(key));
    if (known != null) {
      assertThat(known).isEqualTo(newest.withoutInlineValue());
    }
    VersionRow version = nextVersion(random.nextInt(1 << random.nextInt(14)));
    boolean isDelete = random.nextInt(5) == 0;
    ByteString replaced =
        isDelete ? cache.onDelete(row(key), version.position()) : put(key, version);
    if (replaced != null) {
      assertThat(replaced).isEqualTo(newest.knownValue());
    }
    versions.put(revision, isDelete ? VersionCache.ABSENT : version);
  }
}
