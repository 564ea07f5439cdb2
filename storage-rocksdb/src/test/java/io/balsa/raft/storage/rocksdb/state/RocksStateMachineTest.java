package io.balsa.raft.storage.rocksdb.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.storage.rocksdb.database.ActiveDatabase;
import io.balsa.raft.storage.rocksdb.database.Tombstones;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
@Execution(ExecutionMode.CONCURRENT)
final class RocksStateMachineTest {
  private static final Bytes A = Bytes.utf8("a");
  private static final Bytes B = Bytes.utf8("b");

  @TempDir Path dir;

  /** A state machine that runs the test's lambdas, called scripts. Each command is the position of a script in the list. */
  private static final class Scripted extends RocksStateMachine<String>
      implements StateMachine.Results<String> {
    final List<Consumer<Batch>> scripts = new ArrayList<>();
    final List<String> results = new ArrayList<>();

    Scripted(Path directory) {
      super(directory);
    }

    Scripted(Path directory, RocksMemory memory) {
      super(directory, memory);
    }

    Scripted then(Consumer<Batch> script) {
      scripts.add(script);
      return this;
    }

    /** Applies all scripts that have no result yet in one batch, as the node does. */
    void run() {
      List<Entry> commands = new ArrayList<>();
      for (int i = results.size(); i < scripts.size(); i++) {
        commands.add(Entry.command(new EntryId(1, i + 1), Bytes.ofLong(i)));
      }
      applyAll(commands, new EntryId(1, scripts.size()), this);
    }

    @Override
    protected String apply(Batch db, Bytes command) {
      scripts.get((int) command.getLong(0)).accept(db);
      return "ok";
    }

    @Override
    public void add(String result) {
      results.add(result);
    }

    @Override
    public void refuse(String reason) {
      results.add(reason);
    }

    Map<Bytes, Bytes> rows() {
      return read(db -> all(db, Bytes.EMPTY));
    }
  }

  private static Map<Bytes, Bytes> all(View db, Bytes prefix) {
    Map<Bytes, Bytes> rows = new TreeMap<>();
    db.forEach(prefix, (key, value) -> assertThat(rows.put(key, value)).isNull());
    return rows;
  }

  @Test
  void flushFailsWithoutATableButNotWithoutLogFiles() throws IOException {
    try (Scripted machine = new Scripted(dir)) {
      machine.then(db -> db.put(A, B)).run();
      deleteFiles("{*.log,LOG,LOCK}");
      machine.capture().close();
      deleteFiles("*.sst");

      assertThatThrownBy(machine::flush)
          .isInstanceOf(DataCorruptionException.class)
          .hasMessageContaining(".sst was deleted");
    }
  }

  /** After a crash, a restore is repeated with the files that RocksDB has already opened once. */
  @Test
  void databaseNeverWritesToTheFilesOfAReceivedSnapshot() throws IOException {
    SnapshotMeta meta = new SnapshotMeta(new EntryId(1, 5), SnapshotMeta.NONE.membership());
    try (Scripted leader = new Scripted(dir.resolve("leader"));
        Scripted follower = new Scripted(dir.resolve("follower"));
        SnapshotStore store = FileSnapshotStore.at(dir.resolve("snapshots"))) {
      leader.then(db -> db.put(A, B)).run();
      Bytes sent = Bytes.wrap(leader.capture().open().orElseThrow().readAllBytes());
      try (var writer =
          store.receiveFiles(GroupId.DEFAULT, meta, sent, sent.size()).orElseThrow()) {
        writer.write(sent);
        writer.commit();
      }

      for (int attempt = 0; attempt < 2; attempt++) {
        DataInputStream stored = (DataInputStream) store.open(GroupId.DEFAULT, meta);
        follower.restore(meta, stored);
        assertThat(follower.rows()).isEqualTo(Map.of(A, B));
        assertThat(Bytes.wrap(stored.readAllBytes())).as("unread and unchanged").isEqualTo(sent);
      }
    }
  }

