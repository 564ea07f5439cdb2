package io.balsa.kv.ctl.keys;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.proto.CompactionRequest;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code balsactl compaction} deletes the history before a revision. */
@Command(name = "compaction", description = "Deletes the history before a revision.")
public final class CompactionCommand implements Callable<Integer> {
  @Parameters(paramLabel = "REVISION", description = "Oldest revision that remains readable.")
  private long revision;

  @Option(
      names = "--physical",
      description = "Wait until the history has been removed from the disk.")
  private boolean isPhysical;

  @Mixin private Client client = new Client();

  @Override
  public Integer call() {
    var _ =
        client
            .store()
            .kv()
            .compact(
                CompactionRequest.newBuilder()
                    .setRevision(revision)
                    .setPhysical(isPhysical)
                    .build());
    client.printer().line("compacted revision " + revision);
    return 0;
  }
}
