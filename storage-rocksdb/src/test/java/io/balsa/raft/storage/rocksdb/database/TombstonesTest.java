package io.balsa.raft.storage.rocksdb.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class TombstonesTest {
  private final Tombstones policy = new Tombstones();

  private void scan(int from, int to, long tombstones) {
    policy.onScanned(
        new RowRange(new byte[] {0, (byte) from}, new byte[] {0, (byte) to}), 1, tombstones);
  }

  private Stream<String> rewritten() {
    return policy.takeRanges(1, 0, 1).stream()
        .map(range -> (range.fromKey()[1] & 0xff) + "-" + (range.toKey()[1] & 0xff));
  }

  @Test
  void rowsBetweenTwoQueuesAreNotRewritten() {
    scan(1, 2, 150_000);
    scan(100, 101, 150_000);
    assertThat(rewritten()).isEmpty();

    scan(1, 3, 150_000);
    scan(100, 102, 150_000);
    assertThat(rewritten()).containsExactly("1-3", "100-102");
    assertThat(rewritten()).isEmpty();
  }

  @Test
  void numberOfRangesIsLimited() {
    for (int from = 250; from > 0; from -= 2) {
      scan(from, from + 1, 300_000);
    }
    assertThat(rewritten()).hasSize(64).startsWith("2-125").endsWith("250-251");
  }
}
