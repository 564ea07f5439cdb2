package io.balsa.kv.etcd.bbolt;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TreeBuilderTest {
  @Test
  void largeValuesHaveALeafEach() {
    List<Long> pageCounts = new ArrayList<>();
    TreeBuilder tree =
        new TreeBuilder(page -> {
          pageCounts.add(page.pageCount());
          return pageCounts.size();
        });

    for (byte key = 0; key < 3; key++) {
      tree.add(BboltEntry.of(new byte[] {key}, new byte[100 * BboltFormat.PAGE_BYTES]), 0);
    }
    tree.finish();

    assertThat(pageCounts).containsExactly(101L, 101L, 101L, 1L);
  }
}
