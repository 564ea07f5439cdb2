package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.DefragmentRequest;
import io.balsa.kv.server.config.GoDuration;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl defrag}. */
@Command(
    name = "defrag",
    description = "Reduces the disk space of the members at the endpoints, one after the other.")
public final class DefragCommand implements Callable<Integer> {
  @Option(names = "--cluster", description = "Defragment all members of the cluster.")
  private boolean isCluster;

  @Mixin private Client client = new Client();

  @Override
  public Integer call() {
    int exitCode = 0;
    for (String url : client.endpoints(isCluster)) {
      long start = System.nanoTime();
      try {
        var unused =
            client.storeAt(url).maintenance().defragment(DefragmentRequest.getDefaultInstance());
        client
            .printer()
            .line("Finished defragmenting etcd member[%s]. took %s".formatted(url, since(start)));
      } catch (StatusRuntimeException e) {
        client
            .err()
            .printf(
                "Failed to defragment etcd member[%s]. took %s. (%s)%n",
                url, since(start), CallFailure.describe(e.getStatus()));
        exitCode = CtlException.FAILED;
      }
    }
    return exitCode;
  }

  private static String since(long startNanos) {
    return GoDuration.format(Duration.ofNanos(System.nanoTime() - startNanos));
  }
}
