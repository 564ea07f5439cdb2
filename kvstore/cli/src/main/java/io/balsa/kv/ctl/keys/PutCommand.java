package io.balsa.kv.ctl.keys;

import io.balsa.kv.ctl.client.Client;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code balsactl put} writes a key. */
@Command(
    name = "put",
    description = "Writes a key.",
    footer = {"", "Write -- before a key or a value that starts with a hyphen."})
public final class PutCommand implements Callable<Integer> {
  @Mixin private PutArguments arguments = new PutArguments();
  @Mixin private Client client = new Client();

  @Override
  public Integer call() throws IOException {
    client.print(Replies.of(client.store().kv().put(arguments.request(client.in()))));
    return 0;
  }
}
