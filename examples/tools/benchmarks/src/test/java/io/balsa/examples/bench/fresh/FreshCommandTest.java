package io.balsa.examples.bench.fresh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.balsa.examples.bench.report.Row;
import java.util.List;
import org.junit.jupiter.api.Test;

class FreshCommandTest {
  @Test
  void meanRatioIsGeometricAndMemoryIsThatOfTheLastPhase() {
    List<Row> means =
        FreshCommand.means(
            List.of(List.of(phase(8, 10), phase(1, 10)), List.of(phase(500, 60), phase(1000, 20))));

    assertThat(means.get(0).ratio(means.get(1), "perSecond")).isCloseTo(2, within(1e-9));
    assertThat(means.get(0).ratio(means.get(1), "residentMebibytes")).isEqualTo(3);
  }

  private static Row phase(double rate, double memory) {
    return new Row().with("perSecond", rate).with("residentMebibytes", memory);
  }
}
