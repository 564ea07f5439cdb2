package io.balsa.examples.bench.profile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class ThreadSharesTest {
  @Test
  void threadsOfAPoolShareOneLine() {
    Map<String, Long> micros =
        Map.of("kv-client-3-1", 300L, "kv-client-3-2", 200L, "C2 CompilerThre", 400L, "lessor", 4L);
    assertThat(ThreadShares.format(micros, 1000).lines())
        .containsExactly(" 50.0 %  kv-client", " 40.0 %  C2 CompilerThre", " 10.0 %  (others)");
  }
}
