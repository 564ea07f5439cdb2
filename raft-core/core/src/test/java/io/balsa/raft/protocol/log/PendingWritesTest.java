package io.balsa.raft.protocol.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.invariant.Invariant;
import org.junit.jupiter.api.Test;

class PendingWritesTest {

  @Test
  void completedWriteAdvancesPersistedIndex() {
    PendingWrites writes = new PendingWrites(10);
    long first = writes.submit(13, 0);
    long second = writes.submit(15, 0);
    assertThat(writes.persistedIndex()).isEqualTo(10);
    writes.onPersisted(first, 0);
    assertThat(writes.persistedIndex()).isEqualTo(13);
    writes.onPersisted(second, 0);
    assertThat(writes.persistedIndex()).isEqualTo(15);
    assertThat(writes.isEmpty()).isTrue();
  }

  @Test
  void completionCoversAllEarlierWrites() {
    PendingWrites writes = new PendingWrites(0);
    writes.submit(1, 0);
    writes.submit(2, 0);
    writes.onPersisted(writes.submit(3, 0), 0);
    assertThat(writes.persistedIndex()).isEqualTo(3);
    assertThat(writes.isEmpty()).isTrue();
  }

  /** Trap L13: completing the first write of an entry says nothing about the second write after a truncation. */
  @Test
  void completionOfOlderWriteDoesNotCoverRewrittenIndex() {
    PendingWrites writes = new PendingWrites(10);
    long older = writes.submit(13, 0);
    writes.truncateFrom(12);
    long newer = writes.submit(12, 0);
    writes.onPersisted(older, 0);
    assertThat(writes.persistedIndex()).isEqualTo(11);
    writes.onPersisted(newer, 0);
    assertThat(writes.persistedIndex()).isEqualTo(12);
  }

  @Test
  void truncationLowersPersistedIndex() {
    PendingWrites writes = new PendingWrites(10);
    writes.truncateFrom(8);
    assertThat(writes.persistedIndex()).isEqualTo(7);
    writes.onPersisted(writes.submit(9, 0), 0);
    assertThat(writes.persistedIndex()).isEqualTo(9);
  }

  @Test
  void completionOfUnknownWriteViolatesInvariant() {
    PendingWrites writes = new PendingWrites(0);
    assertThatThrownBy(() -> writes.onPersisted(1, 0)).isInstanceOf(Invariant.Violation.class);
  }

  @Test
  void stallIsMeasuredFromTheLastCompletedWrite() {
    PendingWrites writes = new PendingWrites(0);
    assertThat(writes.stalledSince()).isEmpty();
    long first = writes.submit(1, 100);
    writes.submit(2, 120);
    long third = writes.submit(3, 130);
    assertThat(writes.stalledSince()).hasValue(100);
    writes.onPersisted(first, 180);
    assertThat(writes.stalledSince())
        .as("the second write has been running since then")
        .hasValue(180);
    writes.truncateFrom(3);
    assertThat(writes.stalledSince()).hasValue(180);
    writes.onPersisted(third, 190);
    assertThat(writes.stalledSince()).isEmpty();
    writes.submit(3, 500);
    assertThat(writes.stalledSince()).as("the disk was idle before").hasValue(500);
  }
}
