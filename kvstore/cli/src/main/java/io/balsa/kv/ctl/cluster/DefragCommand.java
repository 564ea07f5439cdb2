package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.DefragmentRequest;
import io.balsa.kv.server.config.GoDuration;
import io.grpc.StatusRuntimeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl defrag} reduces the disk space of the members at the endpoints, one after the other. */
@Command(
    name = "defrag",
    description = "Reduces the disk space of the members at the endpoints, one after the other.")
public final class DefragCommand implements Callable<Integer> {
  @Option(names = "--cluster", description = "Defragment all members of the cluster.")
  private boolean isCluster;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "Directory of a stopped member, which needs no defragmentation.")
  private Optional<Path> dataDir = Optional.empty();

  @Mixin private Client client = new Client();

  @Override
  public Integer call() {
    if (dataDir.isPresent() || Program.of(client.environment()) == Program.ETCDUTL) {
      explainOffline();
      return 0;
    }
    int exitCode = 0;
    for (String url : client.endpoints(isCluster)) {
      long start = System.nanoTime();
      try {
        var _ =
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

  private void explainOffline() {
    Path dir = dataDir.orElseThrow(() -> new CtlException("--data-dir is required"));
    if (!Files.isDirectory(dir.resolve("member"))) {
      throw new CtlException(dir + " isn't the data directory of a member");
    }
    client
        .err()
        .println("Nothing to defragment in " + dir + ": Balsa reclaims free space while it runs");
  }

  private static String since(long startNanos) {
    return GoDuration.format(Duration.ofNanos(System.nanoTime() - startNanos));
  }
}
