package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.KeyHistoryRequest;
import io.balsa.kv.proto.admin.RateLimit;
import io.balsa.kv.proto.admin.RevisionAtRequest;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.MutualTls;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.archive.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Audits a cluster that, like one of Kubernetes, has client certificates but no authentication. */
@Tag("slow")
class AuditCommandTest {
  @TempDir static Path dir;
  private static Path archive;
  private static String learner = "";
  private static Instant expiry = Instant.EPOCH;

  @BeforeAll
  static void writeArchive() throws IOException {
    archive = Files.createDirectory(dir.resolve("archive"));
    CertificateAuthority authority = new CertificateAuthority(dir, "ca");
    try (Cluster cluster =
        Cluster.inProcess()
            .size(1)
            .dir(dir.resolve("cluster"))
            .tls(new MutualTls(authority, authority.issue("apiserver")))
            .flags(
                List.of(
                    "--balsa-backup-url=" + archive.toUri(),
                    "--bcrypt-cost=4",
                    "--election-timeout=500",
                    "--heartbeat-interval=50"))
            .start()) {
      awaitSnapshot(cluster);
      StoreClient client = cluster.member(0).client();
      change(client);
      cluster.await(() -> client.get("/leased").join().isEmpty());
      var deletion =
          client
              .admin()
              .keyHistory(KeyHistoryRequest.newBuilder().setKey(put("/leased").getKey()).build())
              .getChanges(0);
      expiry = Instant.ofEpochMilli(deletion.getUnixMs());
      assertThat(
              client
                  .admin()
                  .revisionAt(
                      RevisionAtRequest.newBuilder().setUnixMs(deletion.getUnixMs()).build())
                  .getRevision())
          .isEqualTo(deletion.getRevision());
      awaitArchived(cluster);
      cluster.stopAll();

      // Delete a part of the archived snapshot, so that the restarted member uploads a second
      // snapshot.
      ObjectStore objects = ObjectStore.directory(archive);
      String name = objects.list("parts/", "", "").names().get(0);
      Trees.copy(archive, dir.resolve("first"));
      objects.delete(name);
      cluster.startAll();
      awaitArchived(cluster);
      cluster.member(0).client().kv().withWaitForReady().put(put("/later").build());
      awaitArchived(cluster);
      cluster.stopAll();
      ObjectStore saved = ObjectStore.directory(dir.resolve("first"));
      for (String object : saved.list("", "", "").names()) {
        if (objects.get(object).isEmpty()) {
          objects.put(object, saved.get(object).orElseThrow());
        }
      }
    }
  }

  private static void awaitArchived(Cluster cluster) {
    var admin = cluster.member(0).client().admin().withWaitForReady();
    long index = cluster.member(0).client().status().getRaftIndex();
    cluster.await(() ->
        admin
                .clusterStatus(ClusterStatusRequest.getDefaultInstance())
                .getMembers(0)
                .getDetails()
                .getBackup()
                .getArchivedIndex()
            >= index);
  }

  private static void awaitSnapshot(Cluster cluster) {
    cluster.await(() -> {
      try {
        return !ObjectStore.directory(archive).list("snapshots/", "", "").names().isEmpty();
      } catch (IOException notYet) {
        return false;
      }
    });
  }

  private static void change(StoreClient client) {
    client.kv().put(put("/a/1").build());
    client
        .kv()
        .txn(
            TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(put("/a/1").getKey()).setVersion(0))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("/a/skipped")))
                .addFailure(RequestOp.newBuilder().setRequestPut(put("/a/\n\u001b")))
                .build());
    client.deletePrefix("/a/").join();
    var limit = RateLimit.newBuilder().setClient("bob").setCallsPerSecond(5);
    client.admin().setLimit(SetLimitRequest.newBuilder().setRate(limit).build());
    client.delete("/absent").join();
    client.auth().userAdd(AuthUserAddRequest.newBuilder().setName("bob").setPassword("pw").build());
    var grant = AuthUserGrantRoleRequest.newBuilder().setUser("bob").setRole("root").build();
    client.auth().userGrantRole(grant);
    client.auth().userGrantRole(grant);
    long id =
        client
            .cluster()
            .memberAdd(
                MemberAddRequest.newBuilder()
                    .setIsLearner(true)
                    .addPeerURLs("https://127.0.0.1:1")
                    .build())
            .getMember()
            .getID();
    learner = Long.toHexString(id);
    client.cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
    client.leases().leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(2).build());
    client.kv().put(put("/leased").setLease(7).build());
  }

  private static PutRequest.Builder put(String key) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8("secret"));
  }

  @Test
  void tableListsEffectsWithoutSecrets() {
    Ctl table = audit(archive, "--by=apiserver");
    assertThat(table.exitCode()).as("%s", table).isZero();
    assertThat(rows(table))
        .containsExactly(
            "2 apiserver create /a/1 size=6",
            "3 apiserver create /a/\\n\\x1b size=6",
            "4 apiserver delete /a/\\n\\x1b",
            "4 apiserver delete /a/1",
            "- apiserver limit-set bob calls_per_second=5",
            "- apiserver user-add bob",
            "- apiserver user-grant-role bob role=root",
            "- apiserver member-add " + learner + " role=learner peer_urls=https://127.0.0.1:1",
            "- apiserver member-remove " + learner + " role=learner peer_urls=https://127.0.0.1:1",
            "5 apiserver create /leased size=6 lease=7",
            "7 apiserver create /later size=6");
  }

  @Test
  void timesIncludeBothEnds() {
    assertThat(rows(audit(archive, "--since=" + expiry, "--until=" + expiry)))
        .containsExactly("6 - delete /leased cause=lease-expire");
  }

  @Test
  void jsonContainsValuesOnRequest() {
    JsonObject change = audit(archive, "--prefix=/lat", "--values", "-w", "json").json();
    assertThat(Instant.parse(change.remove("time").getAsString())).isAfter(expiry);
    assertThat(change)
        .isEqualTo(
            JsonParser.parseString(
                "{revision: 7, user: apiserver, action: create, object: '/later', size: 6, value: c2VjcmV0}"));
  }

  @Test
  void gapIsReportedAndSkipped() throws IOException {
    Path damaged = dir.resolve("damaged");
    Trees.copy(archive, damaged);
    for (String segment :
        ObjectStore.directory(dir.resolve("first")).list("log/", "", "").names()) {
      ObjectStore.directory(damaged).delete(segment);
    }
    Ctl table = audit(damaged, "--prefix=/");
    assertThat(rows(table)).containsExactly("7 apiserver create /later size=6");
    assertThat(table.err())
        .contains("gap: changes from", "is missing", "incomplete", "can't be listed");
    assertThat(table.exitCode()).isEqualTo(1);
  }

  private static Ctl audit(Path from, String... options) {
    return Ctl.run(
        Stream.concat(Stream.of("audit", "--from=" + from.toUri()), Stream.of(options))
            .toArray(String[]::new));
  }

  /** Returns the rows of a table without their times. */
  private static Stream<String> rows(Ctl table) {
    return table.out().lines().skip(1).map(row -> row.replaceAll(" +", " ").split(" ", 2)[1]);
  }
}
