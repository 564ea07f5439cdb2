package io.balsa.kv.ctl.keys;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Pause;
import io.balsa.kv.ctl.output.QuotedText;
import io.balsa.kv.proto.DeleteRangeRequest;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code balsactl del} deletes a key, or a range of keys. */
@Command(name = "del", description = "Deletes a key, or a range of keys.")
public final class DelCommand implements Callable<Integer> {
  private static final Duration TIME_TO_INTERRUPT = Duration.ofSeconds(2);

  @Mixin private DelArguments arguments = new DelArguments();
  @Mixin private Client client = new Client();

  @Override
  public Integer call() throws InterruptedException {
    DeleteRangeRequest request = arguments.request();
    if (arguments.isDoubtful()) {
      client
          .err()
          .printf(
              "Deleting all keys from %s to %s in 2 seconds: press Ctrl-C to cancel, or use --range%n",
              QuotedText.quote(request.getKey()), QuotedText.quote(request.getRangeEnd()));
      Pause.of(TIME_TO_INTERRUPT);
    }
    client.print(Replies.of(client.store().kv().deleteRange(request)));
    return 0;
  }
}
