package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.proto.AuthRoleGetRequest;
import io.balsa.kv.proto.AuthRoleListRequest;
import io.balsa.kv.proto.AuthUserGetRequest;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.Assertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fills Balsa and etcd with random histories, restores the snapshot of each in the other, and compares every key at
 * every revision. Skipped if etcd isn't installed. {@code -Detcd.operations=100000} runs longer.
 */
@Tag("slow")
final class SnapshotExchangeTest {
  /** The number of random requests to each store. */
  private static final int OPERATIONS = Integer.getInteger("etcd.operations", 400);

  /** The first requests are sent one after another, so that both stores have the same history. */
  private static final int COMMON_OPERATIONS = 200;

  /** The clients that send the other requests at the same time. */
  private static final int CLIENTS = 20;

  /** The number of revisions that a compaction keeps at most. */
  private static final int KEPT_REVISIONS_MAX = Math.max(60, OPERATIONS / 50);

  private static final int LEASES_PER_CLIENT = 9;
  private static final List<String> FLAGS = List.of("--bcrypt-cost=4");
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  @TempDir private Path dir;
  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterEach
  void disconnect() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  @Test
  @Timeout(3600)
  void eachStoreContinuesWithEveryRevisionOfTheOther() throws Exception {
    TestClusters.assumeRecentEtcd();
    try (Cluster etcd = TestClusters.etcd(dir.resolve("etcd"), 1, FLAGS);
        Cluster balsa = TestClusters.start(dir.resolve("balsa"), 1, FLAGS.get(0))) {
      AuthClient inBalsa = connect("127.0.0.1:" + balsa.member(0).clientPort());
      AuthClient inEtcd = connect(etcd.member(0).endpoint());
      applyHistory(inBalsa, 0, COMMON_OPERATIONS);
      applyHistory(inEtcd, 0, COMMON_OPERATIONS);
      assertThat(hash(inEtcd)).isEqualTo(hash(inBalsa));
      applyConcurrently(inBalsa);
      applyConcurrently(inEtcd);

      AuthClient balsaRoot = inBalsa.enableAuth();
      Path fromBalsa = save(balsa.member(0).clientUrl(), "balsa.db");
      run(
          "etcdutl",
          "snapshot",
          "restore",
          fromBalsa.toString(),
          "--data-dir=" + dir.resolve("restored/m0/data"));
      try (Cluster restored = TestClusters.etcd(dir.resolve("restored"), 1, FLAGS)) {
        compare(balsaRoot, connect(restored.member(0).endpoint()));
      }

      AuthClient etcdRoot = inEtcd.enableAuth();
      Path fromEtcd = save("http://" + etcd.member(0).endpoint(), "etcd.db");
      try (Cluster restored = TestClusters.stopped(dir.resolve("imported"), 1)) {
        var _ =
            Ctl.expectSuccess(
                "snapshot",
                "restore",
                fromEtcd.toString(),
                "--bump-revision=0",
                "--name=m0",
                "--initial-cluster=" + restored.initialCluster(),
                "--initial-advertise-peer-urls=" + restored.member(0).peerUrl(),
                "--data-dir=" + restored.member(0).dataDir());
        restored.startAll();
        compare(etcdRoot, connect("127.0.0.1:" + restored.member(0).clientPort()));
      }
    }
  }

  private Path save(String url, String name) {
    Path file = dir.resolve(name);
    var _ =
        Ctl.expectSuccess(
            "snapshot", "save", file.toString(), "--user=root:pw-root", "--endpoints=" + url);

    return file;
  }

  /** @param expected a client of the saved store, logged in as root */
  private static void compare(AuthClient expected, AuthClient restored) {
    AuthClient root = restored.as("root");
    long revision = revision(expected);
    compare(expected, root, revision);
    assertThat(hash(root)).isEqualTo(hash(expected));
    AuthClient ada = restored.as("ada");
    Assertions.assertThatThrownBy(() -> ada.kv().put(MemberClient.putRequest("key1", "forbidden")))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining("permission denied");
    assertThat(ada.kv().put(MemberClient.putRequest("ada/1", "allowed")).getHeader().getRevision())
        .isEqualTo(revision + 1);
  }

