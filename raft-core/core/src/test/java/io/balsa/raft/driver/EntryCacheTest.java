package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class EntryCacheTest {
  private static final int PAYLOAD_BYTES = 68;
  private static final long ENTRY_BYTES = PAYLOAD_BYTES + Entry.OVERHEAD_BYTES;

  private final AtomicLong hostBytes = new AtomicLong();

  @Test
  void cacheReturnsAppendedEntries() {
    EntryCache cache = new EntryCache(hostBytes, 10);
    cache.append(entries(1, 11, 210));
    assertThat(cache.firstIndex()).isEqualTo(11);
    assertThat(cache.read(11, 211, Long.MAX_VALUE)).isEqualTo(entries(1, 11, 210));
    assertThat(cache.read(150, 153, Long.MAX_VALUE)).isEqualTo(entries(1, 150, 152));
    assertThat(cache.read(10, 12, Long.MAX_VALUE)).isEmpty();
    assertThat(cache.read(211, 212, Long.MAX_VALUE)).isEmpty();
  }

  @Test
  void readReturnsAtLeastOneEntryWithinTheByteLimit() {
    EntryCache cache = new EntryCache(hostBytes, 0);
    cache.append(entries(1, 1, 9));
    assertThat(cache.read(1, 10, 1)).hasSize(1);
    assertThat(cache.read(1, 10, 3 * ENTRY_BYTES)).hasSize(3);
    assertThat(cache.read(1, 10, 3 * ENTRY_BYTES + 1)).hasSize(3);
  }

  @Test
  void shrinkingToZeroRemovesAllDurableEntries() {
    EntryCache cache = new EntryCache(hostBytes, 0);
    cache.append(entries(1, 1, 100));
    cache.markPersisted(new EntryId(1, 90));
    cache.shrinkTo(0);
    assertThat(cache.firstIndex()).isEqualTo(91);
    assertThat(cache.read(91, 101, Long.MAX_VALUE)).isEqualTo(entries(1, 91, 100));
    cache.markPersisted(new EntryId(1, 100));
    cache.shrinkTo(0);
    assertThat(cache.firstIndex()).isEqualTo(101);
    cache.append(entries(1, 101, 200));
    assertThat(cache.read(101, 201, Long.MAX_VALUE)).isEqualTo(entries(1, 101, 200));
  }

  @Test
  void onlyRecentReplicatedEntriesAreKept() {
    long kept = EntryCache.REPLICATED_BYTES_MAX / ENTRY_BYTES;
    long last = 3 * kept;
    EntryCache cache = new EntryCache(hostBytes, 0);
    cache.append(entries(1, 1, (int) last));
    cache.markPersisted(new EntryId(1, last));
    assertThat(cache.firstIndex()).isEqualTo(1);
    cache.markReplicated(kept);
    assertThat(cache.firstIndex()).isEqualTo(kept + 1);
    cache.markReplicated(last);
    assertThat(cache.firstIndex()).isEqualTo(last - kept + 1);
  }

  @Test
  void entriesAreNotEvictedBeforeTheyAreDurable() {
    EntryCache cache = new EntryCache(hostBytes, 0);
    cache.append(entries(1, 1, 9));
    cache.shrinkTo(2 * ENTRY_BYTES);
    assertThat(cache.firstIndex()).isEqualTo(1);
    cache.markPersisted(new EntryId(1, 3));
    cache.shrinkTo(2 * ENTRY_BYTES);
    assertThat(cache.firstIndex()).isEqualTo(4);
    cache.markPersisted(new EntryId(1, 9));
    cache.shrinkTo(2 * ENTRY_BYTES);
    assertThat(cache.firstIndex()).isEqualTo(8);
  }

  @Test
  void newSuffixReplacesOldOne() {
    EntryCache cache = new EntryCache(hostBytes, 0);
    cache.append(entries(1, 1, 9));
    cache.append(entries(2, 5, 6));
    assertThat(cache.read(4, 10, Long.MAX_VALUE))
        .extracting(Entry::id)
        .containsExactly(new EntryId(1, 4), new EntryId(2, 5), new EntryId(2, 6));
  }

  @Test
  void suffixThatStartsBeforeTheCacheReplacesItsWholeContent() {
    EntryCache cache = new EntryCache(hostBytes, 0);
    cache.append(entries(1, 1, 9));
    cache.markPersisted(new EntryId(1, 9));
    cache.shrinkTo(2 * ENTRY_BYTES);
    cache.append(entries(2, 4, 5));
    assertThat(cache.firstIndex()).isEqualTo(4);
    assertThat(cache.read(4, 9, Long.MAX_VALUE)).isEqualTo(entries(2, 4, 5));
  }

  @Test
  void completedWriteOfReplacedEntriesMakesNothingEvictable() {
    EntryCache cache = new EntryCache(hostBytes, 0);
    cache.append(entries(1, 1, 3));
    cache.append(entries(2, 2, 3));
    cache.markPersisted(new EntryId(1, 3)); // the first batch, whose entries 2 and 3 were replaced
    cache.shrinkTo(ENTRY_BYTES);
    assertThat(cache.firstIndex()).isEqualTo(1);
    cache.markPersisted(new EntryId(2, 3));
    cache.shrinkTo(ENTRY_BYTES);
    assertThat(cache.firstIndex()).isEqualTo(3);
  }

  @Test
  void cacheStartsAfterTheBaseOnceReset() {
    EntryCache cache = new EntryCache(hostBytes, 0);
    cache.append(entries(1, 1, 9));
    cache.reset(100);
    assertThat(cache.firstIndex()).isEqualTo(101);
    assertThat(cache.read(5, 6, Long.MAX_VALUE)).isEmpty();
    cache.append(entries(3, 101, 102));
    assertThat(cache.read(101, 103, Long.MAX_VALUE)).hasSize(2);
  }

  @Test
  void gapViolatesInvariant() {
    EntryCache cache = new EntryCache(hostBytes, 0);
    cache.append(entries(1, 1, 3));
    assertThatThrownBy(() -> cache.append(entries(1, 5, 5)))
        .isInstanceOf(Invariant.Violation.class)
        .hasMessageContaining("5@t1");
  }

  private static List<Entry> entries(long term, long fromIndex, long throughIndex) {
    List<Entry> entries = new ArrayList<>();
    for (long index = fromIndex; index <= throughIndex; index++) {
      entries.add(Entry.command(new EntryId(term, index), Bytes.wrap(new byte[PAYLOAD_BYTES])));
    }
    return entries;
  }
}
