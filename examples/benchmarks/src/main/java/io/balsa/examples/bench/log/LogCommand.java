package io.balsa.examples.bench.log;

import io.balsa.examples.bench.measure.Latency;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.bench.report.BenchCommand;
import io.balsa.examples.bench.report.Column;
import io.balsa.examples.bench.report.Report;
import io.balsa.examples.bench.report.Row;
import io.balsa.examples.bench.report.ScratchOption;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.storage.rocksdb.RocksLogStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench log}: the log stores compared with the raw disk. */
@Command(
    name = "log",
    description = {
      "Appends batches of entries to the log stores with one writer, like a"
          + " host's log writer, and flushes each batch (fdatasync). A batch has as many entries as are in flight."
          + " For comparison, writes the same batches to raw files without lengths or checksums:"
          + " one file that grows, and one preallocated with zeros. The stores are"
          + " compacted every 10,000 entries, like a member's log."
    },
    footerHeading = "%nFigures (medians of all rounds; each round measures all targets):%n",
    footer = {
      "  ENTRIES/S  durable entries per second; MB/S is the size of their payloads",
      "  FLUSHES/S  batches per second, each with one write and one fdatasync",
      "  P50, P99   milliseconds from the write of a batch until it is durable",
      "  CPU/ENTRY  CPU microseconds of this process per entry",
      "  ×GROWING   entries per second relative to the growing raw file",
      "  ×ALLOCATED entries per second relative to the preallocated raw file, the limit of the disk"
    })
public final class LogCommand extends BenchCommand {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("target", "TARGET", 13),
          Column.number("entryBytes", "BYTES", 0),
          Column.number("inFlight", "IN FLIGHT", 0),
          Column.number("entriesPerSecond", "ENTRIES/S", 0),
          Column.number("megabytesPerSecond", "MB/S", 1),
          Column.number("flushesPerSecond", "FLUSHES/S", 0),
          Column.number("p50Millis", "P50 MS", 3),
          Column.number("p99Millis", "P99 MS", 3),
          Column.number("cpuMicrosPerEntry", "CPU/ENTRY", 2),
          Column.number("toGrowing", "×GROWING", 2),
          Column.number("toAllocated", "×ALLOCATED", 2));
  private static final Duration WARM_UP_QUICK = Duration.ofMillis(30);
  private static final Duration WARM_UP = Duration.ofMillis(1_500);

  @Mixin private ScratchOption scratch = new ScratchOption();

  @Option(
      names = "--bytes",
      paramLabel = "N",
      split = ",",
      description = "Entry sizes in bytes (default: 16,256,4096).")
  private List<Integer> sizes = List.of(16, 256, 4096);

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      split = ",",
      description = "Entries per batch (default: 1,16,256).")
  private List<Integer> inFlight = List.of(1, 16, 256);

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "Rounds per case (default: 3; quick: 1).")
  private @Nullable Integer rounds;

  @Option(
      names = "--millis",
      paramLabel = "MS",
      description = "The duration per target and round (default: 1500; quick: 100).")
  private @Nullable Integer millis;

  public LogCommand() {}

  @Override
  protected void measure(Report report) {
    Path root = scratch.directory("bench-log");
    atEnd(() -> Trees.delete(root));
    report.begin(COLUMNS);
    for (int size : sizes) {
      for (int entries : inFlight) {
        measureCase(report, root, Batch.of(entries, size));
      }
    }
  }

  private void measureCase(Report report, Path root, Batch batch) {
    Map<String, LogTarget.Opener> targets = targets();
    List<Row> rows =
        report.alternate(
            batch.payload().size() + " B, " + batch.entries() + " in flight",
            chosen(rounds, 1, 3),
            targets.keySet(),
            name ->
                measure(root, Objects.requireNonNull(targets.get(name)), batch)
                    .with("target", name));
    Row growing = rows.get(0);
    Row allocated = rows.get(1);
    for (Row row : rows) {
      report.add(
          row.with("entryBytes", batch.payload().size())
              .with("inFlight", batch.entries())
              .with("toGrowing", row.ratio(growing, "entriesPerSecond"))
              .with("toAllocated", row.ratio(allocated, "entriesPerSecond")));
    }
  }

  private static Map<String, LogTarget.Opener> targets() {
    Map<String, LogTarget.Opener> targets = new LinkedHashMap<>();
    targets.put("raw growing", RawTarget::growing);
    targets.put("raw allocated", RawTarget::allocated);
    targets.put("file log", dir -> new StoreTarget(FileLogStore.at(dir)));
    targets.put("rocksdb log", dir -> new StoreTarget(RocksLogStore.at(dir)));
    return targets;
  }

  private Row measure(Path root, LogTarget.Opener opener, Batch batch) {
    Path directory = Trees.create(root.resolve("target"));
    try (LogTarget target = opener.open(directory)) {
      Latency latency = new Latency();
      Duration warmUp = isQuick() ? WARM_UP_QUICK : WARM_UP;
      Duration measured = Duration.ofMillis(chosen(millis, 100, 1_500));
      long warmedUp = run(target, batch, warmUp, latency);
      latency.clear();
      long cpuBefore = Usage.ownCpuMicros();
      long nanos = run(target, batch, measured, latency);
      double entries = (double) latency.count() * batch.entries();
      double seconds = nanos / 1e9;
      return new Row()
          .with("entriesPerSecond", entries / seconds)
          .with("megabytesPerSecond", entries * batch.payload().size() / seconds / 1e6)
          .with("flushesPerSecond", latency.count() / seconds)
          .with("p50Millis", latency.millis(50))
          .with("p99Millis", latency.millis(99))
          .with("cpuMicrosPerEntry", (Usage.ownCpuMicros() - cpuBefore) / entries)
          .with("warmUpSeconds", warmedUp / 1e9);
    } finally {
      Trees.delete(directory);
    }
  }

  /** Writes batches for the given duration and returns the elapsed nanoseconds. */
  private static long run(LogTarget target, Batch batch, Duration duration, Latency latency) {
    long start = System.nanoTime();
    long before = start;
    while (before - start < duration.toNanos()) {
      target.append(batch);
      long now = System.nanoTime();
      latency.record(now - before);
      before = now;
    }
    return before - start;
  }
}
