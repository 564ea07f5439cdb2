package io.balsa.examples.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A result as table row and as JSON. */
class ReportTest {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("system", "SYSTEM", 8),
          Column.number("perSecond", "PER SECOND", 1),
          Column.ratio("ratio", "×", "perSecond"));

  @TempDir Path temporary;

  @Test
  void writesResultAsTableRowAndJsonLine() throws IOException {
    StringWriter output = new StringWriter();
    Path json = temporary.resolve("results.json");

    Report report =
        new Report("raft", new PrintWriter(output), new PrintWriter(new StringWriter()), json);
    report.begin(COLUMNS);
    report.add(new Row().with("system", "balsa").with("perSecond", 12_345.67).with("more", 1L));

    assertThat(output.toString().lines())
        .containsExactly("", "SYSTEM    PER SECOND        ×", "balsa       12,345.7        -");
    JsonObject line = JsonParser.parseString(Files.readString(json)).getAsJsonObject();
    assertThat(line.get("bench").getAsString()).isEqualTo("raft");
    assertThat(line.get("perSecond").getAsDouble()).isEqualTo(12_345.67);
    assertThat(line.get("more").getAsLong()).isEqualTo(1);
    assertThat(line.has("ratio")).isFalse();
  }

  @Test
  void mediansAreComputedPerFigure() {
    Row medians =
        Row.medians(
            List.of(
                new Row().with("a", 3.0).with("b", 1.0),
                new Row().with("a", 1.0).with("b", 2.0).with("errors", 0),
                new Row().with("a", 100.0).with("errors", 2)));

    assertThat(medians.figure("a")).hasValue(3);
    assertThat(medians.figure("b")).hasValue(1.5);
    assertThat(medians.figure("errors")).as("a median would hide errors").hasValue(2);
  }

  @Test
  void systemsAreComparedWithEtcd() {
    StringWriter output = new StringWriter();
    Report report =
        new Report("kv", new PrintWriter(output), new PrintWriter(new StringWriter()), null);
    report.begin(COLUMNS);

    report.compare(List.of(rate("balsa", 6), rate("etcd", 4)));

    assertThat(output.toString().lines().skip(2).map(line -> line.replaceAll(" +", " ")))
        .containsExactly("balsa 6.0 1.50", "etcd 4.0 -");
  }

  private static Row rate(String system, long perSecond) {
    return new Row().with("system", system).with("perSecond", perSecond);
  }

  @Test
  void ratioIsUndefinedIfOneFigureIsMissing() {
    Row ours = new Row().with("a", 6.0).with("b", 1.0);
    Row theirs = new Row().with("a", 4.0).with("c", 1.0).with("zero", 0.0);

    assertThat(ours.ratio(theirs, "a")).isEqualTo(1.5);
    assertThat(ours.ratio(theirs, "b")).isNaN();
    assertThat(ours.ratio(theirs, "c")).isNaN();
  }
}
