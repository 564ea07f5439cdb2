package io.balsa.examples.chaos;

import io.balsa.examples.chaos.history.Recorder;
import io.balsa.examples.chaos.history.Recorder.Tally;
import io.balsa.kv.testkit.command.ProgressLine;
import io.balsa.kv.testkit.process.Repeater;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Prints each fault, and regular summaries. On a terminal, a summary overwrites the previous one. Thread-safe. */
final class Progress implements AutoCloseable {
  private static final long TERMINAL_MILLIS = 500;
  private static final long FILE_MILLIS = 15_000;

  private final PrintWriter out;
  private final boolean terminal;
  private final ProgressLine summary;
  private final Repeater summaries;
  private volatile @Nullable Recorder recorder;

  Progress(PrintWriter out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
    this.summary = new ProgressLine(out, terminal);
    Duration period = Duration.ofMillis(terminal ? TERMINAL_MILLIS : FILE_MILLIS);
    this.summaries = new Repeater("progress", () -> period, this::printSummary);
  }

  /** Starts printing summaries. */
  void start(Recorder source) {
    recorder = source;
  }

  synchronized void log(String message) {
    Recorder source = recorder;
    double seconds = source == null ? 0 : source.nanos() / 1e9;
    summary.erase();
    out.printf(Locale.ROOT, "%8.1f s  %s%n", seconds, message);
    out.flush();
  }

  @Override
  public void close() {
    summaries.close();
    summary.erase();
  }

  private synchronized void printSummary() {
    Recorder source = recorder;
    if (source == null) {
      return;
    }
    long ok = 0;
    long fail = 0;
    long info = 0;
    for (Tally tally : source.tallies().values()) {
      ok += tally.ok();
      fail += tally.fail();
      info += tally.info();
    }
    String line =
        String.format(
            Locale.ROOT, "%,d ok, %,d fail, %,d info; now: %s", ok, fail, info, source.phase());
    if (terminal) {
      summary.show(String.format(Locale.ROOT, "%8.1f s  %s", source.nanos() / 1e9, line));
    } else {
      log(line);
    }
  }
}
