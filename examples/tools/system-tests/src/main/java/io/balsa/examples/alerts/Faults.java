package io.balsa.examples.alerts;

import com.google.common.io.Closer;
import com.google.protobuf.ByteString;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.admin.PrefixQuota;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.Routing;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** A cluster with small limits, and the faults that must raise its alerts. */
final class Faults {
  private static final String LIMITED_PREFIX = "limited/";

  private final Cluster cluster;
  private final ClusterMember first;
  private final ClusterMember last;

  /** @param scenario causes the fault, runs its argument while the fault lasts, and then ends the fault */
  record Fault(String description, Consumer<Runnable> scenario, List<String> alerts) {
    Fault(String description, Consumer<Runnable> scenario, String... alerts) {
      this(description, scenario, List.of(alerts));
    }
  }

  Faults(Cluster cluster) {
    this.cluster = cluster;
    this.first = cluster.member(0);
    this.last = cluster.member(2);
  }

  static Cluster startCluster(ServerProgram server, Path dir) {
    List<String> command =
        new ArrayList<>(List.of("sh", "-c", "ulimit -n 4096 && exec \"$@\"", "sh"));
    command.addAll(server.command());
    return Cluster.of(new ServerProgram(command, server.environment()))
        .dir(dir)
        .routing(Routing.BY_HOST_NAME)
        .flags(
            List.of(
                "--metrics=extensive",
                "--quota-backend-bytes=" + (16 << 20),
                "--balsa-backup-url=" + Trees.create(dir.resolve("archive")).toUri()))
        .start();
  }

  /** Starts about 15 writes a second, through all members in turn. */
  WriteLoad lightLoad() {
    return WriteLoad.openLoop(
        100,
        Duration.ofMillis(66),
        (writer, number) -> put(cluster.member(number % 3), "load", 100));
  }

  private void setQuota() {
    var quota =
        PrefixQuota.newBuilder()
            .setPrefix(ByteString.copyFromUtf8(LIMITED_PREFIX))
            .setBytes(1 << 20);
    var _ =
        cluster
            .member(0)
            .client()
            .admin()
            .setLimit(SetLimitRequest.newBuilder().setQuota(quota).build());
  }

  List<Fault> all() {
    return List.of(
        new Fault(
            "a client exceeds the quota of a prefix",
            during -> {
              setQuota();
              fill(LIMITED_PREFIX, 32 << 10, during);
            },
            "prefix-quota"),
        new Fault(
            "a client fills the store",
            during -> fill("large/", 1 << 20, during),
            "quota-exceeded"),
        new Fault("a client leaks connections", this::leakConnections, "few-file-descriptors"),
        new Fault("the archive is unreachable", this::hideArchive, "backup-failing"),
        new Fault("the leadership keeps moving", this::moveLeadership, "leader-unstable"),
        new Fault(
            "a member is cut off while the others write",
            this::isolate,
            "BalsaCritical",
            "BalsaWarning"),
        new Fault(
            "two members are killed",
            this::killMajority,
            "member-down",
            "quorum-lost",
            "BalsaMemberNotScraped"),
        new Fault(
            "a member has a slow disk and another quota",
            this::degradeDisk,
            "disk-slow",
            "settings-differ"));
  }

  private static void put(ClusterMember member, String key, int bytes) {
    var request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(new byte[bytes]));
    var _ = member.client().kv().put(request.build());
  }

  /** Repeats a call while the task runs. */
  private static void repeat(int threads, WriteLoad.Write call, Runnable task) {
    try (WriteLoad calls = WriteLoad.closedLoop(threads, Duration.ofMillis(200), call)) {
      task.run();
      calls.stop();
    }
  }

  private void fill(String prefix, int valueBytes, Runnable during) {
    repeat(1, (writer, number) -> put(first, prefix + number, valueBytes), during);
    StoreClient client = first.client();
    client.deletePrefix(prefix).join();
    long revision = client.status().getHeader().getRevision();
    var _ = client.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  /** Opens connections for more than half of the member's file descriptors. */
  private void leakConnections(Runnable during) {
    try (Closer sockets = Closer.create()) {
      for (int i = 0; i < 2_400; i++) {
        sockets.register(new Socket(FreePorts.HOST, last.clientPort()));
      }
      during.run();
    } catch (IOException e) {
      throw new UncheckedIOException("can't open many connections to " + last, e);
    }
  }

  /**
   * Makes the archive unusable while the task runs, by putting a file in the place of its directory. Removing permissions
   * wouldn't stop root.
   */
  private void hideArchive(Runnable during) {
    Path archive = cluster.dir().resolve("archive");
    Path hidden = Trees.unchecked(() -> Files.move(archive, archive.resolveSibling("hidden")));
    Trees.replace(archive, "");
    during.run();
    Trees.delete(archive);
    Trees.unchecked(() -> Files.move(hidden, archive));
  }

  private void moveLeadership(Runnable during) {
    repeat(
        1,
        (writer, number) -> {
          long target = cluster.member(number % 3).client().status().getHeader().getMemberId();
          var move = MoveLeaderRequest.newBuilder().setTargetID(target).build();
          var _ = cluster.awaitLeader().client().maintenance().moveLeader(move);
        },
        during);
  }

  private void isolate(Runnable during) {
    cluster.links().separate(List.of(last.name()), List.of(first.name(), cluster.member(1).name()));
    during.run();
    cluster.links().healWithResets();
  }

  private void killMajority(Runnable during) {
    cluster.kill(List.of(cluster.member(1), last));
    during.run();
    cluster.startAll();
  }

  private void degradeDisk(Runnable during) {
    last.kill();
    last.launch(
        List.of("-Dbalsa.failpoints=LOG_BEFORE_WRITE=delay:600@1+"),
        Map.of(),
        "--quota-backend-bytes=" + (1L << 50));
    during.run();
    last.kill();
    last.start();
  }
}
