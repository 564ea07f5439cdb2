package io.balsa.examples.bench.rebalance;

import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.examples.bench.report.ScratchOption;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench rebalance}: adds a fourth host to three, and measures how soon it gets its share of the groups. */
@Command(
    name = "rebalance",
    description =
        "Adds a fourth RaftServer to three with idle groups. All run in this process, with TCP and flushed files.",
    footer = {
      "",
      "Figures, in seconds since addHost:",
      "  share  until the new host has replaced a voter in three quarters of the groups",
      "  ready  until awaitReady returns"
    })
public final class RebalanceCommand extends BenchCommand {
  @Option(
      names = "--groups",
      paramLabel = "N",
      description = "The number of groups (default: 1000).")
  private @Nullable Integer groups;

  @Mixin private ScratchOption scratch = new ScratchOption();

  @Override
  protected void measure(Report report) {
    atLeast("--groups", groups, 4);
    int count = chosen(groups, 20, 1000);
    Path directory = scratch.directory("rebalance");
    atEnd(() -> Trees.delete(directory));
    report.begin(
        List.of(
            Column.number("groups", "groups", 0),
            Column.number("shareSeconds", "share", 1),
            Column.number("readySeconds", "ready", 1)));
    var result = new RebalanceTrial(directory, IntStream.generate(FreePorts::take)).run(count);
    report.add(
        new Row()
            .with("groups", count)
            .with("shareSeconds", result.shareSeconds())
            .with("readySeconds", result.readySeconds()));
  }
}
