package io.balsa.kv.ctl.migrate;

import io.balsa.kv.ctl.client.LineInput;
import io.balsa.kv.ctl.output.CtlException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Lets the operator choose the moment of a step by pressing Enter. Not thread-safe. */
final class Confirmation {
  private final InputStream in;

  /** Completed with true when Enter was pressed, or with false at the end of the input; empty before the question. */
  private Optional<CompletableFuture<Boolean>> answer = Optional.empty();

  Confirmation(InputStream in) {
    this.in = in;
  }

  /** Starts to wait for Enter in the background. Returns false if an earlier call has already done so. */
  boolean request() {
    if (answer.isPresent()) {
      return false;
    }
    CompletableFuture<Boolean> reading = new CompletableFuture<>();
    Thread reader = new Thread(() -> readLine(reading), "balsactl-confirmation");
    reader.setDaemon(true);
    reader.start();
    answer = Optional.of(reading);
    return true;
  }

  private void readLine(CompletableFuture<Boolean> result) {
    try {
      result.complete(new LineInput(in).next().isPresent());
    } catch (IOException e) {
      result.complete(false); // as at the end of the input
    }
  }

  /** @throws CtlException if the input has ended without a confirmation */
  boolean isGiven() {
    if (answer.isEmpty() || !answer.get().isDone()) {
      return false;
    }
    if (!answer.get().join()) {
      throw new CtlException(
          "the standard input ended without a confirmation: the source still accepts writes, and"
              + " the standby cluster none");
    }
    return true;
  }
}
