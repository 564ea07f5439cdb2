package io.balsa.kv.ctl.cluster;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DefragmentRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl check} measures a cluster's performance by writing keys, which it deletes afterwards. */
@Command(
    name = "check",
    description = "Measures a cluster by writing keys, which it deletes afterwards.",
    subcommands = HelpCommand.class)
public final class CheckCommand {
  private static final int PERF_KEY_BYTES = 256;
  private static final int PERF_VALUE_BYTES = 1024;
  private static final int SCALE_BYTES = 512;
  private static final double THROUGHPUT_MIN = 0.9;
  private static final double SLOWEST_SECONDS_MAX = 0.5;
  private static final double DEVIATION_SECONDS_MAX = 0.1;

  /** The size of a workload: writes per second for {@code perf}, and the number of keys for {@code datascale}. */
  enum Load {
    s(50, 150, 10_000),
    m(200, 1000, 100_000),
    l(500, 8000, 1_000_000),
    xl(1000, 15_000, 3_000_000);

    private final int clients;
    private final int perSecond;
    private final int keys;

    Load(int clients, int perSecond, int keys) {
      this.clients = clients;
      this.perSecond = perSecond;
      this.keys = keys;
    }
  }

  /** The cleanup after {@code check perf} and {@code check datascale}, with its options. */
  static final class Cleanup {
    @Option(names = "--auto-compact", description = "Compact the history afterwards.")
    private boolean compacts;

    @Option(
        names = "--auto-defrag",
        description = "Defragment the members at the endpoints afterwards.")
    private boolean defragments;

    private void run(Client client, String prefix) {
      client.waitAtLimits();
      KeySpan keys = KeySpan.ofPrefix(prefix);
      long revision =
          client.store().kv().deleteRange(keys.delete().build()).getHeader().getRevision();
      if (compacts) {
        var _ =
            client
                .store()
                .kv()
                .compact(
                    CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
        client.printer().line("Compacted with revision " + revision);
      }
      if (defragments) {
        for (String url : client.endpoints(false)) {
          var _ =
              client.storeAt(url).maintenance().defragment(DefragmentRequest.getDefaultInstance());
          client.printer().line("Defragmented " + url);
        }
      }
    }
  }

  @Command(
      name = "perf",
      description = "Checks whether the cluster is fast enough for a number of writes per second.")
  int perf(
      @Mixin Client client,
      @Option(
              names = "--load",
              defaultValue = "s",
              paramLabel = "SIZE",
              description =
                  "Writes per second: s=150, m=1000, l=8000, xl=15000 (${DEFAULT-VALUE}).")
          Load load,
      @Option(
              names = "--prefix",
              defaultValue = "/etcdctl-check-perf/",
              paramLabel = "PREFIX",
              description = "Prefix of the keys (${DEFAULT-VALUE}).")
          String prefix,
      @Option(
              names = "--duration",
              defaultValue = "60s",
              paramLabel = "DURATION",
              description = "Duration of the check (${DEFAULT-VALUE}).")
          Duration duration,
      @Mixin Cleanup cleanup)
      throws InterruptedException {
    requireUnused(client, prefix);
    WriteLoad writes =
        new WriteLoad(client, prefix, PERF_KEY_BYTES, PERF_VALUE_BYTES, load.clients);
    write(client, writes, load.perSecond * duration.toSeconds(), load.perSecond, prefix, cleanup);
    Printer printer = client.printer();
    boolean hasPassed = reportErrors(printer, writes);
    hasPassed &=
        report(
            printer,
            writes.perSecond() > THROUGHPUT_MIN * load.perSecond,
            "Throughput is %d writes/s",
            "FAIL: Throughput too low: %d writes/s",
            Math.round(writes.perSecond()));
    hasPassed &=
        report(
            printer,
            writes.slowestSeconds() <= SLOWEST_SECONDS_MAX,
            "Slowest request took %fs",
            "Slowest request took too long: %fs",
            writes.slowestSeconds());
    hasPassed &=
        report(
            printer,
            writes.deviationSeconds() <= DEVIATION_SECONDS_MAX,
            "Stddev is %fs",
            "Stddev too high: %fs",
            writes.deviationSeconds());
    printer.line(hasPassed ? "PASS" : "FAIL");
    return hasPassed ? 0 : CtlException.FAILED;
  }

  private static boolean report(
      Printer printer, boolean isGood, String good, String bad, Object value) {
    printer.line((isGood ? "PASS: " + good : bad).formatted(value));
    return isGood;
  }

  private static boolean reportErrors(Printer printer, WriteLoad writes) {
    writes
        .errors()
        .forEach((error, count) -> printer.line("FAIL: ERROR(" + error + ") -> " + count));
    return writes.errors().isEmpty();
  }

  private static void requireUnused(Client client, String prefix) {
    KeySpan keys = KeySpan.ofPrefix(prefix);
    boolean isUsed =
        client.store().kv().range(keys.range().setCountOnly(true).build()).getCount() > 0;
    if (isUsed) {
      throw new CtlException(
          CtlException.INVALID_INPUT,
          "there are keys that start with %s: delete them with 'balsactl del --prefix %s' first"
              .formatted(prefix, UserText.shellWord(prefix)));
    }
  }

  /** Writes the test keys and then deletes them, also if the check is interrupted. */
  private static void write(
      Client client, WriteLoad writes, long keys, int perSecond, String prefix, Cleanup cleanup)
      throws InterruptedException {
    try (StopSignal stop = new StopSignal(() -> {})) {
      writes.run(keys, perSecond, stop);
      cleanup.run(client, prefix);
    }
  }

  @Command(
      name = "datascale",
      description = "Measures how much memory a member needs for a number of keys.")
  int datascale(
      @Mixin Client client,
      @Option(
              names = "--load",
              defaultValue = "s",
              paramLabel = "SIZE",
              description =
                  "Keys of 1 kB: s=10000, m=100000, l=1000000, xl=3000000 (${DEFAULT-VALUE}).")
          Load load,
      @Option(
              names = "--prefix",
              defaultValue = "/etcdctl-check-datascale/",
              paramLabel = "PREFIX",
              description = "Prefix of the keys (${DEFAULT-VALUE}).")
          String prefix,
      @Option(
              names = "--metrics-url",
              paramLabel = "URL",
              description =
                  "URL of the member's metrics (default: /metrics of the first endpoint).")
          Optional<String> metricsUrl,
      @Mixin Cleanup cleanup)
      throws IOException, InterruptedException {
    MemberMemory memory = MemberMemory.of(metricsUrl, client.endpoints(false).get(0));
    requireUnused(client, prefix);
    double before = memory.megabytes();
    Printer printer = client.printer();
    printer.line(
        "Start data scale check for work load [%d key-value pairs, %d bytes per key-value, %d concurrent clients]."
            .formatted(load.keys, 2 * SCALE_BYTES, load.clients));
    WriteLoad writes = new WriteLoad(client, prefix, SCALE_BYTES, SCALE_BYTES, load.clients);
    double after;
    try (StopSignal stop = new StopSignal(() -> {})) {
      writes.run(load.keys, 0, stop);
      after = memory.megabytes();
      cleanup.run(client, prefix);
    }
    if (!reportErrors(printer, writes)) {
      return CtlException.FAILED;
    }
    printer.line("PASS: Approximate system memory used : %.2f MB.".formatted(after - before));
    return 0;
  }
}
