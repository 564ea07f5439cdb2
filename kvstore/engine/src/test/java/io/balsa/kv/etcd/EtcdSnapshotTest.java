package io.balsa.kv.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.auth.Passwords;
import io.balsa.kv.etcd.EtcdDatabase.StoredEvent;
import io.balsa.kv.etcd.bbolt.BboltBucket;
import io.balsa.kv.etcd.bbolt.BboltEncoder;
import io.balsa.kv.etcd.bbolt.BboltException;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.snapshot.SnapshotException;
import io.balsa.kv.state.KvFixture;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.runtime.ThreadRuntime;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads snapshots that etcd has saved. The script {@code save-snapshot.sh} created them. */
@Tag("slow")
final class EtcdSnapshotTest {
  private static final Path RESOURCES = Path.of("src/test/resources/etcd");
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);
  private static final int HASH_BYTES = 32;

  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();
  @TempDir private Path dir;

  @ParameterizedTest
  @ValueSource(strings = {"3.4", "3.7"})
  void importedStateHasEveryRevisionOfEtcd(String version) throws IOException {
    Path file = dir.resolve("snapshot.db");
    Files.write(file, unpack(version));
    try (EtcdSnapshot snapshot = EtcdSnapshot.open(file, false)) {
      assertThat(snapshot.version()).startsWith("etcd " + version);
      var _ =
          snapshot.createState(
              runtime, dir.resolve("state"), KvFixture.CONFIG, (bytes, total) -> {}, () -> 0);
    }
    try (KvStateMachine state = KvStateMachine.open(dir.resolve("state"), KvFixture.CONFIG);
        BboltFile database = BboltFile.open(file)) {
      long compacted = state.events().compactedRevision();
      int checked = 0;
      for (String line : Files.readAllLines(RESOURCES.resolve("snapshot-" + version + ".txt"))) {
        String[] words = line.split(" ");
        if (words[0].equals("compacted")) {
          assertThat(compacted).isEqualTo(Long.parseLong(words[1]));
        } else if (!words[0].equals("#")) {
          long revision = Long.parseLong(words[0]);
          assertThat(state.hashKv(revision).hash())
              .as("revision %d", revision)
              .isEqualTo((int) Long.parseLong(words[1]));
          checked++;
        }
      }
      assertThat(checked).isEqualTo(state.events().currentRevision() - compacted).isGreaterThan(50);
      assertKeysAtEveryRevision(state, new EtcdDatabase(database));
      assertLeasesAndUsers(state);
    }
  }

  /**
   * Compares the keys at each revision with those that follow from etcd's events. An equal HashKV wouldn't prove this, because it
   * covers only the history, and keys are read from other tables.
   */
  private static void assertKeysAtEveryRevision(KvStateMachine state, EtcdDatabase database)
      throws IOException {
    List<StoredEvent> events = new ArrayList<>();
    database.readHistory(event -> events.add(copyOf(event)));
    TreeMap<ByteString, KeyValue> model =
        new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    int next = 0;
    try (ReadView view = state.view()) {
      for (long at = view.compactedRevision(); at <= view.currentRevision(); at++) {
        for (; next < events.size() && events.get(next).position().revision() <= at; next++) {
          KeyValue change = events.get(next).keyValue();
          if (events.get(next).isDelete()) {
            model.remove(change.getKey());
          } else {
            model.put(change.getKey(), change);
          }
        }
        RangeRequest all =
            RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setRevision(at).build();
        assertThat(view.range(all).getKvsList())
            .as("revision %d", at)
            .containsExactlyElementsOf(model.values());
      }
    }
    for (LeaseRecord lease : state.leases().all()) {
      assertThat(state.leases().keys(lease.id(), ResultMemory.UNLIMITED))
          .containsExactlyElementsOf(
              model.values().stream()
                  .filter(key -> key.getLease() == lease.id())
                  .map(KeyValue::getKey)
                  .toList());
    }
  }

  private static StoredEvent copyOf(StoredEvent event) throws IOException {
    KeyValue copy = KeyValue.parseFrom(event.keyValue().toByteArray());
    return new StoredEvent(event.position(), event.isDelete(), copy);
  }

  private static void assertLeasesAndUsers(KvStateMachine state) {
    assertThat(state.leases().all())
        .extracting(LeaseRecord::grantedTtlSeconds)
        .containsExactlyInAnyOrder(3600L, 7200L, 86400L);
    assertThat(state.auth().enabled()).isTrue();
    assertThat(state.auth().revision()).isGreaterThan(5);
    Caller.Builder ada = Caller.newBuilder().setUser("ada");
    assertThat(state.auth().trusts(ada.setAuthRevision(state.auth().revision()).build())).isTrue();
    assertThat(state.auth().trusts(ada.setAuthRevision(state.auth().revision() - 1).build()))
        .isFalse();
    assertThat(state.auth().users()).containsOnlyKeys("ada", "root");
    assertThat(state.auth().user("ada").orElseThrow().getRolesList()).containsExactly("reader");
    assertThat(state.auth().role("reader").orElseThrow().getKeyPermissionCount()).isEqualTo(1);
    try (ThreadRuntime runtime = new ThreadRuntime()) {
      Passwords passwords = new Passwords(runtime, 2, 4, 1);
      ByteString hash = state.auth().user("ada").orElseThrow().getPassword();
      assertThat(passwords.matches(new ClientId("", ""), "pw-ada", hash, () -> false).join())
          .isTrue();
    }
  }

  /**
   * A file that Balsa has exported has etcd's format, but a restore must raise its revision like that of any other backup of
   * Balsa.
   */
  @Test
  void backupOfBalsaIsNotFromEtcd() throws IOException {
    try (EtcdSnapshot snapshot = EtcdSnapshot.open(saveEmptyState(StoreVersion.FIRST))) {}
  }

  /** The former release would drop or misread what the newer one has added. */
  @Test
  void backupOfFinalizedNewerReleaseIsRefused() throws IOException {
    Path newer = saveEmptyState(StoreVersion.supported() + 1);
    assertThatThrownBy(() -> EtcdSnapshot.open(newer).close())
        .isInstanceOf(UnsupportedFormatException.class)
        .hasMessageContaining("Use the newer release");
  }

  private Path saveEmptyState(int version) throws IOException {
    try (KvFixture kv = new KvFixture()) {
      PublishedState real = kv.machine.retain();
      var row =
          new AppliedStateRow(
              version, real.state().applied(), 1, AppliedStateRow.NEVER_COMPACTED, 0, 0);
      var state =
          new PublishedState(
              real.snapshot(), row, real.auth(), real.versionCache(), real.rangeCache());
      try (InputStream content =
          BboltEncoder.measure(EtcdExport.buckets(state, List.of(), DataOrigin.UNDATED), () -> {})
              .open()) {
        return Files.write(dir.resolve("snapshot.db"), content.readAllBytes());
      } finally {
        real.snapshot().close();
      }
    }
  }

  @Test
  void snapshotWithChangedBitIsRejected() throws IOException {
    Path file = dir.resolve("snapshot.db");
    byte[] whole = unpack("3.7");
    Random random = new Random(1);
    for (int round = 0; round < 8; round++) {
      byte[] damaged = whole.clone();
      damaged[random.nextInt(whole.length)] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, damaged);
      Path state = dir.resolve("state" + round);
      assertThatThrownBy(
              () -> {
                try (EtcdSnapshot snapshot = EtcdSnapshot.open(file, false)) {
                  var _ =
                      snapshot.createState(
                          runtime,
                          state,
                          KvFixture.CONFIG,
                          (bytes, total) -> {},
                          () -> {
                            throw new IllegalStateException("the damage must be reported instead");
                          });
                }
              })
          .isInstanceOf(SnapshotException.class)
          .hasMessageContaining(file.toString())
          .hasMessageContaining(" offset");
    }
  }

  /**
   * Damage in a database without a hash can be detected only by its structure. It must never cause an exception of an unexpected
   * type.
   */
  @Test
  void damagedPagesAreNamed() throws IOException {
    Path file = dir.resolve("db");
    byte[] whole = unpack("3.7");
    whole = Arrays.copyOf(whole, whole.length - HASH_BYTES);
    Random random = new Random(4711);
    int rejected = 0;
    for (int round = 0; round < 1000; round++) {
      ByteBuffer damaged = ByteBuffer.wrap(whole.clone());
      // Most numbers of the format are in the first bytes of a page.
      int at =
          4096 * random.nextInt(whole.length / 4096) + random.nextInt(round % 2 == 0 ? 64 : 4092);
      switch (random.nextInt(3)) {
        case 0 -> damaged.put(at, (byte) random.nextInt());
        case 1 -> damaged.putInt(at, -1);
        default -> damaged.putInt(at, random.nextInt());
      }
      Files.write(file, damaged.array());
      try {
        readEverything(file);
      } catch (BboltException e) {
        rejected++;
        assertThat(e).hasMessageMatching("page \\d+ at offset \\d+ is damaged: .*|.*meta pages.*");
      }
    }
    assertThat(rejected).isGreaterThan(150);
  }

  @Test
  void databaseOfARefusedStartIsNoBackup() throws IOException {
    Path file = dir.resolve("db");
    List<BboltBucket> buckets = List.of(BboltBucket.of("meta", List.of()));
    try (InputStream in = BboltEncoder.measure(buckets, () -> {}).open()) {
      Files.copy(in, file);
    }
    assertThatThrownBy(() -> EtcdSnapshot.open(file).close())
        .hasMessageContaining("is an empty database");
  }

  private static void readEverything(Path file) throws IOException {
    try (BboltFile open = BboltFile.open(file)) {
      EtcdDatabase database = new EtcdDatabase(open);
      database.readHistory(event -> {});
      database.readLeases(lease -> {});
      assertThat(database.readAuth()).isNotNull();
      assertThat(database.readAlarms()).isNotNull();
      assertThat(database.readCompaction()).isNotNull();
      assertThat(database.readVersion()).isNotNull();
    }
  }

  @Test
  void truncatedFileIsRejected() throws IOException {
    Path file = dir.resolve("snapshot.db");
    byte[] whole = unpack("3.4");
    Random random = new Random(815);
    for (int round = 0; round < 300; round++) {
      int length = random.nextInt(whole.length - HASH_BYTES);
      Files.write(file, Arrays.copyOf(whole, length));
      assertThatThrownBy(() -> EtcdSnapshot.open(file, false))
          .as("%d bytes", length)
          .isInstanceOf(SnapshotException.class)
          .hasMessageMatching(".*truncated at offset " + length + ".*|.*meta pages.*");
    }
    Files.write(file, Arrays.copyOf(whole, whole.length - 1));
    assertThatThrownBy(() -> EtcdSnapshot.open(file, false))
        .hasMessageContaining("is truncated or has unexpected bytes at its end: 31 bytes");
  }

  private static byte[] unpack(String version) throws IOException {
    Path packed = RESOURCES.resolve("snapshot-" + version + ".db.gz");
    try (InputStream in = new GZIPInputStream(Files.newInputStream(packed))) {
      return in.readAllBytes();
    }
  }
}
