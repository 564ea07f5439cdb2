package io.balsa.training;

import io.balsa.kv.ctl.BalsaCtl;
import io.balsa.kv.ctl.output.ByteText;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.ByteArrayInputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs the most frequent commands of {@code balsactl}, one at a time. */
final class ClientTraining {
  private static final List<String> COMMANDS =
      List.of(
          "put a b",
          "get a",
          "-w json get a --consistency=s",
          "get a --prefix",
          "txn",
          "del a",
          "lease grant 60",
          "lease list",
          "member list",
          "endpoint status",
          "endpoint health");
  private static final byte[] TXN = "\nput a c\n\n\n".getBytes(StandardCharsets.UTF_8);

  /** Long timeouts for {@code balsactl}, so that its commands don't fail on a busy build machine. */
  private static final Map<String, String> PATIENCE =
      Map.of("ETCDCTL_DIAL_TIMEOUT", "1m", "ETCDCTL_COMMAND_TIMEOUT", "1m");

  private ClientTraining() {}

  /** @param endpoints for each member, the options that connect to it, one per line */
  public static void main(String[] endpoints) {
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    for (String options : endpoints) {
      COMMANDS.forEach(command -> run(options, command));
    }
    System.exit(0);
  }

  private static void run(String options, String command) {
    List<String> args = Stream.concat(options.lines(), Stream.of(command.split(" "))).toList();
    PrintWriter out = new PrintWriter(ByteText.writer(System.out), true);
    if (BalsaCtl.execute(new ByteArrayInputStream(TXN), PATIENCE, out, out, args) != 0) {
      throw new IllegalStateException("balsactl failed: " + args);
    }
  }
}
