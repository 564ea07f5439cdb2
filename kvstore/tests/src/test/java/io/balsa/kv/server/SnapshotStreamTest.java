package io.balsa.kv.server;

import static io.balsa.kv.server.MemberClient.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.etcd.bbolt.BboltChecker;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.Context;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Snapshot call: in both formats, the stream must pass the checks of etcd's clients and contain the whole state. */
@Timeout(120)
@Tag("slow")
final class SnapshotStreamTest {
  private static final SnapshotRequest ETCD = SnapshotRequest.getDefaultInstance();
  private static final SnapshotRequest BALSA =
      SnapshotRequest.newBuilder().setFormat(SnapshotRequest.Format.BALSA).build();

  @TempDir private Path dir;

  @Test
  void snapshotStreamContainsCompleteState() throws Exception {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1);
        MemberClient member = new MemberClient(cluster, 0)) {
      fill(member, 20);
      var hash = member.maintenance().hashKV(HashKVRequest.getDefaultInstance());
      Iterator<SnapshotResponse> stream = member.maintenance().snapshot(BALSA);
      byte[] data = receive(stream.next(), stream, "3.7.0");

      TreeMap<String, byte[]> files = untar(data);
      assertThat(new String(files.remove("BALSA-SNAPSHOT"), StandardCharsets.UTF_8))
          .contains("format=1\n", "cluster-id=", "version=0.1.0\n");
      assertThat(files.remove("BALSA-CHECKSUMS")).hasSizeGreaterThan(4 * (2_000_000 / 65_536));
      Path state = dir.resolve("restored");
      Files.createDirectories(state.resolve("db-1"));
      Files.writeString(state.resolve("ACTIVE"), "db-1\n");
      for (String name : files.keySet()) {
        assertThat(name).startsWith("db/");
        Files.write(state.resolve("db-1").resolve(name.substring(3)), files.get(name));
      }
      try (KvStateMachine restored = KvStateMachine.open(state, KvStateConfig.DEFAULT)) {
        assertThat(restored.hashKv(0).hash()).isEqualTo(hash.getHash());
        assertThat(restored.events().currentRevision()).isEqualTo(hash.getHashRevision());
      }
      awaitNoCapture();
    }
  }

  /** A slow client reads two snapshots at the same time, while the member compacts and replaces what they contain. */
  @Test
  void etcdSnapshotsContainTheStateAtTheirStart() throws Exception {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1);
        MemberClient member = new MemberClient(cluster, 0)) {
      fill(member, 30);
      List<Iterator<SnapshotResponse>> open = new ArrayList<>();
      List<SnapshotResponse> first = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        long unused = member.put("snapshot", "of state " + i);
        open.add(member.maintenance().snapshot(ETCD));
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
      both.run(
          () -> {
            for (SnapshotRequest request : List.of(ETCD, BALSA)) {
              Iterator<SnapshotResponse> open = member.maintenance().snapshot(request);
              assertThat(open.next().getRemainingBytes()).isPositive();
            }
          });
      assertFails(KvError.TOO_MANY_REQUESTS, () -> member.maintenance().snapshot(ETCD).next());
      assertThat(captures()).hasSize(1);
      both.cancel(null);
      awaitNoCapture();
      assertThat(
              member
                  .maintenance()
                  .snapshot(SnapshotRequest.getDefaultInstance())
                  .next()
                  .getRemainingBytes())
          .isPositive();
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

  private void awaitNoCapture() throws IOException {
    long deadline = System.nanoTime() + 30_000_000_000L;
    while (!captures().isEmpty()) {
      assertThat(System.nanoTime()).as("remaining captures: %s", captures()).isLessThan(deadline);
      LockSupport.parkNanos(1_000_000);
    }
  }

  private List<Path> captures() throws IOException {
    try (Stream<Path> state = Files.list(dir.resolve("cluster/m0/data/member/balsa/state"))) {
      return state.filter(path -> path.getFileName().toString().startsWith("capture-")).toList();
    }
  }

  /** Extracts a POSIX tar archive and verifies its checksums. */
  private static TreeMap<String, byte[]> untar(byte[] archive) throws IOException {
    TreeMap<String, byte[]> files = new TreeMap<>();
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(archive));
    byte[] header = new byte[512];
    in.readFully(header);
    while (header[0] != 0) {
      assertThat(text(header, 257, 6)).isEqualTo("ustar");
      assertThat(Integer.parseInt(text(header, 148, 8).strip(), 8)).isEqualTo(sum(header));
      byte[] file = new byte[Integer.parseInt(text(header, 124, 12), 8)];
      in.readFully(file);
      in.skipNBytes(-file.length & 511);
      assertThat(files.put(text(header, 0, 100), file)).isNull();
      in.readFully(header);
    }
    assertThat(in.readAllBytes()).as("second end-of-archive block").isEqualTo(new byte[512]);
    return files;
  }

  private static String text(byte[] header, int at, int bytes) {
    String field = new String(header, at, bytes, StandardCharsets.US_ASCII);
    int end = field.indexOf('\0');
    return end < 0 ? field : field.substring(0, end);
  }

  private static int sum(byte[] header) {
    byte[] blank = header.clone();
    Arrays.fill(blank, 148, 156, (byte) ' ');
    int sum = 0;
    for (byte b : blank) {
      sum += b & 0xff;
    }
    return sum;
  }
}
