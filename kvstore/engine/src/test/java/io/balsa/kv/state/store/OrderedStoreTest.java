package io.balsa.kv.state.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks all ordered stores against a sorted map. */
class OrderedStoreTest {
  enum Kind {
    HEAP,
    ROCKS;

    StoreFactory stores() {
      return this == ROCKS
          ? RocksStore.FACTORY
          : new HeapStore.Factory(Disk.ofSystem(), HeapStore.Faults.NONE);
    }
  }

  @TempDir Path dir;
  private final Random random = new Random(61);

  private OrderedStore open(Kind kind) {
    return open(kind, "store");
  }

  private OrderedStore open(Kind kind, String name) {
    return kind.stores()
        .open(dir.resolve(name), new RocksSettings(1 << 16, 1 << 20, (byte) (5 * 23), -1));
  }

  @ParameterizedTest
  @EnumSource
  void restoreDurablyReplacesRowsUnlessItsSnapshotIsTruncated(Kind kind) throws IOException {
    TreeMap<Bytes, Bytes> sent = new TreeMap<>();
    TreeMap<Bytes, Bytes> old = new TreeMap<>();
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    try (OrderedStore source = open(kind, "source")) {
      source.write(someWrites(sent));
      try (Snapshot captured = source.capture()) {
        source.write(someWrites(new TreeMap<>()));
        captured.writeTo(new DataOutputStream(stream));
      }
    }
    IntFunction<DataInputStream> without =
        missing ->
            new DataInputStream(
                new ByteArrayInputStream(stream.toByteArray(), 0, stream.size() - missing));
    try (OrderedStore store = open(kind)) {
      store.write(someWrites(old));
      assertThatThrownBy(() -> store.restore(without.apply(1), rows -> new StoreWrites()))
          .isInstanceOf(IOException.class);
      try (StoreSnapshot retained = store.snapshot()) {
        store.restore(without.apply(0), rows -> someWrites(sent));
        assertAllRows(retained, old);
      }
    }
    assertStored(kind, "store", sent);
  }

  @ParameterizedTest
  @EnumSource
  void closedStoreContainsUnflushedWrites(Kind kind) throws IOException {
    TreeMap<Bytes, Bytes> rows = new TreeMap<>();
    assertThat(kind.stores().exists(dir.resolve("store"))).isFalse();
    try (OrderedStore store = open(kind)) {
      store.write(someWrites(rows));
    }
    assertStored(kind, "store", rows);
  }

  @ParameterizedTest
  @EnumSource
  void deletedRowsOccupySpaceUntilItIsReclaimed(Kind kind) {
    byte[] key = {1};
    byte[] value = new byte[20_000];
    random.nextBytes(value);
    try (OrderedStore store = open(kind)) {
      StoreWrites writes = new StoreWrites();
      writes.put(key, value);
      store.write(writes);
      writes.delete(key);
      store.write(writes);
      assertThat(store.sizeBytes()).isGreaterThan(value.length);
      store.reclaim(List.of(RowRange.ALL));
      assertThat(store.sizeBytes()).isPositive().isLessThan(value.length);
    }
  }

  private void assertStored(Kind kind, String name, NavigableMap<Bytes, Bytes> rows) {
    assertThat(kind.stores().exists(dir.resolve(name))).isTrue();
    try (OrderedStore store = open(kind, name);
        StoreSnapshot snapshot = store.snapshot()) {
      assertAllRows(snapshot, rows);
    }
  }

  private static void assertAllRows(StoreSnapshot snapshot, NavigableMap<Bytes, Bytes> rows) {
    assertThat(walk(snapshot.cursor(new byte[0], new byte[] {-1}, Direction.UP)))
        .isNotEmpty()
        .isEqualTo(List.copyOf(rows.entrySet()));
  }

  @ParameterizedTest
  @EnumSource
  void cursorsReturnRowsOfTheirSnapshotInBothDirections(Kind kind) {
    TreeMap<Bytes, Bytes> rows = new TreeMap<>();
    try (OrderedStore store = open(kind)) {
      for (int i = 0; i < 300; i++) {
        TreeMap<Bytes, Bytes> before = new TreeMap<>(rows);
        try (StoreSnapshot snapshot = store.snapshot()) {
          store.write(someWrites(rows));
          assertSame(snapshot, before);
        }
        try (StoreSnapshot snapshot = store.snapshot()) {
          assertSame(snapshot, rows);
        }
      }
    }
  }

