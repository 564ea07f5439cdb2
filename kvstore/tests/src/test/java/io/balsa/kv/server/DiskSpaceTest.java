package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.maintenance.Volume;
import io.balsa.kv.model.DiskPlan;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members on volumes of limited size. A volume's free space is its size minus the member's real files. */
@Timeout(180)
@Tag("slow")
final class DiskSpaceTest {
  private static final int MIB = 1 << 20;
  private static final long QUOTA_BYTES = 100 * MIB;
  private static final long VOLUME_BYTES = 512 * MIB;
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @TempDir private Path dir;
  private long volumeBytes;

  @SuppressWarnings("NullAway.Init") // Each test starts it on its own volumes.
  private Cluster cluster;

  private final List<Machine> machines = new ArrayList<>();

  private final class Machine implements MemberEnvironment, Volume {
    final ClusterMember member;
    final MemberClient client;
    final AtomicLong peakBytes = new AtomicLong();
    final AtomicLong measurements = new AtomicLong();
    volatile boolean isFilled;
    volatile long otherFilesBytes;
    KvServer server;

    Machine(int number) {
      member = cluster.member(number);
      client = new MemberClient(cluster, number);
      server = KvServer.start(member.config(), this);
    }

    @Override
    public Volume volume(Path directory) {
      return this;
    }

    @Override
    public Path directory() {
      return Path.of("volume");
    }

    @Override
    public long totalBytes() {
      return volumeBytes;
    }

    @Override
    public long usableBytes() {
      measurements.incrementAndGet();
      long used = bytesIn(member.dataDir());
      peakBytes.accumulateAndGet(used, Math::max);
      return isFilled ? MIB : volumeBytes - otherFilesBytes - used;
    }

    int statusOf(String path) {
      HttpRequest request = HttpRequest.newBuilder(URI.create(member.clientUrl() + path)).build();
      return HTTP.sendAsync(request, BodyHandlers.discarding()).join().statusCode();
    }

    boolean acceptsPut() {
      try {
        client.put("probe", "1");
        return true;
      } catch (StatusRuntimeException e) {
        assertThat(e).hasMessageContaining(KvError.NO_SPACE.text());
        return false;
      }
    }
  }

