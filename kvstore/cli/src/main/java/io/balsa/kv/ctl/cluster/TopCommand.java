package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.MessageJson;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl top}. */
@Command(
    name = "top",
    description = "Shows the state and the load of all members, until it is interrupted.",
    footer = {
      "",
      "LAG is the number of committed entries that a member hasn't applied yet. The times are the 99th"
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
    ClusterStatusResponse status = status();
    Printer printer = client.printer();
    if (isOnce || !isTerminal() || printer.format() != Printer.Format.simple) {
      printer.print(text(status), MessageJson.of(status, false));
      return 0;
    }
    try (StopSignal stop = new StopSignal(() -> {})) {
      stop.expect();
      client.out().print(START);
      try {
        String screen = text(status);
        while (true) {
          draw(screen);
          if (stop.await(interval)) {
            return 0;
          }
          screen = refresh(screen);
        }
      } finally {
        client.out().print(END);
        client.out().flush();
      }
    }
  }

  private ClusterStatusResponse status() {
    try {
      return client.store().admin().clusterStatus(ClusterStatusRequest.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        throw new CtlException(
            "the member doesn't report the state of its cluster: use 'endpoint status --cluster' for etcd");
      }
      throw e;
    }
  }

  private static String text(ClusterStatusResponse status) {
    return StatusScreen.of(status, System.currentTimeMillis(), ZoneId.systemDefault());
  }

  /** Returns the new state, or the failure below the previous state. */
  private String refresh(String previous) {
    try {
      return text(status());
    } catch (StatusRuntimeException e) {
      String state = previous.substring(0, previous.indexOf("\n\n") + 1);
      return state + "\n\nno update: " + CallFailure.describe(e.getStatus()) + "\n";
    }
  }

  private void draw(String screen) {
    client.out().print(ESCAPE + "H" + screen.replace("\n", ESCAPE + "K\n") + ESCAPE + "J");
    client.out().flush();
  }

  /** The launcher knows whether the output is a terminal. Java only knows whether the input is one, too. */
  private static boolean isTerminal() {
    String known = System.getProperty("balsactl.terminal", "");
    return known.isEmpty() ? System.console() != null : known.equals("true");
  }
}
