package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench size}: how the work of one member grows with its data. */
@Command(
    name = "size",
    description = {
      "Fills one member with values that don't compress, and measures it at each size. Measures Balsa and etcd."
          + " BALSA_HEAP sets Balsa's heap (default: as in bin/balsa; 368m is that of a member with 1 GiB)."
    },
    footerHeading = "%nFigures (medians of the rounds; less is better):%n",
    footer = {
      "  load        seconds to add the keys since the previous size, 128 per transaction",
      "  memory      resident MiB after the load",
      "  put         p99 in ms of 16 clients that overwrite random keys",
      "  list        seconds to read 100,000 keys, in pages of 10 MB",
      "  hash        seconds for HashKV",
      "  snapshot    seconds to receive a snapshot, without writing it",
      "  compaction  seconds until the history is removed",
      "  restart     seconds from the start after kill -9 until the last key is read",
      "  join        seconds until a new learner has the data, at the last size",
      "  deletion    seconds to delete all keys with one request, at the last size"
    })
public final class SizeCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.number("keys", "KEYS", 0),
          Column.text("case", "CASE", 10),
          Column.text("system", "SYSTEM", 6),
          Column.number("amount", "AMOUNT", 2),
          Column.ratio("toAmount", "×AMOUNT", "amount"));

  private static final List<String> FLAGS = List.of("--quota-backend-bytes=" + (1L << 40));

  @Mixin private TargetOptions targets = new TargetOptions();

  @Option(
      names = "--keys",
      paramLabel = "N",
      split = ",",
      description = "Ascending numbers of keys (default: 1000000; quick: 2000).")
  private @Nullable List<Integer> keys;

  @Option(names = "--bytes", paramLabel = "N", description = "The size of a value (default: 1000).")
  private int valueBytes = 1000;

  @Option(
      names = "--only",
      paramLabel = "CASE",
      split = ",",
      description = "The figures besides the load (default: all).")
  private List<GrowingMember.Step> steps = List.of(GrowingMember.Step.values());

  @Option(names = "--rounds", paramLabel = "N", description = "Rounds (default: 3; quick: 1).")
  private @Nullable Integer rounds;

  public SizeCommand() {}

  @Override
  protected void measure(Report report) {
    List<Integer> sizes = chosen(keys, List.of(2_000), List.of(1_000_000));
    for (int i = 0; i < sizes.size(); i++) {
      atLeast("each of --keys", sizes.get(i), i == 0 ? 1 : sizes.get(i - 1) + 1);
    }
    atLeast("--bytes", valueBytes, 1);
    List<String> systems = targets.chosen(report);
    report.begin(COLUMNS);
    report
        .alternateCases(
            "size", chosen(rounds, 1, 3), systems, system -> grow(report, system, sizes))
        .forEach(report::compare);
  }

  private List<Row> grow(Report report, String system, List<Integer> sizes) {
    List<Row> rows = new ArrayList<>();
    try (Subject subject = Subject.open(system, 1, FLAGS)) {
      var member = new GrowingMember(subject, valueBytes, Duration.ofSeconds(isQuick() ? 1 : 5));
      for (int size : sizes) {
        for (GrowingMember.Step step : GrowingMember.Step.values()) {
          boolean isDue = !step.isFinal() || size == sizes.get(sizes.size() - 1);
          if (step == GrowingMember.Step.load || (isDue && steps.contains(step))) {
            double amount = member.measure(step, size);
            report.progress("%s, %,d keys, %s: %.2f".formatted(system, size, step, amount));
            rows.add(
                new Row()
                    .with("workload", "size")
                    .with("keys", size)
                    .with("valueBytes", valueBytes)
                    .with("case", step.name())
                    .with("system", system)
                    .with("amount", amount));
          }
        }
      }
    }
    return rows;
  }
}
