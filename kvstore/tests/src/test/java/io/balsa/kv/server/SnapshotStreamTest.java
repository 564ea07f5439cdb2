package io.balsa.kv.server;

import static io.balsa.kv.server.MemberClient.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.etcd.bbolt.BboltChecker;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Snapshot call: the stream must pass the checks of etcd's clients and contain the whole state. */
@Timeout(120)
@Tag("slow")
final class SnapshotStreamTest {
  private static final SnapshotRequest REQUEST = SnapshotRequest.getDefaultInstance();

  @TempDir private Path dir;

  /** A slow client reads two snapshots at the same time, while the member compacts and replaces what they contain. */
  @Test
  void snapshotsContainTheStateAtTheirStart() throws Exception {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1);
        MemberClient member = new MemberClient(cluster, 0)) {
      fill(member, 30);
      List<Iterator<SnapshotResponse>> open = new ArrayList<>();
      List<SnapshotResponse> first = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        var _ = member.put("snapshot", "of state " + i);
        open.add(member.maintenance().snapshot(REQUEST));
        first.add(open.get(i).next());
      }
      fill(member, 30);
      var compacted =
          member
              .kv()
              .compact(CompactionRequest.newBuilder().setRevision(63).setPhysical(true).build());
      assertThat(compacted.hasHeader()).isTrue();
      for (int i = 0; i < 2; i++) {
        var file = BboltChecker.check(receive(first.get(i), open.get(i), "3.7.0"));
        List<byte[]> events = List.copyOf(file.entries("key").values());
        assertThat(events).hasSize(31 + i);
        KeyValue last = KeyValue.parseFrom(events.get(30 + i));
        assertThat(last.getValue().toStringUtf8()).isEqualTo("of state " + i);
        assertThat(last.getModRevision()).isEqualTo(32 + i);
      }
    }
  }

  /** Returns the content without its hash, after the checks that etcd's clients make. */
  private static byte[] receive(
      SnapshotResponse first, Iterator<SnapshotResponse> rest, String version) throws Exception {
    List<SnapshotResponse> messages = new ArrayList<>(List.of(first));
    rest.forEachRemaining(messages::add);
    ByteArrayOutputStream data = new ByteArrayOutputStream();
    long total = first.getRemainingBytes() + first.getBlob().size();
    for (SnapshotResponse chunk : messages.subList(0, messages.size() - 1)) {
      assertThat(chunk.getBlob().size()).isBetween(1, 32 * 1024);
      assertThat(chunk.getVersion()).isEqualTo(version);
      chunk.getBlob().writeTo(data);
      assertThat(chunk.getRemainingBytes()).isEqualTo(total - data.size());
    }
    SnapshotResponse last = messages.get(messages.size() - 1);
    assertThat(last.getRemainingBytes()).isZero();
    assertThat(last.getBlob().toByteArray())
        .isEqualTo(MessageDigest.getInstance("SHA-256").digest(data.toByteArray()));
    assertThat(data.size()).isEqualTo((int) total);
    assertThat(data.size() % 512)
        .as("remainder of 512-byte blocks, which etcdctl requires to be 0")
        .isZero();
    return data.toByteArray();
  }

  @Test
  void thirdConcurrentSnapshotIsRejectedUntilOthersEnd() throws Exception {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1);
        MemberClient member = new MemberClient(cluster, 0)) {
      fill(member, 60);
      Context.CancellableContext both = Context.current().withCancellation();
      both.run(() -> {
        for (int i = 0; i < 2; i++) {
          Iterator<SnapshotResponse> open = member.maintenance().snapshot(REQUEST);
          assertThat(open.next().getRemainingBytes()).isPositive();
        }
      });
      assertFails(KvError.TOO_MANY_REQUESTS, () -> member.maintenance().snapshot(REQUEST).next());

      both.cancel(null);
      cluster.await(() -> servesSnapshot(member));
    }
  }

  /** Puts incompressible values that exceed the buffers of the transport. */
  private static void fill(MemberClient member, int keys) {
    Random random = new Random(8);
    for (int i = 0; i < keys; i++) {
      byte[] value = new byte[100_000];
      random.nextBytes(value);
      assertThat(
              member
                  .kv()
                  .put(
                      PutRequest.newBuilder()
                          .setKey(ByteString.copyFromUtf8("k" + i))
                          .setValue(ByteString.copyFrom(value))
                          .build())
                  .getHeader()
                  .getRevision())
          .isGreaterThan(1);
    }
  }

  private static boolean servesSnapshot(MemberClient member) {
    try {
      return member.maintenance().snapshot(REQUEST).next().getRemainingBytes() > 0;
    } catch (StatusRuntimeException e) {
      assertThat(e).hasMessageContaining("too many requests");
      return false;
    }
  }
}
