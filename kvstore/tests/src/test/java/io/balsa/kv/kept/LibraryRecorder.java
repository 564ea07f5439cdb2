package io.balsa.kv.kept;

import io.balsa.kv.kept.Application.Item;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.server.JobLeases;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.ReplicatedLocks;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Records the files and calls of an {@link Application}. Its history has two rounds: one in the snapshots, one only in the log. */
final class LibraryRecorder {
  private final Application application = new Application(0);
  private final ManualRuntime runtime = application.runtime;
  private final RaftClient client = application.connect(application.network.dialer());
  private final ReplicatedLocks locks = client.locks().withTtl(Duration.ofMinutes(1));
  private long lastToken;

  private LibraryRecorder() {}

  static void record(Kept kept, Path scratch) throws IOException {
    for (Application.Log log : Application.Log.values()) {
      new LibraryRecorder().recordServer(kept, scratch, log);
    }
  }

  private void recordServer(Kept kept, Path scratch, Application.Log log) throws IOException {
    Path dir = scratch.resolve(log.server());
    Path archive = scratch.resolve("archive-" + log);
    // Configure frequent snapshots, which is the only way to make the metadata group take one.
    RaftConfig eager = RaftConfig.builder().snapshotEveryEntries(4).keepEntries(1).build();
    try (RaftServer server = application.server(dir, log).config(eager).archive(archive).start()) {
      server.admin().bootstrap();
      server.admin().awaitReady(Application.PATIENCE);
      runRound(1);
      application.takeSnapshots();
    }
    // Restart the server, so that RocksDB moves its write-ahead log into a table file.
    try (RaftServer server = application.server(dir, log).archive(archive).start()) {
      server.admin().awaitReady(Application.PATIENCE);
      runRound(2);
      List<Exchange> calls = new ArrayList<>();
      List<String> results =
          application.converse(application.connect(application.recording(calls)));
      runtime.advance(Duration.ofSeconds(2));
      kept.zip(log.server(), dir);
      kept.write(log.server(), application.content(server));
      kept.write(log.server() + "-token", List.of(Long.toString(lastToken)));
      if (log == Application.Log.FILES) {
        Exchange.write(kept, "calls", calls);
        kept.write("results", results);
        kept.zip("archive", archive);
      }
    }
  }

  private void runRound(int round) {
    ReplicatedMap<String, Item> map = Application.map(client);
    Item item = new Item("größe", round, List.of("x", "y"));
    runtime.join(map.put("added" + round, item));
    runtime.join(map.put("changed", item));
    runtime.join(map.putIfAbsent("removed", item));
    runtime.join(map.replace("added" + round, item, new Item("replaced", round, item.tags())));
    runtime.join(map.remove("removed"));
    runtime.join(client.group("journal").propose(Bytes.utf8("round" + round)));
    runtime.join(
        JobLeases.of(client.group("jobs"))
            .acquire("job" + round, "holder", Duration.ofHours(1), Duration.ZERO));
    runtime.join(runtime.join(locks.acquire("released")).release());
    runtime.join(locks.acquirePermit("semaphore", 2));
    CompletableFuture<LockHold> elected = new CompletableFuture<>();
    var _ = locks.elect("election" + round, "candidate" + round, elected::complete);
    runtime.join(elected);
    lastToken = runtime.join(locks.acquire("lock" + round)).token();
    client.admin().createGroup("created" + round);
    client.admin().createGroup("deleted" + round);
    client.admin().awaitReady(Application.PATIENCE);
    client.admin().deleteGroup("deleted" + round);
    client.admin().awaitReady(Application.PATIENCE);
  }

  /** Returns the kind of a request, with its group or its kind of administration. */
  static String topic(Bytes encoded) {
    return Trees.unchecked(() -> {
      WireRequest request = WireRequest.parseFrom(encoded.toByteArray());
      return request.getKindValue()
          + "/"
          + (request.getKind() == Kind.ADMINISTER
              ? AdminRequest.parseFrom(request.getBody()).getRequestCase().getNumber()
              : request.getGroup());
    });
  }
}
