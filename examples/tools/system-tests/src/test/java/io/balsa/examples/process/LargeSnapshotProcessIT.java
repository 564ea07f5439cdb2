package io.balsa.examples.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A restarted member receives a snapshot that is larger than the heap, while clients write. */
@Tag("long")
class LargeSnapshotProcessIT {
  private static final String HEAP = "128m";
  private static final int VALUE_BYTES = 512 << 10;

  /** About 150 MiB of incompressible data in total. */
  private static final int VALUES = 300;

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** A blocked heartbeat would cause an election, which the test detects. */
  private static final List<String> FLAGS =
      List.of("--snapshot-count=50", "--snapshot-catchup-entries=10", "--election-timeout=3000");

  @Test
  void restartedMemberInstallsSnapshotUnderLoad() {
    ServerProgram server = ServerProgram.balsa().withEnvironment(Map.of("BALSA_HEAP", HEAP));
    try (Cluster cluster = Cluster.of(server).flags(FLAGS).callTimeout(TIMEOUT).start()) {
      ClusterMember leader = cluster.awaitLeader();
      ClusterMember restarted =
          cluster.members().stream().filter(m -> !m.equals(leader)).findFirst().orElseThrow();
      restarted.kill();
      fill(leader.client());
      StatusResponse before = leader.client().status();

      AtomicBoolean caughtUp = new AtomicBoolean();
      CompletableFuture<Long> writes =
          CompletableFuture.supplyAsync(() -> writeUntil(caughtUp, leader.client()));
      restarted.launch();
      try {
        Await.until(
            restarted.name() + " has the writes from its downtime",
            TIMEOUT,
            () -> revision(restarted) >= before.getHeader().getRevision());
        long current = leader.client().status().getHeader().getRevision();
        Await.until(
            restarted.name() + " has caught up", TIMEOUT, () -> revision(restarted) >= current);
      } finally {
        caughtUp.set(true);
      }
      long last = writes.join();

      assertThat(last).as("writes continued").isGreaterThan(before.getHeader().getRevision());
      assertThat(restarted.filesDir().resolve("state/ACTIVE"))
          .as("the second state directory, which shows that a snapshot was installed")
          .content()
          .startsWith("db-2 ");
      assertThat(leader.client().status().getRaftTerm())
          .as("no election: %s", cluster.logs())
          .isEqualTo(before.getRaftTerm());
      Await.until(
          "the restarted member has all writes", TIMEOUT, () -> revision(restarted) >= last);
      assertThat(hash(restarted, last)).isEqualTo(hash(leader, last));
    }
  }

  private static void fill(StoreClient client) {
    SplittableRandom random = new SplittableRandom(1);
    byte[] value = new byte[VALUE_BYTES];
    for (int i = 0; i < VALUES; i++) {
      random.nextBytes(value);
      var _ =
          client
              .kv()
              .put(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("large/" + i))
                      .setValue(ByteString.copyFrom(value))
                      .build());
    }
  }

  /** Writes until told to stop. Returns the last revision. */
  private static long writeUntil(AtomicBoolean end, StoreClient client) {
    long revision = 0;
    for (int i = 0; !end.get(); i++) {
      revision = client.put("small/" + i % 100, "value " + i).join();
    }
    return revision;
  }

  private static long revision(ClusterMember member) {
    return member.status().map(status -> status.getHeader().getRevision()).orElse(-1L);
  }

  private static int hash(ClusterMember member, long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    return member.client().maintenance().hashKV(request).getHash();
  }
}
