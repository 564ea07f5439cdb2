package io.balsa.examples.bench.sites;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.RoundOptions;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code bench sites}: measures clusters across zones and regions, on the network that {@code examples/tools/run worlds} emulates. */
@Command(
    name = "sites",
    description =
        "Measures three members in three zones, and then in three regions, with the scenario three-sites of examples/tools/run worlds. Needs Linux and root. The data is in memory, and the values are random.",
    footerHeading = "%nFigures:%n",
    footer = {
      "  RESULT  in the unit at the end of the case",
      "  LIMIT   the best result that the round trip and the bandwidth permit",
      "  ×       Balsa's result divided by etcd's"
    })
public final class SitesCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("case", "CASE", 64),
          Column.text("system", "SYSTEM", 6),
          Column.number("result", "RESULT", 1),
          Column.number("limit", "LIMIT", 1),
          Column.number("errors", "ERRORS", 0),
          Column.ratio("ratio", "×", "result"));

  @Mixin private RoundOptions rounds = new RoundOptions();

  public SitesCommand() {}

  @Override
  protected void measure(Report report) {
    List<List<Row>> cases =
        report.alternateCases(
            "three sites",
            rounds.count(isQuick()),
            List.of(Subject.BALSA, Subject.ETCD),
            this::round);
    report.begin(COLUMNS);
    cases.forEach(report::compare);
  }

  private List<Row> round(String system) {
    List<Row> rows = new ArrayList<>();
    for (JsonElement row :
        JsonParser.parseString(runScenario(system)).getAsJsonObject().getAsJsonArray(system)) {
      String[] figures = row.getAsJsonObject().get("value").getAsString().split(" ", -1);
      rows.add(
          new Row()
              .with("case", row.getAsJsonObject().get("name").getAsString())
              .with("system", system)
              .with("result", Double.parseDouble(figures[0]))
              .with("limit", Double.parseDouble(figures[1]))
              .with("errors", Long.parseLong(figures[2])));
    }
    return rows;
  }

  private String runScenario(String system) {
    ProcessBuilder worlds =
        new ProcessBuilder(
            Trees.repository().resolve("examples/tools/run").toString(),
            "worlds",
            "three-sites",
            "--json",
            "--limit=1h",
            "--only=" + system,
            "--warm=" + rounds.warmUp(isQuick()).toMillis() / 1e3,
            "--seconds=" + rounds.measured(isQuick()).toMillis() / 1e3);
    try {
      Process process = worlds.redirectError(ProcessBuilder.Redirect.INHERIT).start();
      ExitHook hook = new ExitHook("stop-worlds", process::destroy);
      hook.register();
      String json = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      hook.remove();
      if (Await.result(process::waitFor) != 0) {
        throw new HarnessException("the scenario has failed with " + system + "; see above");
      }
      return json;
    } catch (IOException e) {
      throw new HarnessException("can't run examples/tools/run worlds: " + e.getMessage(), e);
    }
  }
}
