package io.balsa.kv.ctl.keys;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The source has two keys at revision 5, after which the watch begins. */
final class KeyTallyTest {
  private final TreeMap<Long, Long> keysByRevision = new TreeMap<>(Map.of(5L, 2L));
  private final KeyTally tally = new KeyTally(this::countAt, 5);

  private long countAt(long revision) {
    return Objects.requireNonNull(
            keysByRevision.floorEntry(revision == 0 ? Long.MAX_VALUE : revision))
        .getValue();
  }

  private void receive(Event.EventType type, long revision, long version) {
    tally.add(
        Event.newBuilder()
            .setType(type)
            .setKv(KeyValue.newBuilder().setModRevision(revision).setVersion(version))
            .build());
  }

  @Test
  void laterEventRevealsAnOmittedDeletion() {
    keysByRevision.putAll(Map.of(6L, 1L, 7L, 2L));
    receive(Event.EventType.PUT, 7, 1);
    assertThatThrownBy(tally::check).hasMessageContaining("omits the deletions");
  }

  @Test
  void deletionMayArriveUntilTheNextCheck() {
    keysByRevision.putAll(Map.of(7L, 1L, 8L, 0L));
    receive(Event.EventType.PUT, 6, 2);
    tally.check();
    tally.check();
    receive(Event.EventType.DELETE, 7, 0);
    tally.check();
    tally.check();
    assertThatThrownBy(tally::check).hasMessageContaining("omits the deletions");
  }
}
