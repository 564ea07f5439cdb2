package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.test.Prerequisite;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Moves a running cluster to a standby cluster while clients write. */
@Timeout(180)
@Tag("slow")
final class MigrationTest {
  /** A lease that is granted again after the snapshot, with another TTL. */
  private static final long REUSED_LEASE = 7;

  @TempDir private Path dir;

  @Test
  void runningClusterMovesWithoutLosingWrites() throws Exception {
    try (Cluster source = TestClusters.start(dir.resolve("source"), 1)) {
      migrate(source.member(0).clientUrl());
      assertRenewalFails(source, KvError.CORRUPT_CLUSTER);
    }
  }

  @Test
  void runningEtcdMovesWithoutLosingWrites() throws Exception {
    Prerequisite.ETCD.assume(Programs.onPath("etcd").isPresent());
    try (Cluster source = TestClusters.etcd(dir.resolve("source"), 1, List.of())) {
      migrate("http://" + source.member(0).endpoint());
    }
  }

  private static void assertRenewalFails(Cluster cluster, KvError error) {
    String endpoints = "--endpoints=" + cluster.member(0).clientUrl();
    assertThat(
            Ctl.run("lease", "keep-alive", "--once", Long.toHexString(REUSED_LEASE), endpoints)
                .err())
        .contains(error.text());
  }

