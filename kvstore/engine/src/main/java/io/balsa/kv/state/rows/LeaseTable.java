package io.balsa.kv.state.rows;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreWrites;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the rows of leases and of the keys attached to them. The rows for the keys of a lease are adjacent,
 * so revoking a lease needs no full scan. Reading is thread-safe if the given reader is thread-safe.
 */
public final class LeaseTable {
  /** The estimated heap size of a key object without its bytes. */
  private static final int KEY_OVERHEAD_BYTES = 48;

  private static final VersionRow EXISTS = new VersionRow(HistoryPosition.NONE, 1, 1, 0, null);

  private LeaseTable() {}

  public static @Nullable LeaseRecord find(OrderedReader rows, long id) {
    byte[] row = rows.get(Tables.lease(id));
    return row == null ? null : decode(id, row);
  }

  public static boolean exists(OrderedReader rows, long id) {
    return rows.get(Tables.lease(id)) != null;
  }

  /** Like {@link #exists(OrderedReader, long)}, but caches the lease like a key, because many puts use the same lease. */
  public static boolean exists(OrderedReader rows, VersionCache cache, long id) {
    byte[] row = Tables.lease(id);
    if (cache.get(row) != null) {
      return true;
    }
    boolean exists = rows.get(row) != null;
    if (exists) {
      cache.put(row, EXISTS);
    }
    return exists;
  }

  /** @param leaseBytes the memory to reserve for each lease */
  public static List<LeaseRecord> all(OrderedReader rows, ResultMemory memory, long leaseBytes) {
    List<LeaseRecord> leases = new ArrayList<>();
    Span span = Tables.allLeases();
    try (StoreCursor cursor = rows.cursor(span.fromKey(), span.toKey(), Direction.UP)) {
      while (cursor.next()) {
        memory.onRow();
        memory.reserve(leaseBytes);
        leases.add(decode(cursor));
      }
    }
    return leases;
  }

  public static long count(OrderedReader rows) {
    Span span = Tables.allLeases();
    return rows.count(span.fromKey(), span.toKey());
  }

  /** Iterates over all leases in bounded memory. */
  public static Iterable<LeaseRecord> all(OrderedReader rows) {
    return PagedRows.of(rows, Tables.allLeases(), (key, value) -> decode(Tables.id(key), value));
  }

  /** Iterates over the keys attached to a lease, in key order and in bounded memory. */
  public static Iterable<ByteString> keys(OrderedReader rows, long id) {
    return PagedRows.of(rows, Tables.attached(id), (key, value) -> Tables.attachedKey(key));
  }

  public static List<ByteString> keys(OrderedReader rows, long id, ResultMemory memory) {
    List<ByteString> keys = new ArrayList<>();
    for (ByteString key : keys(rows, id)) {
      memory.onRow();
      memory.reserve(KEY_OVERHEAD_BYTES + key.size());
      keys.add(key);
    }
    return keys;
  }

  public static boolean hasKeys(OrderedReader rows, long id) {
    return !seekableKeys(rows, id).isEmpty();
  }

  public static SeekableKeys seekableKeys(OrderedReader rows, long id) {
    return from -> {
      try (StoreCursor cursor =
          rows.cursor(Tables.attached(id, from), Tables.attached(id).toKey(), Direction.UP)) {
        return cursor.next() ? Tables.attachedKey(cursor.key()) : null;
      }
    };
  }

  public static void store(BatchOverlay rows, LeaseRecord lease) {
    rows.put(Tables.lease(lease.id()), encode(lease));
  }

  /** Removes all deadlines in a store that isn't in use, so that the next leader gives each lease its full TTL. */
  public static void clearDeadlines(OrderedReader rows, OrderedStore store, long stepBytes) {
    StoreWrites step = new StoreWrites();
    for (LeaseRecord lease : all(rows)) {
      if (lease.isCheckpointed()) {
        step.put(
            Tables.lease(lease.id()),
            encode(new LeaseRecord(lease.id(), lease.grantedTtlSeconds(), 0, lease.grantIndex())));
      }
      if (step.bytes() >= stepBytes) {
        store.write(step);
        step = new StoreWrites();
      }
    }
    store.write(step);
  }

  private static byte[] encode(LeaseRecord lease) {
    return ByteBuffer.allocate(3 * Long.BYTES)
        .putLong(lease.grantedTtlSeconds())
        .putLong(lease.deadlineMillis())
        .putLong(lease.grantIndex())
        .array();
  }

  /** Returns the lease clock: the time that leaders have recorded as leading, in milliseconds. */
  public static long clockMillis(OrderedReader rows) {
    byte[] row = rows.get(Tables.LEASE_CLOCK);
    return row == null ? 0 : ByteBuffer.wrap(row).getLong();
  }

  public static void advanceClock(BatchOverlay rows, long toMillis) {
    if (toMillis > clockMillis(rows)) {
      rows.effects().add(Effect.LEASE_CLOCK, toMillis);
      rows.put(Tables.LEASE_CLOCK, ByteBuffer.allocate(Long.BYTES).putLong(toMillis).array());
    }
  }

  public static void remove(BatchOverlay rows, long id) {
    rows.effects().add(Effect.LEASE_REMOVAL, id);
    rows.delete(Tables.lease(id));
    rows.versionCache().forget(Tables.lease(id));
  }

  /** Moves a key from one lease to another. The id 0 stands for no lease. */
  public static void move(BatchOverlay rows, ByteString key, long fromLease, long toLease) {
    if (fromLease == toLease) {
      return;
    }
    if (fromLease != 0) {
      rows.delete(Tables.attached(fromLease, key));
    }
    if (toLease != 0) {
      rows.put(Tables.attached(toLease, key), Tables.EMPTY_VALUE);
    }
  }

  /** Decodes the cursor's current row, which must be one of {@link Tables#allLeases}. */
  public static LeaseRecord decode(StoreCursor cursor) {
    return decode(Tables.id(cursor.key()), cursor.value());
  }

  private static LeaseRecord decode(long id, byte[] row) {
    ByteBuffer in = ByteBuffer.wrap(row);
    return new LeaseRecord(id, in.getLong(), in.getLong(), in.getLong());
  }
}
