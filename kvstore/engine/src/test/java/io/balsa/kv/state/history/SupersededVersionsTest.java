package io.balsa.kv.state.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.state.KvFixture;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.rows.VersionCache;
import io.balsa.kv.state.store.StoreSnapshot;
import org.junit.jupiter.api.Test;

final class SupersededVersionsTest {

  @Test
  void checksumDoesNotDependOnTheSizeOfTheFilter() {
    try (KvFixture kv = new KvFixture()) {
      for (int i = 0; i < 200; i++) {
        kv.put("k" + i * i % 37, "v" + i);
      }
      var _ = kv.compact(150);
      HashKv expected = kv.machine.hashKv(0);
      try (StoreSnapshot rows = kv.store.snapshot()) {
        long last = expected.hashRevision();
        assertThat(
                new StateHash(
                        new MvccReader(rows, last, 150, new VersionCache(0, 0), false), 150, 1)
                    .compute(last, last))
            .isEqualTo(expected);
      }
    }
  }
}