  /** Returns the total size of the files in a directory. Counts hard links once. */
  private static long bytesIn(Path directory) {
    Map<Object, Long> sizes = new HashMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.toList()) {
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        sizes.put(attributes.fileKey(), attributes.size());
      }
    } catch (IOException | UncheckedIOException deletedMeanwhile) {
      return bytesIn(directory);
    }
    return sizes.values().stream().mapToLong(size -> size).sum();
  }

  private void startOnDocumentedVolumes() {
    start(3, VOLUME_BYTES, "--quota-backend-bytes=" + QUOTA_BYTES, "--unsafe-no-fsync");
  }

  private void start(int members, long bytes, String... flags) {
    volumeBytes = bytes;
    cluster = TestClusters.stopped(dir, members, flags);
    for (int i = 0; i < members; i++) {
      machines.add(new Machine(i));
    }
    machines.forEach(machine -> machine.server.ready().join());
    machines.sort(Comparator.comparing(machine -> !machine.server.node().status().isLeader()));
  }

  @AfterEach
  void stop() {
    machines.forEach(machine -> machine.client.close());
    machines.forEach(machine -> machine.server.close());
    cluster.close();
  }

  @Test
  void writesAreRefusedOnlyWhileNoMajorityHasRoom() {
    startOnDocumentedVolumes();
    Machine leader = machines.get(0);
    leader.isFilled = true;
    cluster.await(
        () -> machines.stream().skip(1).anyMatch(other -> other.server.node().status().isLeader()));
    assertThat(machines).allMatch(Machine::acceptsPut);
    assertThat(machines).extracting(machine -> machine.statusOf("/health")).containsOnly(200);

    machines.get(1).isFilled = true;
    cluster.await(() -> machines.stream().noneMatch(Machine::acceptsPut));
    assertThat(machines).extracting(machine -> machine.statusOf("/health")).containsOnly(503);
    assertThat(machines)
        .extracting(machine -> machine.statusOf("/health?exclude=NOSPACE"))
        .containsOnly(200);
    assertThat(machines).extracting(machine -> machine.statusOf("/readyz")).containsOnly(200);
    deleteAll(leader.client);
    assertThat(leader.client.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList())
        .isEmpty();

    leader.isFilled = false;
    cluster.await(() -> machines.stream().allMatch(Machine::acceptsPut));
    assertThat(machines).extracting(machine -> machine.statusOf("/health")).containsOnly(200);
  }

  @Test
  void stoppedMemberLetsWritesUseHalfOfAReserve() {
    startOnDocumentedVolumes();
    Machine full = machines.get(0);
    Machine healthy = machines.get(1);
    Machine stopped = machines.get(2);
    stopped.server.close();

    full.otherFilesBytes = full.usableBytes() - 56 * MIB;
    long before = full.measurements.get();
    cluster.await(() -> full.measurements.get() > before + 20);
    assertThat(List.of(full, healthy)).allMatch(Machine::acceptsPut);

    full.otherFilesBytes += 32 * MIB;
    cluster.await(() -> !full.acceptsPut() && !healthy.acceptsPut());

    stopped.server = KvServer.start(stopped.member.config(), stopped);
    cluster.await(() -> full.acceptsPut() && healthy.acceptsPut());
  }

  @Test
  void putThatWouldUseUpTheReserveIsRefusedWithoutPressure() {
    start(3, 64 * MIB, "--max-request-bytes=" + 10 * MIB, "--balsa-memory=256MiB");
    Machine machine = machines.get(0);
    machine.otherFilesBytes = machine.usableBytes() - 25 * MIB;
    long before = machine.measurements.get();
    cluster.await(() -> machine.measurements.get() > before + 4);

    assertThatThrownBy(() -> machine.client.put("large", "x".repeat(9 * MIB)))
        .hasMessageContaining(KvError.NO_SPACE.text());
    assertThat(machine.acceptsPut()).isTrue();
  }

  @Test
  void smallStoreWithALargeQuotaAcceptsWritesOnASharedVolume() {
    start(1, 40L << 30, "--quota-backend-bytes=" + (8L << 30));
    Machine machine = machines.get(0);
    machine.isFilled = true;
    cluster.await(() -> !machine.acceptsPut());

    machine.otherFilesBytes = volumeBytes - 200 * MIB;
    machine.isFilled = false;

    cluster.await(machine::acceptsPut);
  }

  @Test
  void documentedVolumeHoldsAFullStoreThatIsRewrittenAndReceivedAsASnapshot() {
    startOnDocumentedVolumes();
    assertThat(new DiskPlan(QUOTA_BYTES, VOLUME_BYTES).advisedVolumeBytes())
        .isEqualTo(VOLUME_BYTES);
    Machine leader = machines.get(0);
    Machine lagging = machines.get(2);
    writeAllKeys(leader.client, 1);
    lagging.server.node().readBarrier().join();
    long stoppedAt = lagging.server.node().status().lastIndex();
    lagging.server.close();
    writeAllKeys(leader.client, 2);
    assertThat(leader.server.node().status().firstIndex()).isGreaterThan(stoppedAt + 1);

    lagging.server = KvServer.start(lagging.member.config(), lagging);
    cluster.await(() -> lagging.usableBytes() < 0 || lagging.server.ready().isDone());
    assertThat(lagging.peakBytes).hasValueGreaterThan(2 * QUOTA_BYTES);

    compact(leader.client, deleteAll(leader.client));
    for (Machine machine : machines) {
      assertThat(machine.peakBytes).hasValueLessThan(VOLUME_BYTES);
      cluster.await(() -> bytesIn(machine.member.filesDir().resolve("state")) < 20 * MIB);
    }
  }

  /**
   * The disk reserve must have room for new log files. Otherwise, a deletion could wait for a file for which only that deletion
   * can make room.
   */
  @Test
  void reserveOfASmallVolumeHoldsNewFilesOfTheLog() {
    start(1, 64 * MIB);
    Machine machine = machines.get(0);
    assertThat(machine.acceptsPut()).isTrue();

    long reserveBytes = new DiskPlan(0, volumeBytes).reserveBytes();
    assertThat(bytesIn(machine.member.filesDir().resolve("log"))).isLessThan(reserveBytes);
  }

  /** Fills 90 % of the quota with values that can't be compressed. */
  private static void writeAllKeys(MemberClient client, long seed) {
    Random random = new Random(seed);
    byte[] value = new byte[MIB];
    for (int key = 0; key < 90; key++) {
      random.nextBytes(value);
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k" + key))
              .setValue(ByteString.copyFrom(value))
              .build();
      long revision = client.kv().put(put).getHeader().getRevision();
      if (key % 5 == 0) {
        compact(client, revision);
      }
    }
  }

  private static long deleteAll(MemberClient client) {
    return client
        .kv()
        .deleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(MemberClient.ZERO)
                .setRangeEnd(MemberClient.ZERO)
                .build())
        .getHeader()
        .getRevision();
  }

  private static void compact(MemberClient client, long revision) {
    var _ =
        client
            .kv()
            .compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }
}
