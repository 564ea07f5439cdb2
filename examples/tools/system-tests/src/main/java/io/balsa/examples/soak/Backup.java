package io.balsa.examples.soak;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** The cluster's encrypted archive, and restores that check it against the live keys. Thread-safe. */
final class Backup {
  private static final int KEY_BYTES = 32;
  private static final int FILLER_BYTES = 100_000;

  /** How long a revision may take to reach the archive, including a change of the leader. */
  private static final Duration UPLOAD_DELAY_MAX = Duration.ofSeconds(30);

  private final ServerProgram server;
  private final Path archive;
  private final Path keyFile;

  /** Creates an empty archive and its key in the directory. */
  Backup(ServerProgram server, Path dir) {
    this.server = server;
    this.archive = Trees.create(dir.resolve("archive").toAbsolutePath());
    this.keyFile = archive.resolveSibling("archive.key");
    Trees.deleteContents(archive);
    Trees.replace(keyFile, HexFormat.of().formatHex(randomBytes(KEY_BYTES)));
  }

  List<String> flags() {
    return List.of(
        "--balsa-backup-url=" + archive.toUri(),
        "--balsa-backup-key-file=" + keyFile,
        "--balsa-backup-retention=120s");
  }

  long archiveBytes() {
    return Trees.bytes(archive);
  }

  List<Churn> start(Cluster cluster, List<ClusterMember> lasting) {
    return List.of(
        new Churn(
            "large log entries",
            Duration.ofMillis(100),
            n -> fillLog(Clients.roundRobin(lasting, n))),
        Churn.withoutFailures(
            "restores from the archive",
            Duration.ofMinutes(1),
            n -> checkRestore(cluster, Clients.roundRobin(lasting, n))));
  }

  /**
   * Adds a large entry to the log without changing a key: the put is in the branch of a transaction that doesn't run. The archive then
   * gets a new snapshot every few minutes, instead of once an hour, and can delete its old objects as often.
   */
  private static void fillLog(ClusterMember member) {
    var put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("filler"))
            .setValue(ByteString.copyFrom(randomBytes(FILLER_BYTES)));
    member
        .client()
        .kv()
        .txn(TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestPut(put)).build());
  }

  /** Reads the keys from a member, restores that revision into a new cluster, and compares the keys, values and revisions. */
  private void checkRestore(Cluster cluster, ClusterMember source) {
    RangeResponse live = readKeys(source);
    long revision = live.getHeader().getRevision();
    cluster.runFor(UPLOAD_DELAY_MAX);
    try (Cluster restored = Cluster.of(server).size(1).tls(cluster.tls().orElseThrow()).build()) {
      List<String> arguments =
          new ArrayList<>(
              List.of(
                  "backup",
                  "restore",
                  "--from=" + archive.toUri(),
                  "--key-file=" + keyFile,
                  "--revision=" + revision));
      arguments.addAll(restored.member(0).identityFlags());
      var _ = Programs.run(server.tool(), arguments);
      restored.startAll();
      if (live.getKvsCount() == 0
          || !readKeys(restored.member(0)).getKvsList().equals(live.getKvsList())) {
        restored.keepFiles();
        throw new HarnessException(restored.dir() + " lacks the keys of revision " + revision);
      }
    }
  }

  private static RangeResponse readKeys(ClusterMember member) {
    return member.client().kv().range(KeySpan.ofPrefix("keys/").range().build());
  }

  private static byte[] randomBytes(int count) {
    byte[] bytes = new byte[count];
    ThreadLocalRandom.current().nextBytes(bytes);
    return bytes;
  }
}
