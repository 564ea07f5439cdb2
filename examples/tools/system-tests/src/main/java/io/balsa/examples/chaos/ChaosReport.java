package io.balsa.examples.chaos;

import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.examples.chaos.history.Recorder.Tally;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * The result of a run and its text. Immutable.
 *
 * @param tallies operation counts by phase: warm-up, each kind of fault, fault-free periods, final phase
 */
record ChaosReport(
    Map<String, Tally> tallies,
    Map<String, Integer> faults,
    Map<String, Resources.Peak> peaks,
    List<Verdict> verdicts) {

  /** The minimum number of successful operations per second in each fault-free phase; with fewer, the run fails. */
  private static final double CALM_OK_RATE_MIN = 5;

  /** The minimum average over all faults, in successful operations per second. A single fault may block all of them. */
  private static final double FAULTY_OK_RATE_MIN = 1;

  ChaosReport {
    verdicts = List.copyOf(verdicts);
  }

  boolean passed() {
    return verdicts.stream().noneMatch(Verdict::isViolated) && insufficientPhases().isEmpty();
  }

  /** Returns the phases in which too few operations succeeded for a meaningful result. */
  List<String> insufficientPhases() {
    List<String> phases = new ArrayList<>();
    Tally underFaults = new Tally(0, 0, 0, 0, 0, 0);
    for (Map.Entry<String, Tally> phase : tallies.entrySet()) {
      Tally tally = phase.getValue();
      if (!faults.containsKey(phase.getKey())) {
        if (tally.nanos() > 0 && tally.okRate() < CALM_OK_RATE_MIN) {
          phases.add(phase.getKey());
        }
      } else {
        underFaults =
            new Tally(
                underFaults.ok() + tally.ok(), 0, 0, underFaults.nanos() + tally.nanos(), 0, 0);
      }
    }
    if (underFaults.nanos() > 0 && underFaults.okRate() < FAULTY_OK_RATE_MIN) {
      phases.add("all faults together");
    }
    return phases;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    line(
        text,
        "%-15s %5s %8s %8s %8s %8s %8s %10s",
        "phase",
        "times",
        "seconds",
        "ok",
        "fail",
        "info",
        "ok/s",
        "gap ms");
    tallies.forEach((name, tally) ->
        line(
            text,
            "%-15s %5d %,8.1f %,8d %,8d %,8d %,8.1f %,10d",
            name,
            tally.times(),
            tally.nanos() / 1e9,
            tally.ok(),
            tally.fail(),
            tally.info(),
            tally.okRate(),
            TimeUnit.NANOSECONDS.toMillis(tally.gapNanos())));
    line(
        text,
        "%n%d faults: %s",
        faults.values().stream().mapToInt(n -> n).sum(),
        new TreeMap<>(faults));
    peaks.forEach((member, peak) ->
        line(
            text,
            "%s: peak %,d MiB, %d threads, %d file descriptors",
            member,
            peak.rssKb() >> 10,
            peak.threads(),
            peak.handles()));
    line(text, "%n%-20s %10s  %s", "check", "checked", "result");
    for (Verdict verdict : verdicts) {
      line(text, "%-20s %,10d  %s", verdict.check(), verdict.checked(), text(verdict));
      verdict.violations().forEach(violation -> line(text, "    %s", violation));
    }
    insufficientPhases()
        .forEach(phase -> line(text, "FAILED: too few operations succeeded in: %s", phase));
    return text.toString();
  }

  private static String text(Verdict verdict) {
    if (verdict.isViolated()) {
      return "VIOLATED, " + verdict.count() + " times " + verdict.note();
    }
    return (verdict.checked() == 0 ? "not checked " : "valid ") + verdict.note();
  }

  private static void line(StringBuilder text, String format, Object... values) {
    text.append(String.format(Locale.ROOT, format, values).stripTrailing()).append('\n');
  }
}
