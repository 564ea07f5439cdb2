package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.state.auth.AuthCommandBuilders;
import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.state.history.HashKv;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SnapshotTest {
  private static final KvStateConfig CONFIG =
      StateConfigs.of(new CompactionConfig(50, Duration.ZERO), 1 << 16, 1 << 20);
  private static final RangeRequest EVERYTHING =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFrom(new byte[1]))
          .setRangeEnd(ByteString.copyFrom(new byte[1]))
          .build();

  @TempDir Path dir;

  @Test
  void restoredRocksStateMatchesItsSource() throws IOException {
    try (KvStateMachine source = KvStateMachine.open(dir.resolve("a"), CONFIG);
        KvStateMachine target = KvStateMachine.open(dir.resolve("b"), CONFIG)) {
      checkRestoredStateMatches(source, target);
    }
  }

  @Test
  void restoredHeapStateMatchesItsSource() throws IOException {
    try (KvStateMachine source = KvStateMachine.on(new HeapStore(), CONFIG);
        KvStateMachine target = KvStateMachine.on(new HeapStore(), CONFIG)) {
      checkRestoredStateMatches(source, target);
    }
  }

  private static void checkRestoredStateMatches(KvStateMachine source, KvStateMachine target)
      throws IOException {
    RecordedLog log = new RecordedLog(31, 900);
    List<String> calls = new ArrayList<>();
    target.addListener(
        new ApplyListener() {
          @Override
          public void onRestored() {
            calls.add("restored at " + target.events().currentRevision());
          }
        });
    log.applyAllThrough(source, 10, 600);
    assertThat(source.compactStep()).as("more history to remove").isTrue();
    log.applyAllThrough(target, 10, 200);
    ReadView old = target.view();
    final RangeResponse before = old.range(EVERYTHING);

    byte[] snapshot = capture(source);
    log.applyAllThrough(source, 10, 700);
    restore(target, log.entry(600).id(), snapshot);

    assertThat(target.lastApplied()).isEqualTo(log.entry(600).id());
    assertThat(calls).containsExactly("restored at " + target.events().currentRevision());
    assertThat(old.range(EVERYTHING)).as("an open view shows the old state").isEqualTo(before);
    old.close();
    log.applyAllThrough(target, 3, 900);
    log.applyAllThrough(source, 10, 900);
    while (target.compactStep()) {
      assertThat(target.lastApplied().index()).isEqualTo(900);
    }
    assertThat(target.hashKv(0)).isEqualTo(source.hashKv(0));
    assertThat(target.leases().all()).isEqualTo(source.leases().all());
  }

  @Test
  void replacedDatabaseIsDeletedWhenItsLastReaderHasFinished() throws IOException {
    RecordedLog log = new RecordedLog(33, 100);
    Path files = dir.resolve("b");
    try (KvStateMachine source = KvStateMachine.open(dir.resolve("a"), CONFIG);
        KvStateMachine target = KvStateMachine.open(files, CONFIG)) {
      log.applyAllThrough(source, 10, 100);
      restore(target, log.entry(100).id(), capture(source));
      assertThat(files.resolve("db-1")).doesNotExist();

      ReadView reader = target.view();
      restore(target, log.entry(100).id(), capture(source));
      assertThat(files.resolve("db-2")).isNotEmptyDirectory();
      reader.close();
      assertThat(files.resolve("db-2")).doesNotExist();
      assertThat(target.hashKv(0)).isEqualTo(source.hashKv(0));
    }
  }

  @Test
  void restoredStateSurvivesRestart() throws IOException {
    RecordedLog log = new RecordedLog(32, 300);
    EntryId covered = new EntryId(90, 305);
    HashKv hash;
    try (KvStateMachine source = KvStateMachine.open(dir.resolve("a"), CONFIG);
        KvStateMachine target = KvStateMachine.open(dir.resolve("b"), CONFIG)) {
      log.applyAllThrough(source, 10, 300);
      log.applyAllThrough(target, 10, 20);
      // The snapshot ends five entries after the last command; these entries contain no commands.
      restore(target, covered, capture(source));
      hash = source.hashKv(0);
    }
    try (KvStateMachine target = KvStateMachine.open(dir.resolve("b"), CONFIG)) {
      assertThat(target.lastApplied()).isEqualTo(covered);
      assertThat(target.hashKv(0)).isEqualTo(hash);
    }
    try (Stream<Path> remaining = Files.list(dir.resolve("b"))) {
      assertThat(remaining.map(path -> path.getFileName().toString()))
          .containsExactlyInAnyOrder("ACTIVE", "LOCK", "db-2");
    }
  }

  @Test
  void damagedSnapshotIsRejectedAndOldStateKept() throws IOException {
    RecordedLog log = new RecordedLog(33, 200);
    try (KvStateMachine source = KvStateMachine.open(dir.resolve("a"), CONFIG);
        KvStateMachine target = KvStateMachine.open(dir.resolve("b"), CONFIG)) {
      log.applyAllThrough(source, 10, 200);
      log.applyAllThrough(target, 10, 100);
      final HashKv before = target.hashKv(0);
      byte[] snapshot = capture(source);
      for (int at = 40; at < snapshot.length; at += Math.max(1, snapshot.length / 12)) {
        byte[] damaged = snapshot.clone();
        damaged[at] ^= 0x10;
        assertThatThrownBy(() -> restore(target, log.entry(200).id(), damaged))
            .isInstanceOfAny(IOException.class, StorageException.class);
        byte[] cut = java.util.Arrays.copyOf(snapshot, at);
        assertThatThrownBy(() -> restore(target, log.entry(200).id(), cut))
            .isInstanceOf(IOException.class);
      }
      assertThat(target.hashKv(0)).isEqualTo(before);
      log.applyAllThrough(target, 10, 200);
      restore(target, log.entry(200).id(), snapshot);
      assertThat(target.hashKv(0)).isEqualTo(source.hashKv(0));
    }
  }

  @Test
  void snapshotWhoseUsersExceedTheHeapIsRefused() throws IOException {
    ApplyHooks small =
        new ApplyHooks(
            () -> ResultMemory.UNLIMITED,
            () -> 0,
            nanos -> {},
            (commands, through, nanos) -> {},
            new MemoryPlan(16 << 20, 0)::requireRoomFor);
    try (KvStateMachine source = KvStateMachine.open(dir.resolve("a"), CONFIG);
        KvStateMachine target =
            KvStateMachine.on(CONFIG.openStore(dir.resolve("b")), CONFIG, small)) {
      for (int i = 1; i <= 25; i++) {
        source.apply(
            new EntryId(1, i),
            CommandCodec.encode(AuthCommandBuilders.userAdd("u".repeat(100_000) + i)));
      }

      assertThatThrownBy(() -> restore(target, source.lastApplied(), capture(source)))
          .isInstanceOf(InvalidConfigException.class)
          .hasMessageContaining("BALSA_HEAP=");
      assertThat(target.auth().users()).isEmpty();
    }
  }

  @Test
  void damagedFilesAreNotSent() throws IOException {
    RecordedLog log = new RecordedLog(35, 300);
    try (KvStateMachine source = KvStateMachine.open(dir.resolve("a"), CONFIG)) {
      log.applyAllThrough(source, 10, 300);
      source.flush();
      flipBitInEachTable(dir.resolve("a"));
      assertThatThrownBy(() -> capture(source)).isInstanceOf(DataCorruptionException.class);
    }
  }

  private static void flipBitInEachTable(Path state) throws IOException {
    List<Path> tables;
    try (Stream<Path> files = Files.walk(state)) {
      tables = files.filter(file -> file.toString().endsWith(".sst")).toList();
    }
    assertThat(tables).isNotEmpty();
    for (Path table : tables) {
      byte[] bytes = Files.readAllBytes(table);
      bytes[100] ^= 4;
      Files.write(table, bytes);
    }
  }

  @Test
  void snapshotWithNewerStateThanItsMetadataIsRejected() throws IOException {
    RecordedLog log = new RecordedLog(34, 50);
    try (KvStateMachine source = KvStateMachine.open(dir.resolve("a"), CONFIG);
        KvStateMachine target = KvStateMachine.open(dir.resolve("b"), CONFIG)) {
      log.applyAllThrough(source, 10, 50);
      byte[] snapshot = capture(source);
      assertThatThrownBy(() -> restore(target, log.entry(49).id(), snapshot))
          .isInstanceOf(StorageException.class);
      assertThat(target.lastApplied()).isEqualTo(EntryId.ZERO);
    }
  }

  @Test
  void leftoversOfCrashedRestoreAreDeletedAtStart() throws IOException {
    Path b = dir.resolve("b");
    RecordedLog log = new RecordedLog(35, 50);
    try (KvStateMachine target = KvStateMachine.open(b, CONFIG)) {
      log.applyAllThrough(target, 10, 50);
    }
    Files.createDirectories(b.resolve("db-2"));
    Files.writeString(b.resolve("db-2/CURRENT"), "half a file");
    Files.createDirectories(b.resolve("capture-1"));
    Files.writeString(b.resolve("ACTIVE.tmp"), "db-");
    try (KvStateMachine target = KvStateMachine.open(b, CONFIG)) {
      assertThat(target.lastApplied().index()).isEqualTo(50);
      assertThat(b.resolve("db-2")).doesNotExist();
      assertThat(b.resolve("capture-1")).doesNotExist();
    }
  }

  @Test
  void databasesWithoutActiveFileAreNotDeleted() throws IOException {
    Path b = dir.resolve("b");
    KvStateMachine.open(b, CONFIG).close();
    Files.delete(b.resolve("ACTIVE"));
    assertThatThrownBy(() -> KvStateMachine.open(b, CONFIG))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("the file ACTIVE is missing");
    assertThat(b.resolve("db-1")).exists();
    Files.writeString(b.resolve("ACTIVE"), "../elsewhere\n");
    assertThatThrownBy(() -> KvStateMachine.open(b, CONFIG)).isInstanceOf(StorageException.class);
  }

  @Test
  void directoryCannotBeOpenedTwice() {
    try (KvStateMachine first = KvStateMachine.open(dir, CONFIG)) {
      assertThatThrownBy(() -> KvStateMachine.open(dir, CONFIG))
          .isInstanceOf(StorageException.class)
          .hasMessageContaining("is locked");
      assertThat(first.space().fileBytes()).isPositive();
    }
  }

  static byte[] capture(KvStateMachine machine) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (Snapshot snapshot = machine.capture()) {
      snapshot.writeTo(new DataOutputStream(bytes));
    }
    return bytes.toByteArray();
  }

  static void restore(KvStateMachine machine, EntryId last, byte[] snapshot) throws IOException {
    MembershipEntry membership = new MembershipEntry(EntryId.ZERO, Membership.NONE);
    machine.restore(
        new SnapshotMeta(last, membership),
        new DataInputStream(new ByteArrayInputStream(snapshot)));
  }
}
