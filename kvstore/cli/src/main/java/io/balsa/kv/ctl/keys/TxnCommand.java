package io.balsa.kv.ctl.keys;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.LineInput;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.TxnRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl txn} executes a transaction, which it reads from the standard input. */
@Command(
    name = "txn",
    description = "Executes a transaction, which it reads from the standard input.",
    footer = {
      "",
      "The input has three parts, and an empty line after each: comparisons, the operations if all"
          + " comparisons are true, and the operations otherwise. An example:",
      "",
      "  mod(\"/jobs/7\") > \"0\"",
      "",
      "  put /jobs/7 \"in progress\"",
      "",
      "  get /jobs/ --prefix --keys-only",
      ""
    })
public final class TxnCommand implements Callable<Integer> {
  @Option(
      names = {"-i", "--interactive"},
      description = "Ask for each part.")
  private boolean isInteractive;

  @Mixin private Client client = new Client();

  /** Parses a line of the input. */
  private interface Parser<T> {
    T parse(String line) throws IOException;
  }

  @Override
  public Integer call() throws IOException {
    LineInput input = new LineInput(client.in());
    TxnRequest request =
        TxnRequest.newBuilder()
            .addAllCompare(read(input, "compares:", TxnText::comparison))
            .addAllSuccess(read(input, "success requests (get, put, del):", TxnText::operation))
            .addAllFailure(read(input, "failure requests (get, put, del):", TxnText::operation))
            .build();
    client.print(Replies.of(client.store().kv().txn(request)));
    return 0;
  }

  private <T> List<T> read(LineInput input, String prompt, Parser<T> parser) throws IOException {
    if (isInteractive) {
      client.printer().line(prompt);
    }
    List<T> lines = new ArrayList<>();
    while (true) {
      // Fail if the input ends early, so that a truncated input doesn't run as a different
      // transaction.
      String line =
          input
              .next()
              .orElseThrow(() ->
                  new CtlException(
                      CtlException.INVALID_INPUT,
                      "the transaction is incomplete: end each of its three parts with an empty line"));
      if (line.isEmpty()) {
        return lines;
      }
      lines.add(parser.parse(line));
    }
  }
}
