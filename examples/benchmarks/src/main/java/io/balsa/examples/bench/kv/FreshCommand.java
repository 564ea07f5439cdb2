package io.balsa.examples.bench.kv;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench fresh}: the cost of members that have just started, compared with etcd. */
@Command(
    name = "fresh",
    description = {
      "Measures three new members without any warm-up. Each round starts a new cluster. Alternates"
          + " between Balsa and etcd if etcd is installed. To measure the native package, set"
          + " BALSA_SERVER to its bin/balsa."
    },
    footerHeading = "%nFigures (medians of the rounds):%n",
    footer = {
      "  CALLS      successful calls",
      "  P50, P99   milliseconds from request to response",
      "  CPU S      CPU seconds of all members, including their start",
      "  RSS MB     resident memory of all members at the end",
      "  ERR        failed calls",
      "  ×CALLS, ×CPU, ×RSS  Balsa divided by etcd; higher is better for CALLS, lower for the others",
      "",
      "Workloads: busy (256 clients put values of 256 B), quiet (50 puts and 200 ranges a second, 20 watches)."
    })
public final class FreshCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("workload", "WORKLOAD", 8),
          Column.number("seconds", "SECONDS", 0),
          Column.text("system", "SYSTEM", 9),
          Column.number("calls", "CALLS", 0),
          Column.number("p50Millis", "P50", 2),
          Column.number("p99Millis", "P99", 2),
          Column.number("cpuSeconds", "CPU S", 1),
          Column.number("residentMebibytes", "RSS MB", 0),
          Column.number("errors", "ERR", 0),
          Column.ratio("toCalls", "×CALLS", "calls"),
          Column.ratio("toCpuSeconds", "×CPU", "cpuSeconds"),
          Column.ratio("toResidentMebibytes", "×RSS", "residentMebibytes"));

  private static final int BUSY_CLIENTS = 256;
  private static final int BUSY_CONNECTIONS = 30;
  private static final int BUSY_KEYS = 100_000;
  private static final int VALUE_BYTES = 256;
  private static final Duration GENERATOR_WARM_UP = Duration.ofSeconds(10);

  private enum Load {
    BUSY(30),
    QUIET(300);

    private final int defaultSeconds;

    Load(int defaultSeconds) {
      this.defaultSeconds = defaultSeconds;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Mixin private TargetOptions targets = new TargetOptions();

  @Option(
      names = "--only",
      paramLabel = "NAME",
      split = ",",
      description = "Comma-separated workloads to run: busy, quiet.")
  private List<Load> only = List.of(Load.values());

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "Rounds per workload (default: 3; quick: 1).")
  private @Nullable Integer rounds;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "The duration of a round (default: busy 30, quiet 300; quick: 1).")
  private @Nullable Integer seconds;

  public FreshCommand() {}

  @Override
  protected void measure(Report report) {
    List<String> systems = targets.chosenWithoutTls(report);
    if (!List.of(Subject.BALSA, Subject.ETCD).containsAll(systems)) {
      throw new HarnessException(
          "bench fresh starts its own clusters: --target must be balsa or etcd");
    }
    if (chosen(rounds, 1, 1) < 1 || chosen(seconds, 1, 1) < 1) {
      throw new HarnessException("--rounds and --seconds must be at least 1");
    }
    if (!isQuick()) {
      report.progress("warming up the load generator");
      var unused = round(Load.BUSY, systems.get(0), GENERATOR_WARM_UP);
    }
    report.begin(COLUMNS);
    only.forEach(load -> compare(report, load, systems));
  }

  private void compare(Report report, Load load, List<String> systems) {
    int count = chosen(rounds, 1, 3);
    Duration duration = Duration.ofSeconds(chosen(seconds, 1, load.defaultSeconds));
    report.compare(
        report.alternate(load.toString(), count, systems, system -> round(load, system, duration)));
  }

  private static Row round(Load load, String system, Duration duration) {
    try (Subject subject = Subject.open(system, List.of());
        Connections connections =
            subject.connect(load == Load.BUSY ? BUSY_CONNECTIONS : subject.endpoints().size())) {
      Tally tally =
          load == Load.BUSY
              ? putFor(duration, connections)
              : new QuietLoad(connections, duration).run();
      long calls = tally.latency().count();
      Row row =
          new Row()
              .with("workload", load.toString())
              .with("seconds", duration.toSeconds())
              .with("system", system)
              .with("calls", calls)
              .with(tally.row((double) duration.toSeconds()));
      subject
          .usage()
          .ifPresent(
              usage ->
                  row.with("cpuSeconds", usage.cpuMicros() / 1e6)
                      .with(Meter.costs(0, usage, calls)));
      return row;
    }
  }

  private static Tally putFor(Duration duration, Connections connections) {
    Keys keys = new Keys(1, BUSY_KEYS);
    ByteString value = Keys.value(VALUE_BYTES);
    Tally tally = new Tally(BUSY_CLIENTS);
    tally.measure();
    ClosedLoop.start(connections, BUSY_CLIENTS, number -> Request.put(keys.any(), value), tally);
    tally.passAtLeastOne(duration);
    tally.stop();
    tally.awaitIdle(1, TimeUnit.MINUTES);
    return tally;
  }
}
