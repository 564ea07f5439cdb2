package io.balsa.examples.bench.backup;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.Keys;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/** Destroys a whole cluster under load, and restores it from the archive. An instance can be used only once. */
final class Disaster {
  private final Storage storage;
  private final Cluster.Builder clusters;
  private final Queue<Acknowledgement> acknowledged = new ConcurrentLinkedQueue<>();

  private record Acknowledgement(long revision, long nanos) {}

  Disaster(Storage storage, int members) {
    this.storage = storage;
    this.clusters = Cluster.of(storage.server()).size(members);
  }

  /** Starts 1,000 puts a second through all members, and reports the revision of each acknowledged one. */
  static WriteLoad load(Cluster cluster, LongConsumer revisions) {
    List<ClusterMember> members = cluster.members();
    LongFunction<ByteString> values = Keys.differentValues(256);
    return WriteLoad.openLoop(
        64,
        Duration.ofMillis(1),
        (writer, number) -> {
          var put =
              PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key/" + number % 10_000));
          var kv = members.get(number % members.size()).client().kv();
          revisions.accept(
              kv.put(put.setValue(values.apply(number)).build()).getHeader().getRevision());
        });
  }

  /** Waits until the archive contains all that the cluster has applied before the call. */
  static void awaitArchived(Cluster cluster) {
    long index = cluster.awaitLeader().client().status().getRaftAppliedIndex();
    cluster.await(() -> archivedIndex(cluster.awaitLeader()) >= index);
  }

  private static double archivedIndex(ClusterMember leader) {
    String name = "balsa_backup_archived_index ";
    return Trees.unchecked(() -> {
      try (InputStream body = leader.http("/metrics", Startup.PATIENCE).getInputStream()) {
        return new String(body.readAllBytes(), StandardCharsets.UTF_8)
            .lines()
            .filter(line -> line.startsWith(name))
            .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
            .sum();
      }
    });
  }

  /**
   * Runs {@code prelude} under load, kills all members, and restores a new cluster from the archive. Fails if its HashKV differs
   * from the old cluster's.
   *
   * @param warmUp the duration of the load before the rate is measured. New members can't take the full load while they compile
   */
  Row after(Duration warmUp, Consumer<Cluster> prelude) {
    Row row = new Row();
    long revision;
    int hash;
    try (Cluster lost = clusters.build()) {
      start(lost);
      awaitArchived(lost);
      long start;
      long killed;
      try (WriteLoad load =
          load(lost, put -> acknowledged.add(new Acknowledgement(put, System.nanoTime())))) {
        var _ = load.awaitAcknowledged(System.nanoTime(), Startup.PATIENCE);
        lost.runFor(warmUp);
        start = System.nanoTime();
        awaitArchived(lost);
        prelude.accept(lost);
        var _ = load.awaitAcknowledged(System.nanoTime(), Startup.PATIENCE);
        killed = System.nanoTime();
        lost.kill(lost.members());
        load.stop();
      }
      revision = archivedRevision(lost.dir().resolve("dry-run"));
      long[] missing =
          acknowledged.stream()
              .filter(put -> put.revision > revision)
              .mapToLong(Acknowledgement::nanos)
              .sorted()
              .toArray();
      long measured = acknowledged.stream().filter(put -> put.nanos - start >= 0).count();
      row.with("perSecond", measured * 1e9 / (killed - start))
          .with("lostPuts", missing.length)
          .with("lostSeconds", missing.length == 0 ? 0 : (killed - missing[0]) / 1e9);
      // Restart the old members, without access to the archive, to hash the last archived revision.
      // That revision wasn't known before they were killed.
      lost.startAll();
      hash = hash(lost.member(0), revision);
    } // deletes the disks
    return row.with("revision", revision).with("restoreSeconds", restore(revision, hash));
  }

  private long archivedRevision(Path unusedDir) {
    String output =
        storage.run("restore", List.of("--dry-run", "-w=json", "--data-dir=" + unusedDir));
    return JsonParser.parseString(output.substring(output.indexOf('{')))
        .getAsJsonObject()
        .get("savedRevision")
        .getAsLong();
  }

  /** Restores a new cluster from the archive, and checks its HashKV. Returns the seconds until it served clients. */
  private double restore(long revision, int hash) {
    long start = System.nanoTime();
    try (Cluster restored = clusters.build()) {
      for (ClusterMember member : restored.members()) {
        Trees.create(member.dir());
        List<String> options = new ArrayList<>(member.identityFlags());
        options.add("--bump-revision=0"); // keeps the history that HashKV covers
        var _ = storage.run("restore", options);
      }
      start(restored);
      double seconds = (System.nanoTime() - start) / 1e9;
      for (ClusterMember member : restored.members()) {
        if (hash(member, revision) != hash || hash(member, 0) != hash) {
          throw new HarnessException(
              member + " was restored with another HashKV at revision " + revision);
        }
      }
      awaitArchived(restored); // on a new timeline
      return seconds;
    }
  }

  private void start(Cluster cluster) {
    cluster.members().forEach(member -> member.launch(storage.flag()));
    cluster.awaitReady(cluster.members());
  }

  private static int hash(ClusterMember member, long revision) {
    member.awaitRevision(revision);
    var request = HashKVRequest.newBuilder().setRevision(revision).build();
    return member.client().maintenance().hashKV(request).getHash();
  }
}