  @Test
  void digestCoversOnlyTheEffectsOfCommands() throws IOException {
    try (Scripted one = new Scripted(dir.resolve("one"));
        Scripted other = new Scripted(dir.resolve("other"))) {
      one.then(db -> List.of(A, B).forEach(key -> db.put(key, A))).run();
      one.then(db -> {}).then(db -> db.delete(B)).run();
      other
          .then(db -> {
            db.put(B, B);
            List.of(B, A).forEach(key -> db.put(key, A));
          })
          .then(db -> {
            db.put(A, B);
            throw new StateMachine.CommandRefusedException("reverted");
          })
          .then(db -> db.delete(B))
          .run();
      assertThat(digestOf(other)).isEqualTo(digestOf(one));

      one.then(db -> db.put(A, A)).run();
      other.then(db -> db.put(A, B)).run();
      assertThat(digestOf(other)).isNotEqualTo(digestOf(one));

      try (var snapshot = one.capture();
          var in = new DataInputStream(snapshot.open().orElseThrow())) {
        other.restore(new SnapshotMeta(new EntryId(1, 9), SnapshotMeta.NONE.membership()), in);
      }
      assertThat(digestOf(other)).isEqualTo(digestOf(one));
    }
  }

  @Test
  void scanShowsEqualRowsAfterDifferentWritesAndNeedNotBeRepeated() {
    long digest;
    try (Scripted one = new Scripted(dir.resolve("one"));
        Scripted other = new Scripted(dir.resolve("other"))) {
      one.then(db -> db.put(A, A)).run();
      other.then(db -> db.put(A, A)).then(db -> db.put(A, A)).then(db -> db.delete(B)).run();
      LongSupplier slow = other.captureDigest(0).orElseThrow();
      other.then(db -> db.put(B, B)).run();
      assertThat(slow.getAsLong()).isEqualTo(contentOf(one));
      assertThat(digestOf(other)).isNotEqualTo(digestOf(one));

      one.then(db -> db.put(B, B)).run();
      digest = digestOf(one);
      assertThat(digestOf(other)).isEqualTo(digest);
    }
    try (Scripted one = new Scripted(dir.resolve("one"))) {
      assertThat(digestOf(one)).isEqualTo(digest);
    }
  }

  @Test
  void scanWithinABatchCoversExactlyTheEarlierCommands() {
    try (Scripted one = new Scripted(dir.resolve("one"));
        Scripted other = new Scripted(dir.resolve("other"))) {
      List<LongSupplier> captured = new ArrayList<>();
      one.then(db -> db.put(A, B)).run();
      other.then(db -> db.put(A, A)).then(db -> db.put(B, B)).run();
      other.then(db -> db.delete(A)).then(db -> db.put(A, B)).then(db -> db.delete(B));
      other.then(db -> captured.add(other.captureDigest(0).orElseThrow()));
      other.then(db -> db.put(A, A)).run();

      assertThat(captured.get(0).getAsLong())
          .isEqualTo(contentOf(one))
          .isNotEqualTo(contentOf(other));
      assertThat(digestOf(other)).isNotEqualTo(digestOf(one));
    }
  }

  @Test
  void nextComparisonAndCloseCancelAScan() {
    LongSupplier scan;
    try (Scripted machine = new Scripted(dir)) {
      scan = machine.captureDigest(0).orElseThrow();
      assertThat(machine.digestWrites()).isPresent();
      assertThatThrownBy(scan::getAsLong).isInstanceOf(CancellationException.class);
      scan = machine.captureDigest(0).orElseThrow();
    }
    new Scripted(dir).close();
    assertThatThrownBy(scan::getAsLong).isInstanceOf(CancellationException.class);
  }

  private static long digestOf(Scripted machine) {
    return machine.digestWrites().orElseThrow();
  }

  private static long contentOf(Scripted machine) {
    return machine.captureDigest(0).orElseThrow().getAsLong();
  }

  private void deleteFiles(String glob) throws IOException {
    try (var files = Files.newDirectoryStream(dir.resolve("db-1"), glob)) {
      for (Path file : files) {
        Files.delete(file);
      }
    }
  }

  @Test
  void commandsSeeEarlierWritesExceptRefusedOnes() {
    SplittableRandom random = new SplittableRandom(1);
    Map<Bytes, Bytes> model = new TreeMap<>();
    try (Scripted machine = new Scripted(dir)) {
      for (int i = 0; i < 500; i++) {
        machine.then(db -> changeAndCompare(db, model, random));
        if (random.nextInt(20) == 0) {
          machine.run();
        }
      }
      machine.run();
    }
    try (Scripted machine = new Scripted(dir)) {
      assertThat(machine.rows()).hasSizeGreaterThan(32).isEqualTo(model);
      assertThat(machine.lastApplied()).isEqualTo(new EntryId(1, 500));
    }
  }

