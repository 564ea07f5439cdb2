package io.balsa.examples.chaos;

import io.balsa.examples.chaos.fault.Fault;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * The options of a run. Immutable.
 *
 * @param time the duration of fault injection, without the warm-up and the final fault-free phase
 * @param faultNames the kinds of faults as given on the command line
 * @param faults the selected kinds; a kind that appears more than once is injected more often
 * @param tls whether all connections use TLS
 * @param bug the name of a planted bug, or empty
 * @param rate the maximum rate of all clients together, in workload steps per second; a step may make several calls
 */
record ChaosPlan(
    Duration time,
    int nodes,
    long seed,
    List<String> faultNames,
    List<Fault> faults,
    WorkloadKind workload,
    boolean failpoints,
    boolean tls,
    String bug,
    int clients,
    int rate,
    Path dir) {
  ChaosPlan {
    faultNames = List.copyOf(faultNames);
    faults = List.copyOf(faults);
  }

  /** Returns the command that repeats this run. The result can differ, because real processes have varying timing. */
  String replay() {
    return String.format(
            Locale.ROOT,
            "examples/tools/run chaos --minutes %s --nodes %d --seed %d --workload %s --faults %s"
                + " --clients %d --rate %d",
            minutes(),
            nodes,
            seed,
            workload.name().toLowerCase(Locale.ROOT),
            String.join(",", faultNames),
            clients,
            rate)
        + (failpoints ? " --failpoints" : "")
        + (tls ? " --tls" : "")
        + (bug.isEmpty() ? "" : " --bug " + bug);
  }

  private String minutes() {
    double minutes = time.toMillis() / 60_000.0;
    return minutes == Math.rint(minutes)
        ? Long.toString((long) minutes)
        : String.format(Locale.ROOT, "%.2f", minutes);
  }
}
