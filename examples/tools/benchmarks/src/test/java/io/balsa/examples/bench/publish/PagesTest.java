package io.balsa.examples.bench.publish;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.bench.publish.Pair.Figure;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The documents show what was measured, including losses and errors. */
class PagesTest {
  @Test
  void pagesAndChartsMatchTheCommittedResults() throws IOException {
    Map<Path, String> files = new Pages(Trees.repository()).render();

    assertThat(files)
        .hasSize(2 + Figure.values().length); // the page, the overview, and a chart of each figure
    files.forEach((file, text) ->
        assertThat(file)
            .content(UTF_8)
            .as("%s; rewrite it with examples/tools/run bench publish --render-only", file)
            .isEqualTo(text));
  }

  @Test
  void lowerRateAndHigherCostAreLosses() {
    Row slow = new Row().with("perSecond", 1).with("serverMicros", 30);
    Row fast = new Row().with("perSecond", 4).with("serverMicros", 10);

    assertThat(new Pair(slow, fast).ratioText(Figure.RATE)).isEqualTo("0.25 ×");
    assertThat(Figure.values())
        .filteredOn(new Pair(slow, fast)::isLoss)
        .containsExactly(Figure.RATE, Figure.CPU);
    assertThat(Figure.values()).noneMatch(new Pair(fast, slow)::isLoss);
  }

  @Test
  void rowsOfSitesShowTheLimitAndMarkLossesByTheirUnit() {
    Row etcd = new Row().with("result", 8);
    List<Pair> cases =
        Stream.of("put, ms", "puts/s")
            .map(name ->
                new Pair(new Row().with("case", name).with("result", 4).with("limit", 2), etcd))
            .toList();
    assertThat(Pages.sitesTable(cases))
        .contains(
            "| put, ms | 2.0 | 4.0 | 8.0 | 0.50 × |", "| puts/s | 2.0 | 4.0 | 8.0 | **0.50 ×** |");
  }

  @Test
  void labelShowsFailedCalls() {
    Row balsa = new Row().with("workload", "watch").with("clients", 100).with("errors", 3);

    assertThat(new Pair(balsa, new Row()).label())
        .isEqualTo("watch, 100 watchers (3 and 0 errors)");
  }
}
