package io.balsa.raft.server.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.session.EventSink.Published;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class EventBufferTest {
  private static final int BYTES_MAX = 1 << 20;

  private final EventMemory memory = new EventMemory(BYTES_MAX);

  private static void publish(EventBuffer buffer, String key, int bytes) {
    long index = buffer.applied().index() + 1;
    buffer.onApplied(
        new EntryId(1, index),
        List.of(new Published(index, Bytes.utf8(key), Bytes.wrap(new byte[bytes]))));
  }

  @Test
  void thousandsOfGroupsShareTheMemoryAndKeepTheirNewestEvent() {
    List<EventBuffer> buffers =
        Stream.generate(() -> new EventBuffer(memory)).limit(3_000).toList();
    for (int i = 0; i < buffers.size(); i++) {
      publish(buffers.get(i), "key", i % 500 == 499 ? 300_000 : 500);
      assertThat(buffers.get(i).between(0, 1)).hasSize(1);
      assertThat(memory.bytes()).isLessThanOrEqualTo(BYTES_MAX);
    }
    assertThat(buffers)
        .allMatch(buffer -> buffer.between(0, 1).isEmpty() == (buffer.evictedThrough() == 1));

    buffers.forEach(EventBuffer::close);
    assertThat(memory.bytes()).isZero();
  }

  @Test
  void smallEntriesShareABlockAndALargeOneIsDroppedAlone() {
    EventBuffer buffer = new EventBuffer(memory);
    Bytes key = Bytes.utf8("small");
    buffer.onApplied(
        new EntryId(1, 5),
        List.of(
            new Published(1, key, key),
            new Published(2, key, key),
            new Published(3, Bytes.utf8("large"), Bytes.wrap(new byte[BYTES_MAX])),
            new Published(4, key, key)));

    assertThat(buffer.between(0, 5)).map(EventBuffer.Stored::index).containsExactly(2L, 4L);
    assertThat(buffer.evictedThrough()).isEqualTo(3);
    assertThat(buffer.evictedThrough(Filter.key(key))).isZero();
  }

  @Test
  void busyGroupEvictsItsOwnEvents() {
    EventBuffer quiet = new EventBuffer(memory);
    EventBuffer busy = new EventBuffer(memory);
    publish(quiet, "key", 100);
    IntStream.range(0, 5_000).forEach(i -> publish(busy, "job/" + i, 2_000));

    assertThat(quiet.between(0, 1)).hasSize(1);
    assertThat(busy.evictedThrough(Filter.prefix(Bytes.utf8("job/")))).isGreaterThan(4_000);
    assertThat(busy.evictedThrough(Filter.prefix(Bytes.utf8("config/")))).isZero();
  }

  @Test
  void evictedKeyIsNeverForgotten() {
    SplittableRandom random = new SplittableRandom(1);
    EvictedKeys evicted = new EvictedKeys();
    List<Bytes> keys = new ArrayList<>();
    for (int index = 1; index <= 3_000; index++) {
      keys.add(Bytes.utf8(Integer.toString(random.nextInt(2_000), 3).repeat(random.nextInt(30))));
      evicted.add(keys.get(index - 1), index);

      int earlier = random.nextInt(index);
      Bytes key = keys.get(earlier);
      assertThat(evicted.lastIndex(Filter.key(key))).isGreaterThan(earlier);
      assertThat(evicted.lastIndex(Filter.prefix(key.slice(0, random.nextInt(key.size() + 1)))))
          .isGreaterThan(earlier);
    }
    assertThat(evicted.bytes()).isLessThan(128 << 10);
  }
}