  /** The second table has its own column family. */
  @ParameterizedTest
  @ValueSource(bytes = {1, 5 * 23})
  void memoryReaderDoesNotReadTheDisk(byte table) {
    byte[] key = {table};
    try (OrderedStore store = open(Kind.ROCKS)) {
      StoreWrites writes = new StoreWrites();
      writes.put(key, new byte[] {2});
      store.write(writes);
      try (StoreSnapshot snapshot = store.snapshot()) {
        assertThat(snapshot.inMemory().get(key)).as("in the memtable").containsExactly(2);
      }
      store.flush();
    }
    try (OrderedStore store = open(Kind.ROCKS);
        StoreSnapshot snapshot = store.snapshot()) {
      OrderedReader memory = snapshot.inMemory();
      assertThatThrownBy(() -> memory.get(key)).isInstanceOf(DiskReadException.class);
      assertThatThrownBy(() -> memory.getValuePrefix(key, 1)).isInstanceOf(DiskReadException.class);
      byte[] end = {table, 0};
      assertThatThrownBy(() -> memory.count(key, end)).isInstanceOf(DiskReadException.class);
      assertThat(snapshot.get(key)).containsExactly(2);
      assertThat(memory.count(key, end)).isOne();
      assertThat(memory.get(key)).as("in the block cache").containsExactly(2);
      assertThat(memory.getValuePrefix(key, 1)).containsExactly(2);
      assertThat(memory.get(new byte[] {table, 0})).isNull();
    }
  }

  private StoreWrites someWrites(NavigableMap<Bytes, Bytes> rows) {
    StoreWrites writes = new StoreWrites();
    for (int i = random.nextInt(12); i >= 0; i--) {
      byte[] key = key();
      if (random.nextInt(3) == 0) {
        writes.delete(key);
        rows.remove(Bytes.wrap(key));
      } else {
        byte[] value = new byte[random.nextInt(300)];
        random.nextBytes(value);
        writes.put(key, value);
        rows.put(Bytes.wrap(key), Bytes.wrap(value));
      }
    }
    return writes;
  }

  private byte[] key() {
    byte[] key = new byte[1 + random.nextInt(2)];
    for (int i = 0; i < key.length; i++) {
      key[i] = (byte) (random.nextInt(12) * 23);
    }
    return key;
  }

  private void assertSame(StoreSnapshot snapshot, NavigableMap<Bytes, Bytes> rows) {
    byte[] from = key();
    byte[] to = key();
    Bytes low = Bytes.wrap(from);
    Bytes high = Bytes.wrap(to);
    NavigableMap<Bytes, Bytes> part =
        low.compareTo(high) < 0 ? rows.subMap(low, true, high, false) : new TreeMap<>();
    assertThat(walk(snapshot.cursor(from, to, Direction.UP)))
        .isEqualTo(List.copyOf(part.entrySet()));
    assertThat(walk(snapshot.cursor(from, to, Direction.DOWN)))
        .isEqualTo(List.copyOf(part.descendingMap().entrySet()));
    byte[] found = snapshot.get(from);
    assertThat(found == null ? null : Bytes.wrap(found)).isEqualTo(rows.get(low));
  }

  private static List<Map.Entry<Bytes, Bytes>> walk(StoreCursor rows) {
    List<Map.Entry<Bytes, Bytes>> seen = new ArrayList<>();
    try (StoreCursor cursor = rows) {
      while (cursor.next()) {
        Bytes value = Bytes.wrap(cursor.value());
        assertThat(Bytes.wrap(cursor.valuePrefix(20)))
            .isEqualTo(value.slice(0, Math.min(20, value.size())));
        seen.add(Map.entry(Bytes.wrap(cursor.key()), value));
      }
    }
    return seen;
  }

  @ParameterizedTest
  @EnumSource
  void snapshotIsReadableUntilLastRelease(Kind kind) {
    byte[] key = {1};
    byte[] end = {2};
    OrderedStore store = open(kind);
    StoreWrites writes = new StoreWrites();
    writes.put(key, new byte[] {7});
    store.write(writes);
    StoreSnapshot snapshot = store.snapshot();
    assertThat(snapshot.tryRetain()).isTrue();
    snapshot.close();
    StoreCursor cursor = snapshot.cursor(key, end, Direction.UP);
    snapshot.close();
    assertThat(cursor.next()).as("an open cursor retains its snapshot").isTrue();
    assertThat(cursor.value()).containsExactly(7);
    cursor.close();
    assertThat(snapshot.tryRetain()).isFalse();
    assertThatThrownBy(() -> snapshot.get(key)).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> snapshot.cursor(key, end, Direction.UP))
        .isInstanceOf(IllegalStateException.class);
    store.close();
    assertThatThrownBy(store::snapshot).isInstanceOf(NodeStoppedException.class);
    assertThatThrownBy(() -> store.write(writes)).isInstanceOf(NodeStoppedException.class);
    assertThatThrownBy(store::flush).isInstanceOf(NodeStoppedException.class);
  }
}