  private static void run(String... command) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(output).isZero();
  }

  /** Connects and waits until the server responds. */
  private AuthClient connect(String endpoint) {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(endpoint)
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    channels.add(channel);
    try {
      var _ =
          KVGrpc.newBlockingStub(channel)
              .withWaitForReady()
              .withDeadlineAfter(60, TimeUnit.SECONDS)
              .range(MemberClient.rangeRequest("ready"));
    } catch (StatusRuntimeException e) {
      // Authentication is enabled.
      assertThat(e).hasMessageContaining("user name is empty");
    }
    return new AuthClient(channel);
  }

  private static void applyConcurrently(AuthClient client) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
    try {
      List<Future<?>> clients = new ArrayList<>();
      for (int i = 1; i <= CLIENTS; i++) {
        int number = i;
        clients.add(
            threads.submit(
                () -> applyHistory(client, number, (OPERATIONS - COMMON_OPERATIONS) / CLIENTS)));
      }
      for (Future<?> each : clients) {
        assertThat(each.get()).isNull();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  /**
   * Sends random requests, one after another. The client's number determines them. Each client has its own leases, and
   * only one client at a time compacts the history.
   */
  private static void applyHistory(AuthClient client, int number, int operations) {
    Random random = new Random(25 + number);
    Set<Long> leases = new TreeSet<>();
    long revision = revision(client);
    long compacted = revision;
    for (int i = 0; i < operations; i++) {
      long lease = 1 + number * LEASES_PER_CLIENT + random.nextInt(LEASES_PER_CLIENT);
      @Nullable ResponseHeader header = null;
      switch (random.nextInt(24)) {
        case 0, 1 -> header = leases.add(lease) ? grant(client, lease) : null;
        case 2 -> header = leases.remove(lease) ? revoke(client, lease) : null;
        case 3, 4, 5 ->
            header = client.kv().deleteRange(delete(random, random.nextInt(4) == 0)).getHeader();
        case 6, 7, 8 -> header = client.kv().txn(txn(random, leases)).getHeader();
        case 9 -> {
          long target = revision - random.nextInt(KEPT_REVISIONS_MAX);
          if (number <= 1 && target > compacted && random.nextInt(3) == 0) {
            compacted = target;
            header = compact(client, compacted);
          }
        }
        default -> header = client.kv().put(put(random, leases)).getHeader();
      }
      if (header != null) {
        revision = header.getRevision();
      }
    }
  }

  private static long revision(AuthClient client) {
    return client.kv().range(MemberClient.rangeRequest("any")).getHeader().getRevision();
  }

  private static ResponseHeader grant(AuthClient client, long lease) {
    return client
        .lease()
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(10_000 + lease).build())
        .getHeader();
  }

  private static ResponseHeader revoke(AuthClient client, long lease) {
    return client
        .lease()
        .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build())
        .getHeader();
  }

  private static ResponseHeader compact(AuthClient client, long revision) {
    return client
        .kv()
        .compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build())
        .getHeader();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key" + number);
  }

  private static PutRequest put(Random random, Set<Long> leases) {
    return put(random, leases, random.nextInt(90));
  }

  private static PutRequest put(Random random, Set<Long> leases, int key) {
    byte[] value = new byte[random.nextInt(10) == 0 ? random.nextInt(9000) : random.nextInt(50)];
    random.nextBytes(value);
    List<Long> existing = List.copyOf(leases);
    boolean isLeased = !existing.isEmpty() && random.nextInt(4) == 0;
    return PutRequest.newBuilder()
        .setKey(key(key))
        .setValue(ByteString.copyFrom(value))
        .setLease(isLeased ? existing.get(random.nextInt(existing.size())) : 0)
        .build();
  }

  private static DeleteRangeRequest delete(Random random, boolean isRange) {
    int first = random.nextInt(90);
    return DeleteRangeRequest.newBuilder()
        .setKey(key(first))
        .setRangeEnd(isRange ? key(first + 2) : ByteString.EMPTY)
        .build();
  }

  private static TxnRequest txn(Random random, Set<Long> leases) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int key = random.nextInt(20); key < 90; key += 1 + random.nextInt(60)) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(random, leases, key)));
    }
    return txn.build();
  }

  private static int hash(AuthClient client) {
    return client.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHash();
  }

  private static void compare(AuthClient expected, AuthClient actual, long lastRevision) {
    int compared = 0;
    for (long revision = lastRevision; revision > 0; revision--) {
      List<KeyValue> keys;
      try {
        keys = keys(expected, revision);
      } catch (StatusRuntimeException e) {
        assertThat(e).hasMessageContaining("compacted");
        long compactedRevision = revision;
        Assertions.assertThatThrownBy(() -> keys(actual, compactedRevision))
            .hasMessageContaining("compacted");
        break;
      }
      assertThat(keys(actual, revision)).as("revision %d", revision).isEqualTo(keys);
      compared++;
    }
    assertThat(compared).isGreaterThan(10);
    compareLeases(expected, actual);
    compareAuth(expected, actual);
  }

  private static List<KeyValue> keys(AuthClient client, long revision) {
    return client
        .kv()
        .range(RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setRevision(revision).build())
        .getKvsList();
  }

  private static void compareLeases(AuthClient expected, AuthClient actual) {
    Set<Long> leases = leases(expected);
    assertThat(leases(actual)).isEqualTo(leases).isNotEmpty();
    for (long lease : leases) {
      LeaseTimeToLiveResponse before = lease(expected, lease);
      LeaseTimeToLiveResponse after = lease(actual, lease);
      assertThat(after.getGrantedTTL()).isEqualTo(before.getGrantedTTL());
      assertThat(after.getKeysList()).hasSameElementsAs(before.getKeysList());
    }
  }

  private static Set<Long> leases(AuthClient client) {
    Set<Long> ids = new TreeSet<>();
    for (LeaseStatus lease :
        client.lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList()) {
      ids.add(lease.getID());
    }
    return ids;
  }

  private static LeaseTimeToLiveResponse lease(AuthClient client, long id) {
    return client
        .lease()
        .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
  }

  private static void compareAuth(AuthClient expected, AuthClient actual) {
    for (AuthClient client : List.of(expected, actual)) {
      assertThat(client.auth().userList(AuthUserListRequest.getDefaultInstance()).getUsersList())
          .containsExactly("ada", "root");
      assertThat(client.auth().roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList())
          .contains("hers");
      assertThat(
              client
                  .auth()
                  .userGet(AuthUserGetRequest.newBuilder().setName("ada").build())
                  .getRolesList())
          .containsExactly("hers");
      assertThat(
              client
                  .auth()
                  .roleGet(AuthRoleGetRequest.newBuilder().setRole("hers").build())
                  .getPermList())
          .hasSize(2);
    }
  }
}
