package io.balsa.examples.soak;

import com.google.protobuf.ByteString;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.MutualTls;
import io.balsa.kv.testkit.process.Await;
import io.balsa.raft.model.Bytes;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/** The steady load, and the churn that clients cause. Each kind uses the members in turn, and never reuses a name. */
final class Clients {
  /** The user of the clients' certificate. */
  static final String ROOT = "root";

  private static final String PASSWORD = "soak";
  private static final int LIVE_KEYS = 2_000;
  private static final int VALUE_BYTES = 1_000;
  private static final int LEASE_TTL_SECONDS = 3;

  private final List<ClusterMember> members;
  private final MutualTls tls;
  private final List<WatchStream> streams;
  private final Queue<Double> putMillis = new ConcurrentLinkedQueue<>();
  private long nextCompaction = 1; // only for the thread of the compactions

  /** Enables authentication. */
  Clients(List<ClusterMember> members, MutualTls tls) {
    this.members = members;
    this.tls = tls;
    var auth = members.get(0).client().auth();
    auth.userAdd(AuthUserAddRequest.newBuilder().setName(ROOT).setPassword(PASSWORD).build());
    auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    this.streams = members.stream().map(WatchStream::new).toList();
  }

  List<Churn> start() {
    return List.of(
        new Churn("puts and gets of the steady load", Duration.ofMillis(10), this::putAndGet),
        new Churn("keys", Duration.ofMillis(1), this::replaceKey),
        new Churn("compactions", Duration.ofSeconds(10), this::compact),
        new Churn("leases", Duration.ofMillis(30), this::useLease),
        new Churn(
            "watches",
            Duration.ofMillis(20),
            n -> roundRobin(streams, n).watchOnce(n + 1, "keys/")),
        new Churn("tokens", Duration.ofMillis(100), this::logIn),
        new Churn("connections", Duration.ofMillis(100), this::connect));
  }

  /** Returns the latencies of the steady puts since the previous call, in ms, in ascending order. */
  double[] takeLatencies() {
    return Stream.generate(putMillis::poll)
        .takeWhile(Objects::nonNull)
        .mapToDouble(millis -> millis)
        .sorted()
        .toArray();
  }

  private void putAndGet(long n) {
    String key = "steady/" + n % 100;
    long start = System.nanoTime();
    Await.done(client(n).put(key, Long.toString(n)));
    putMillis.add((System.nanoTime() - start) / 1e6);
    if (Await.done(client(n + 1).get(key)).isEmpty()) {
      throw new IllegalStateException(key + " is missing after its put");
    }
  }

  /** Creates a key, and deletes the oldest. */
  private void replaceKey(long n) {
    byte[] value = new byte[VALUE_BYTES];
    ThreadLocalRandom.current().nextBytes(value);
    var deleted = client(n).delete("keys/" + (n - LIVE_KEYS) + "/value");
    Await.done(client(n).put("keys/" + n + "/value", Bytes.copyOf(value)));
    Await.done(deleted);
  }

  /** Compacts at the revision that the store had at the previous compaction, as Kubernetes does. */
  private void compact(long n) {
    long revision = nextCompaction;
    nextCompaction = client(n).status().getHeader().getRevision();
    client(n).kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  /** Grants a lease with a key, and renews it on another member. Two of three leases then expire, the third is revoked. */
  private void useLease(long n) {
    var leases = client(n).leases();
    long id =
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(LEASE_TTL_SECONDS).build()).getID();
    client(n)
        .kv()
        .put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("leases/" + n))
                .setLease(id)
                .build());
    Await.done(client(n + 1).renewLease(id));
    if (n % 3 == 0) {
      leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
    }
  }

  private void logIn(long n) {
    client(n)
        .auth()
        .authenticate(AuthenticateRequest.newBuilder().setName(ROOT).setPassword(PASSWORD).build());
  }

  /** Connects, logs in and reads, and disconnects while a watch is open. */
  private void connect(long n) {
    var builder =
        StoreClient.builder(List.of(roundRobin(members, n).clientUrl())).tls(tls.forGrpc());
    try (StoreClient client = builder.user(ROOT, PASSWORD).timeout(WatchStream.TIMEOUT).build()) {
      Await.done(client.watchPrefix("keys/", 0, event -> {}));
      Await.done(client.getPrefix("steady/"));
    }
  }

  private StoreClient client(long n) {
    return roundRobin(members, n).client();
  }

  static <T> T roundRobin(List<T> all, long n) {
    return all.get((int) (n % all.size()));
  }
}
