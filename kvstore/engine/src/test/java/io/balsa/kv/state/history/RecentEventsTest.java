package io.balsa.kv.state.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.StoreWrites;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RecentEventsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  /** Has room for about 10,000 of the updates of this test. */
  private final RecentEvents events = new RecentEvents(32 << 10);

  private static EventRow put(HistoryPosition prev, long version) {
    return new EventRow(false, prev, 1, version, 0, KEY, KEY);
  }

  /** Adds an update in each of the revisions. */
  private void add(long from, long to) {
    StoreWrites batch = new StoreWrites();
    for (long revision = from; revision <= to; revision++) {
      batch.put(Tables.log(revision, 0), put(new HistoryPosition(revision - 1, 0), 2).encode());
    }
    batch.put(Tables.latest(KEY), new byte[0]);
    events.add(batch);
  }

  private List<Long> revisions(long from, long to, int countMax) {
    return events.read(new HistoryPosition(from, 0), to, countMax).orElseThrow().stream()
        .map(link -> link.position().revision())
        .toList();
  }

  private static List<Long> range(long from, long to) {
    return LongStream.rangeClosed(from, to).boxed().toList();
  }

  @Test
  void eventsKeepTheirLinksAndCanBeReadFromEachPosition() {
    SplittableRandom random = new SplittableRandom(1);
    RecentEvents events = new RecentEvents(1 << 20);
    events.restartAfter(1);
    StoreWrites batch = new StoreWrites();
    List<EventLink> expected = new ArrayList<>();
    HistoryPosition at = new HistoryPosition(1L << 50, 0);
    for (int i = 0; i < 1_500; i++) {
      at =
          random.nextBoolean()
              ? new HistoryPosition(at.revision(), at.sub() + 1 + random.nextInt(300))
              : new HistoryPosition(at.revision() + 1 + random.nextInt(300), 0);
      HistoryPosition prev =
          new HistoryPosition(
              at.revision() - random.nextLong(1L << random.nextInt(50)), random.nextInt(3));
      EventRow event =
          random.nextInt(5) == 0
              ? EventRow.delete(
                  ByteString.copyFrom(new byte[1 + random.nextInt(1 << random.nextInt(14))]),
                  random.nextBoolean() ? prev : HistoryPosition.NONE)
              : put(prev, 2 + random.nextInt(16));
      batch.put(Tables.log(at.revision(), at.sub()), event.encode());
      expected.add(EventLink.of(at, event));
    }
    events.add(batch);

    for (int i = 0; i + 2 <= expected.size(); i++) {
      assertThat(events.read(expected.get(i).position(), at.revision(), 2))
          .contains(expected.subList(i, i + 2));
    }
  }

  @Test
  void newKeysNeedNoMemory() {
    events.restartAfter(1);
    StoreWrites batch = new StoreWrites();
    for (long revision = 2; revision < 50_000; revision++) {
      batch.put(Tables.log(revision, 0), put(HistoryPosition.NONE, 1).encode());
    }
    events.add(batch);
    assertThat(revisions(2, 50_000, 9)).isEmpty();
  }

  @Test
  void oldestEventsMakeRoomForNewOnes() {
    events.restartAfter(1);
    add(2, 9_000);
    assertThat(revisions(2, 9_000, 99_999)).isEqualTo(range(2, 9_000));
    add(9_001, 20_000);
    assertThat(events.read(new HistoryPosition(9_000, 0), 20_000, 9)).isEmpty();
    assertThat(revisions(12_000, 19_999, 99_999)).isEqualTo(range(12_000, 19_999));
    assertThat(revisions(12_000, 19_999, 2)).containsExactly(12_000L, 12_001L);
  }

  @Test
  void discardedEventsAreMissing() {
    events.restartAfter(1);
    add(2, 9_000);
    events.discardBefore(5_000);
    events.discardBefore(3_000);
    assertThat(events.read(new HistoryPosition(3_000, 0), 9_000, 9)).isEmpty();
    assertThat(revisions(5_000, 9_000, 99_999)).isEqualTo(range(5_000, 9_000));
  }

  @Test
  void eventsBeforeARestartAreMissing() {
    events.restartAfter(1);
    add(2, 3);
    events.restartAfter(20);
    assertThat(events.read(new HistoryPosition(20, 0), 21, 9)).isEmpty();
    add(21, 21);
    assertThat(revisions(21, 30, 9)).containsExactly(21L);
  }
}
