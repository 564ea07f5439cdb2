package io.balsa.kv.ctl.doctor;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.admin.HealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl doctor} says what is wrong with the cluster, and what to do next. */
@Command(
    name = "doctor",
    description = "Says what is wrong with the cluster, and what to do next.",
    footer = {
      "",
      "Any running member reports on all members, also without a quorum. Of several endpoints, the one that"
          + " reaches the most members reports."
    },
    exitCodeOnExecutionException = DoctorCommand.NO_REPORT,
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:no finding",
      "1:warning: clients are served, but you should act",
      "2:critical: clients fail, or data is at risk",
      "3:no report: no member answers, or the command has failed"
    })
@OutputFormats({Printer.Format.simple, Printer.Format.json})
public final class DoctorCommand implements Callable<Integer> {
  /** The exit code of every failure of the command itself, as in monitoring plugins. */
  public static final int NO_REPORT = 3;

  /** The timeout of the second attempt. A late report from an overloaded member is better than none. */
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(15);

  @Option(
      names = "--bundle",
      paramLabel = "FILE",
      description =
          "Also write a new zip file for a bug report, without values or secrets. Needs the role root.")
  private Optional<Path> bundle = Optional.empty();

  @Mixin private Client client = new Client();

  @Override
  public Integer call() throws IOException {
    try (StatusQuery query = new StatusQuery(client)) {
      StatusQuery.Result result = query.ask();
      if (result.best().isEmpty()) {
        if (result.failures().stream().anyMatch(EndpointFailure::isLate)
            && client.replaceDefaultTimeout(LONG_TIMEOUT)) {
          client
              .err()
              .println("No member has answered in time. Asking again, with a longer time limit.");
          return call();
        }
        client.err().print(ReportText.noReport(result.failures()));
        client.err().flush();
        return NO_REPORT;
      }
      StatusQuery.Answer answer = result.best().get().with(result.failures());
      HealthReport report = answer.status().getHealth();
      client.printer().print(ReportText.of(report), ReportJson.tree(report));
      answer.note().lines().forEach(client.err()::println);
      if (bundle.isPresent()) {
        List<String> missing = Bundle.write(bundle.get(), answer);
        client
            .err()
            .println("\nWrote " + bundle.get() + ". Read its README.txt before you share it.");
        missing.forEach(part -> client.err().println("Not collected: " + UserText.line(part)));
      }
      return switch (report.getSeverity()) {
        case OK -> 0;
        case WARNING -> 1;
        case CRITICAL, UNRECOGNIZED -> 2;
      };
    }
  }
}
