package io.balsa.kv.ctl.doctor;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.MessageJson;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.output.TextWriter;
import io.balsa.kv.model.UserText;
import java.time.Duration;
import java.time.ZoneId;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl top} shows the health, the members, their links and the load, until it is interrupted. */
@Command(
    name = "top",
    description =
        "Shows the health, the members, their links and the load, until it is interrupted.",
    footer = {
      "",
      "PRIO is a member's priority for becoming the leader."
          + " LAG is the number of committed entries that a member hasn't applied yet. The times are the 99th"
          + " percentile of the last ten seconds. If the output isn't a terminal, the state is printed once."
    })
@OutputFormats({Printer.Format.simple, Printer.Format.json})
public final class TopCommand implements Callable<Integer> {
  private static final String ESCAPE = "\u001b[";

  /** Uses the alternate screen, hides the cursor and truncates long lines. */
  private static final String START = ESCAPE + "?1049h" + ESCAPE + "?25l" + ESCAPE + "?7l";

  private static final String END = ESCAPE + "?7h" + ESCAPE + "?25h" + ESCAPE + "?1049l";

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      description = "Time between two updates (2s).")
  private Duration interval = Duration.ofSeconds(2);

  @Option(names = "--once", description = "Print the state once.")
  private boolean isOnce;

  @Mixin private Client client = new Client();

  @Override
  public Integer call() throws InterruptedException {
    try (StatusQuery query = new StatusQuery(client)) {
      StatusQuery.Result result = query.ask();
      if (result.best().isEmpty()) {
        throw new CtlException(text(result).strip());
      }
      Printer printer = client.printer();
      if (isOnce || !isTerminal() || printer.format() != Printer.Format.simple) {
        printer.print(text(result), MessageJson.of(result.best().get().status(), false));
      } else {
        follow(query, result);
      }
      return 0;
    }
  }

  private void follow(StatusQuery query, StatusQuery.Result first) throws InterruptedException {
    try (StopSignal stop = new StopSignal(() -> {})) {
      stop.expect();
      control(START);
      try {
        StatusQuery.Result result = first;
        while (true) {
          draw(text(result));
          if (stop.await(interval)) {
            return;
          }
          result = result.best().isPresent() ? query.askAgain(result.best().get()) : query.ask();
        }
      } finally {
        control(END);
      }
    }
  }

  private static String text(StatusQuery.Result result) {
    return result
        .best()
        .map(answer ->
            StatusScreen.of(answer.status(), System.currentTimeMillis(), ZoneId.systemDefault())
                + answer.note())
        .orElseGet(() -> ReportText.noReport(result.failures()));
  }

  /** Moves the cursor down instead of printing line feeds, which would scroll the findings out of a small window. */
  private void draw(String screen) {
    String text = UserText.lines(screen).replace("\n", ESCAPE + "K\r" + ESCAPE + "B");
    control(ESCAPE + "H" + text + ESCAPE + "J");
  }

  private void control(String sequences) {
    TextWriter.unescaped(client.out()).append(sequences).flush();
  }

  /**
   * Returns whether stdout is a terminal. Prefers the launcher's answer, because Java only tells whether both stdin and stdout
   * are.
   */
  private static boolean isTerminal() {
    String known = System.getProperty("balsactl.terminal", "");
    return known.isEmpty() ? System.console() != null : known.equals("true");
  }
}