  private void migrate(String sourceUrl) throws Exception {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(sourceUrl.replace("http://", "")).usePlaintext().build();
    Cluster standby = TestClusters.stopped(dir.resolve("standby"), 1);
    try {
      AuthClient source = new AuthClient(channel);
      long snapshotRevision = fill(source);
      grant(source, REUSED_LEASE, 600);
      Path file = dir.resolve("snapshot.db");
      Ctl.expectSuccess("snapshot", "save", file.toString(), "--endpoints=" + sourceUrl);
      var _ =
          source.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(REUSED_LEASE).build());
      grant(source, REUSED_LEASE, 3600);
      long lease = grant(source, 0, 3600);
      var _ =
          source.kv().put(put("leased", "after the snapshot").toBuilder().setLease(lease).build());

      restore(file, standby);
      String from = "--from-cluster=" + sourceUrl;
      String to = "--endpoints=" + standby.member(0).clientUrl();
      String[] follow = {"standby", "follow", from, to};
      String[] promote = {"standby", "promote", "--planned", from, to};
      try (MemberClient target = new MemberClient(standby, 0)) {
        MemberClient.assertFails(KvError.STANDBY, () -> target.put("key", "too early"));
        assertRenewalFails(standby, KvError.STANDBY);
        assertThat(Ctl.expectSuccess(ObjectArrays.concat(promote, "--dry-run")).out())
            .contains("is at revision " + snapshotRevision + " of " + (snapshotRevision + 1));
        assertThat(target.get("leased")).isEqualTo("absent");
        standby.await(() -> Ctl.run("doctor", to).out().contains("never had all changes"));
      }
      followThroughRestart(source, standby, follow);
      try (MemberClient target = new MemberClient(standby, 0)) {
        checkPromotion(source, standby, target, snapshotRevision, promote);
      }
      Ctl.expectFailure("this isn't a standby cluster", follow);
    } finally {
      standby.close();
      channel.shutdownNow();
    }
  }

  /** A rate limit of 0 only pauses following and promotion. No rate limit keeps an operator from unblocking the source's writes. */
  @Test
  void migrationWaitsAtRateLimits() throws Exception {
    try (Cluster source = TestClusters.start(dir.resolve("source"), 1);
        Cluster standby = TestClusters.stopped(dir.resolve("standby"), 1);
        MemberClient admin = new MemberClient(source, 0)) {
      String atSource = "--endpoints=" + source.member(0).clientUrl();
      Path file = dir.resolve("snapshot.db");
      Ctl.expectSuccess("snapshot", "save", file.toString(), atSource);
      Ctl.expectSuccess("quota", "set", "/team/", "1MiB", atSource);
      restore(file, standby);
      String from = "--from-cluster=" + source.member(0).clientUrl();
      String to = "--endpoints=" + standby.member(0).clientUrl();
      StringWriter out = new StringWriter();
      try (PipedOutputStream keyboard = new PipedOutputStream();
          PipedInputStream in = new PipedInputStream(keyboard)) {
        Thread command =
            Ctl.start(in, out, "standby", "promote", "--planned", "--confirm", from, to);
        standby.await(() -> out.toString().contains("Press Enter"));
        admin.setRate("127.0.0.1", 0);
        standby.await(() -> out.toString().contains("balsactl limit") || !command.isAlive());
        admin.setRate("127.0.0.1", 6); // Fewer calls than one attempt makes.
        keyboard.write('\n');
        keyboard.flush();
        command.join();
      }
      assertThat(out.toString()).contains("The source refuses writes from now on");
      assertThat(Ctl.expectSuccess("quota", "list", to).out()).contains("/team/");
      assertThat(Ctl.expectSuccess("limit", "list", to).out()).contains("127.0.0.1");

      admin.setRate("127.0.0.1", 0);
      Ctl.expectSuccess("alarm", "disarm", atSource);
      Ctl.expectSuccess("endpoint", "health", atSource);
      Ctl.expectSuccess("limit", "remove", "127.0.0.1", atSource);
      admin.put("key", "accepted again");
    }
  }

  private static void restore(Path file, Cluster standby) {
    Ctl.expectSuccess(
        "snapshot",
        "restore",
        file.toString(),
        "--standby",
        "--name=m0",
        "--initial-cluster=" + standby.initialCluster(),
        "--initial-advertise-peer-urls=" + standby.member(0).peerUrl(),
        "--data-dir=" + standby.member(0).dataDir());
    standby.startAll();
  }

  /** The command connects again after the standby cluster was down, and can be interrupted. */
  private static void followThroughRestart(AuthClient source, Cluster standby, String[] follow)
      throws Exception {
    Thread follower = new Thread(() -> Ctl.run(follow), "follower");
    follower.start();
    try (MemberClient target = new MemberClient(standby, 0)) {
      standby.await(() -> target.get("leased").equals("after the snapshot"));
    }
    standby.member(0).stop();
    var _ = source.kv().put(put("key", "while the standby cluster is down"));
    standby.member(0).start();
    try (MemberClient target = new MemberClient(standby, 0)) {
      standby.await(() -> target.get("key").startsWith("while"));
    }
    standby.await(() ->
        !Ctl.run("doctor", "--endpoints=" + standby.member(0).clientUrl())
            .out()
            .contains("standby-lags"));
    follower.interrupt();
    follower.join();
  }

  /** @param from the revision of the snapshot */
  private static void checkPromotion(
      AuthClient source, Cluster standby, MemberClient target, long from, String[] promote)
      throws Exception {
    BlockingQueue<WatchResponse> watched = watch(target, from + 1);
    CompletableFuture<Integer> writer =
        CompletableFuture.supplyAsync(() -> writeUntilBlocked(source));
    promoteAfterConfirmation(standby, promote, writer);
    int acknowledged = writer.get(30, TimeUnit.SECONDS);
    assertThat(acknowledged).isPositive();
    assertThat(target.get("load")).isEqualTo(Integer.toString(acknowledged));
    assertThat(target.get("leased")).isEqualTo("after the snapshot");
    assertThat(target.leases())
        .containsExactlyInAnyOrderElementsOf(
            source
                .lease()
                .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList()
                .stream()
                .map(status -> status.getID())
                .toList());
    LeaseTimeToLiveRequest reused = LeaseTimeToLiveRequest.newBuilder().setID(REUSED_LEASE).build();
    assertThat(target.lease().leaseTimeToLive(reused).getGrantedTTL()).isEqualTo(3600);

    long next = target.put("key", "written to the new cluster");
    assertThat(next).isEqualTo(from + 2 + acknowledged + 1);
    List<Long> revisions = new ArrayList<>();
    while (revisions.isEmpty() || revisions.get(revisions.size() - 1) < next) {
      WatchResponse response = watched.poll(30, TimeUnit.SECONDS);
      assertThat(response).as("after revisions %s", revisions).isNotNull();
      for (Event event : response.getEventsList()) {
        revisions.add(event.getKv().getModRevision());
      }
    }
    for (int i = 0; i < revisions.size(); i++) {
      assertThat(revisions.get(i)).isEqualTo(from + 1 + i);
    }
    assertThat(Ctl.expectSuccess(promote).out())
        .as("a repeated promotion")
        .contains("is already promoted", "Both clusters have the same data at revision");
  }

  private static void promoteAfterConfirmation(
      Cluster standby, String[] promote, CompletableFuture<Integer> writer) throws Exception {
    List<String> confirmed = new ArrayList<>(List.of(promote));
    confirmed.add("--confirm");
    Ctl refused = Ctl.run(InputStream.nullInputStream(), Map.of(), confirmed);
    assertThat(refused.exitCode()).isEqualTo(1);
    assertThat(refused.err()).contains("ended without a confirmation");
    assertThat(writer).isNotDone();

    try (PipedOutputStream keyboard = new PipedOutputStream();
        PipedInputStream in = new PipedInputStream(keyboard)) {
      StringWriter out = new StringWriter();
      Thread command = Ctl.start(in, out, confirmed.toArray(String[]::new));
      standby.await(() -> out.toString().contains("Press Enter"));
      assertThat(out.toString()).contains("Both clusters have the same data at revision");
      assertThat(writer).isNotDone();

      keyboard.write('\n');
      standby.await(() -> !command.isAlive() || out.toString().contains("keeps them alive"));
      if (command.isAlive()) { // Only etcd confirms leases after the promotion.
        Ctl.expectSuccess("standby", "promote", "--force", promote[promote.length - 1]);
      }
      command.join();
      assertThat(out.toString()).contains("accepts writes after revision");
    }
  }

  /** Grants a lease, writes and deletes some keys, and returns the last revision. */
  private static long fill(AuthClient source) {
    grant(source, 0, 3600);
    for (int i = 0; i < 40; i++) {
      var _ = source.kv().put(put("key" + i % 7, "value" + i));
    }
    return source
        .kv()
        .deleteRange(
            DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("key3")).build())
        .getHeader()
        .getRevision();
  }

  private static long grant(AuthClient client, long id, long ttlSeconds) {
    return client
        .lease()
        .withWaitForReady()
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build())
        .getID();
  }

  /** Writes an increasing counter until the source blocks writes, and returns the last acknowledged value. */
  private static int writeUntilBlocked(AuthClient source) {
    int acknowledged = 0;
    try {
      while (true) {
        var _ = source.kv().put(put("load", Integer.toString(acknowledged + 1)));
        acknowledged++;
      }
    } catch (StatusRuntimeException e) {
      assertThat(e.getStatus().getDescription()).isEqualTo(KvError.CORRUPT_CLUSTER.text());
      return acknowledged;
    }
  }

  private static PutRequest put(String key, String value) {
    return MemberClient.putRequest(key, value);
  }

  private static BlockingQueue<WatchResponse> watch(MemberClient client, long from) {
    BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    WatchGrpc.newStub(client.channel())
        .watch(new QueueingObserver<>(responses))
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder()
                        .setKey(MemberClient.ZERO)
                        .setRangeEnd(MemberClient.ZERO)
                        .setStartRevision(from))
                .build());
    return responses;
  }
}
