package io.balsa.kv.state.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.state.KvFixture;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.store.StoreSnapshot;
import org.junit.jupiter.api.Test;

final class SupersededVersionsTest {

  @Test
  void windowEndsEarlierIfThereAreTooManyPositions() {
    SupersededVersions versions = new SupersededVersions(2, 10, 2);
    for (long revision : new long[] {9, 5, 1, 7, 10, 4}) {
      versions.add(new HistoryPosition(revision, 0));
    }
    assertThat(versions.toRevision()).isEqualTo(7);
    assertThat(versions.contains(new HistoryPosition(3, 0))).isFalse();
    assertThat(versions.contains(new HistoryPosition(4, 0))).isTrue();
    assertThat(versions.contains(new HistoryPosition(5, 0))).isTrue();
    assertThat(versions.contains(new HistoryPosition(5, 1))).isFalse();
    assertThat(versions.contains(new HistoryPosition(6, 0))).isFalse();
  }

  @Test
  void checksumDoesNotDependOnTheSizeOfTheWindow() {
    try (KvFixture kv = new KvFixture()) {
      for (int i = 0; i < 200; i++) {
        kv.put("k" + i * i % 37, "v" + i);
      }
      Object unused = kv.compact(150);
      HashKv expected = kv.machine.hashKv(0);
      try (StoreSnapshot rows = kv.store.snapshot()) {
        long last = expected.hashRevision();
        assertThat(new StateHash(rows, 150, 1).compute(last, last)).isEqualTo(expected);
      }
    }
  }
}