  private static void changeAndCompare(Batch db, Map<Bytes, Bytes> model, SplittableRandom random) {
    Map<Bytes, Bytes> changed = new TreeMap<>(model);
    for (int i = random.nextInt(4); i > 0; i--) {
      Bytes key = bytes(random);
      if (random.nextInt(3) == 0) {
        db.delete(key);
        changed.remove(key);
      } else {
        Bytes value = bytes(random);
        db.put(key, value);
        changed.put(key, value);
      }
    }
    Bytes prefix = bytes(random);
    Map<Bytes, Bytes> expected = new TreeMap<>(changed);
    expected.keySet().removeIf(key -> !key.startsWith(prefix));
    assertThat(all(db, prefix)).isEqualTo(expected);
    Bytes from = bytes(random);
    assertThat(db.scan(prefix, from, 2).keySet())
        .containsExactlyElementsOf(
            expected.keySet().stream().filter(key -> key.compareTo(from) >= 0).limit(2).toList());
    assertThat(db.get(prefix)).isEqualTo(Optional.ofNullable(changed.get(prefix)));
    if (random.nextInt(3) == 0) {
      throw new StateMachine.CommandRefusedException("no");
    }
    model.clear();
    model.putAll(changed);
  }

  private static Bytes bytes(SplittableRandom random) {
    byte[] bytes = new byte[random.nextInt(5)];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) random.nextInt(-1, 2);
    }
    return Bytes.wrap(bytes);
  }

  @Test
  void shortCommandIsRefusedAndFailedBatchLeavesNothing() {
    try (Scripted machine = new Scripted(dir)) {
      machine.then(db -> db.put(A, db.entry().payload().slice(9))).run();
      assertThat(machine.results.get(0)).contains("too short");
      machine.then(db -> db.put(A, A)).then(db -> machine.rows());
      assertThatThrownBy(machine::run).hasMessageContaining("use the Batch");
      assertThat(machine.rows()).isEmpty();
      assertThat(machine.flush().index()).isEqualTo(1);
    }
  }

  @Test
  void useOfFreedDatabaseIsAnException() {
    Scripted machine = new Scripted(dir);
    View escaped = machine.read(db -> db);
    machine.close();
    assertThatThrownBy(() -> escaped.get(A)).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> escaped.scan(A, A, 1)).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(machine::run).isInstanceOf(NodeStoppedException.class);
  }

  @Test
  void useOnAnotherThreadIsAnException() {
    try (Scripted machine = new Scripted(dir)) {
      machine.then(db ->
          CompletableFuture.runAsync(() -> db.put(A, A), task -> new Thread(task).start()).join());
      assertThatThrownBy(machine::run).hasMessageContaining("on its thread");
    }
  }

  @Test
  void closeEndsALongReadSoThatTheDirectoryIsFree() throws InterruptedException {
    Scripted machine = new Scripted(dir);
    Thread closer = new Thread(machine::close);
    Function<View, Boolean> endless =
        db -> {
          closer.start();
          while (closer.isAlive() && db.get(A).isEmpty()) {
            Thread.onSpinWait();
          }
          return true;
        };
    assertThatThrownBy(() -> machine.read(endless)).isInstanceOf(NodeStoppedException.class);
    closer.join();
    new Scripted(dir).close();
  }

  @Test
  void restoreIsAtomicAndReadersKeepTheirState() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (Scripted leader = new Scripted(dir.resolve("leader"))) {
      leader.then(db -> db.put(A, A)).run();
      try (Snapshot snapshot = leader.capture()) {
        leader.then(db -> db.delete(A)).run();
        snapshot.writeTo(new DataOutputStream(bytes));
      }
    }
    try (Scripted follower = new Scripted(dir)) {
      follower.then(db -> db.put(B, B)).run();
      assertThatThrownBy(
              () -> restore(follower, Arrays.copyOf(bytes.toByteArray(), bytes.size() - 1)))
          .isInstanceOf(UncheckedIOException.class);
      assertThat(dir.resolve("db-2")).doesNotExist();
      Map<Bytes, Bytes> seen =
          follower.read(view -> {
            follower.then(db -> db.put(B, A)).run();
            restore(follower, bytes.toByteArray());
            return all(view, Bytes.EMPTY);
          });
      assertThat(seen).isEqualTo(Map.of(B, B));
      assertThat(follower.rows()).isEqualTo(Map.of(A, A));
      assertThat(follower.flush()).isEqualTo(new EntryId(2, 7));
      assertThat(dir.resolve("db-1")).doesNotExist();
    }
  }

  private static void restore(Scripted machine, byte[] snapshot) {
    try {
      machine.restore(
          new SnapshotMeta(new EntryId(2, 7), SnapshotMeta.NONE.membership()),
          new DataInputStream(new ByteArrayInputStream(snapshot)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void idleGroupsGiveUpTheirMemory() {
    RocksMemory memory = new RocksMemory(4 << 20);
    Bytes value = Bytes.wrap(new byte[50_000]);
    List<Scripted> groups = new ArrayList<>();
    try {
      for (int group = 0; group < 6; group++) {
        groups.add(new Scripted(dir.resolve("g" + group), memory));
        for (int i = 0; i < 20; i++) {
          groups.get(group).then(db -> db.put(A, value)).run();
          assertThat(memory.usedBytes()).isBetween(50_000L, 3L << 20);
        }
      }
    } finally {
      groups.forEach(Scripted::close);
    }
  }

  /** Simulates a full disk by creating the database's next files as links to {@code /dev/full}. */
  @Test
  void batchWaitsForDiskSpaceAndIsAppliedOnce() throws IOException {
    Path full = Path.of("/dev/full");
    assumeTrue(Files.isWritable(full), "needs Linux's /dev/full");
    try (Scripted machine = new Scripted(dir)) {
      List<Path> links = new ArrayList<>();
      for (int i = 1; i < 100; i++) {
        links.add(Files.createSymbolicLink(dir.resolve("db-1/%06d.sst".formatted(i)), full));
      }
      machine.then(db -> db.put(A, A)).run();
      assertThatThrownBy(machine::flush).isInstanceOf(StorageException.Retryable.class);
      machine.then(db -> db.put(B, B));
      assertThatThrownBy(machine::run).isInstanceOf(StorageException.Retryable.class);
      assertThat(machine.rows()).containsOnlyKeys(A);
      for (Path link : links) {
        Files.deleteIfExists(link);
      }
      while (!tryRun(machine)) { // RocksDB checks the disk every 5 s.
        LockSupport.parkNanos(10_000_000);
      }
      assertThat(machine.rows()).containsOnlyKeys(A, B);
      assertThat(machine.results).hasSize(2);
      assertThat(machine.flush().index()).isEqualTo(2);
    }
  }

  private static boolean tryRun(Scripted machine) {
    try {
      machine.run();
      return true;
    } catch (StorageException.Retryable e) {
      return false;
    }
  }

  @Test
  void rewriteWaitsForDiskSpace() {
    try (var active = new ActiveDatabase<>(dir, RocksMemory.DEFAULT::open);
        Rows writer = new Rows(active.retain())) {
      LongStream.range(0, 2_000).forEach(i -> writer.delete(Bytes.ofLong(i)));
      writer.write(new EntryId(1, 1));
      active.run(database -> {
        database.flush();
        long fileBytes = database.fileTotals(database.column(0)).fileBytes();
        database.reclaimExcess(2 * fileBytes);
        assertThat(database.fileTotals(database.column(0)).tombstones()).isEqualTo(2_000);

        database.reclaimExcess(10 * fileBytes);
        assertThat(database.fileTotals(database.column(0)).tombstones()).isZero();
      });
    }
  }

  /** With many other rows, the tombstones are too few for a rewrite of everything, so the slow scans must cause one. */
  @ParameterizedTest
  @ValueSource(ints = {0, 20_000})
  void scansStopSteppingOverDeletedRows(int otherRows) {
    try (var active = new ActiveDatabase<>(dir, RocksMemory.DEFAULT::open);
        Rows reader = new Rows(active.retain())) {
      try (Rows writer = new Rows(active.retain())) {
        LongStream.range(0, 2_000).forEach(i -> writer.delete(Bytes.ofLong(i)));
        LongStream.rangeClosed(0, otherRows).forEach(i -> writer.put(Bytes.ofLong(2_000 + i), A));
        writer.write(new EntryId(1, 1));
      }
      LongSupplier skips =
          () -> {
            long before = active.call(Tombstones::skippedByThread);
            assertThat(reader.scan(Bytes.EMPTY, Bytes.EMPTY, 1))
                .containsOnlyKeys(Bytes.ofLong(2_000));
            return active.call(Tombstones::skippedByThread) - before;
          };

      assertThat(skips.getAsLong()).isEqualTo(2_000);
      while (skips.getAsLong() > 0) {
        assertThat(Thread.interrupted()).as("timed out").isFalse();
      }
    }
  }
}
