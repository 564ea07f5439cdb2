package io.balsa.kv.state.rows;

import io.balsa.kv.model.Stamp;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a store snapshot with the writes of the current batch on top, so that each command sees the changes of
 * the commands before it. At a size limit, the writes move to the store (a step), so a batch of any size needs bounded
 * memory. Confined to one thread.
 */
public final class BatchOverlay implements OrderedReader, AutoCloseable {

  /** Receives the writes that don't fit into memory. */
  public interface Steps {
    /**
     * Writes a step, and returns a new snapshot of the store.
     *
     * @param revision the newest revision to which a write of the step belongs
     */
    StoreSnapshot write(StoreWrites step, long revision);

    /** Called for each row that is read, because a command can take long without writing. */
    default void onProgress() {}
  }

  private final VersionCache versionCache;
  private final long stepBytes;
  private final Steps steps;
  private final EffectChecksum effects = new EffectChecksum();
  private boolean hasWritten;
  private long eventRevision;

  /** The rows without {@link #writes}. */
  private OrderedReader base;

  /** The store after the latest step; null before the first one. */
  private @Nullable StoreSnapshot afterStep;

  private StoreWrites writes = new StoreWrites();

  /**
   * @param versionCache the newest versions in {@code base}; the caller must update the cache with each write
   * @param stepBytes the heap for writes, which one row may exceed
   */
  public BatchOverlay(OrderedReader base, VersionCache versionCache, long stepBytes, Steps steps) {
    this.base = base;
    this.versionCache = versionCache;
    this.stepBytes = stepBytes;
    this.steps = steps;
  }

  /** Returns the cache of the keys' newest versions. Invariant: a cached version always equals the version in the rows. */
  public VersionCache versionCache() {
    return versionCache;
  }

  public void put(byte[] key, byte[] value) {
    beforeWrite();
    writes.put(key, value);
  }

  /** Adds an event to the history. Returns an equal event that retains only its row, and not the command's array. */
  public EventRow putEvent(HistoryPosition position, EventRow event, Stamp stamp) {
    effects
        .add(
            event.isDelete() ? Effect.DELETE : Effect.PUT,
            position.revision(),
            position.sub(),
            event.create(),
            event.version(),
            event.lease(),
            stamp.timeMillis())
        .and(event.key())
        .and(event.value());
    byte[] row = event.encode(stamp);
    put(Tables.log(position.revision(), position.sub()), row);
    eventRevision = position.revision();
    return EventRow.decode(row);
  }

  public void delete(byte[] key) {
    beforeWrite();
    writes.delete(key);
  }

  private void beforeWrite() {
    if (writes.bytes() >= stepBytes) {
      StoreSnapshot newer = steps.write(writes, eventRevision);
      close();
      afterStep = newer;
      base = newer;
      writes = new StoreWrites();
    }
    hasWritten = true;
  }

  /** Resets {@link #effects} and {@link #hasWritten}. */
  public void startCommand() {
    effects.reset();
    hasWritten = false;
  }

  /** The checksum to which the command adds the meaning of its writes. */
  public EffectChecksum effects() {
    return effects;
  }

  public boolean hasWritten() {
    return hasWritten;
  }

  /** Whether a part of the batch has moved to the store. */
  public boolean hasSpilled() {
    return afterStep != null;
  }

  /** Whether the batch should end, so that the next command's changes probably fit into a single write to the store. */
  public boolean isFull() {
    return hasSpilled() || writes.bytes() > stepBytes / 2;
  }

  /** Reports that the command is making progress, during work that reads no row of this overlay. */
  public void onProgress() {
    steps.onProgress();
  }

  /** The writes that are still in memory, and haven't moved to the store yet. */
  public StoreWrites writes() {
    return writes;
  }

  /** Returns how many more rows a range contains than it would without the {@link #writes}. */
  public long rowsAdded(byte[] fromKey, byte[] toKey) {
    long added = 0;
    for (Map.Entry<byte[], byte[]> write :
        writes.between(fromKey, toKey, Direction.UP).entrySet()) {
      boolean exists = !StoreWrites.isDeletion(write.getValue());
      boolean existed = base.getValuePrefix(write.getKey(), 0) != null;
      added += (exists ? 1 : 0) - (existed ? 1 : 0);
    }
    return added;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    onProgress();
    byte[] write = writes.lookup(key);
    if (write == null) {
      return base.get(key);
    }
    return StoreWrites.isDeletion(write) ? null : write;
  }

  @Override
  public byte @Nullable [] getValuePrefix(byte[] key, int bytesMax) {
    return writes.lookup(key) == null ? base.getValuePrefix(key, bytesMax) : get(key);
  }

  /** Iterates over the stored rows, merged with the batch's writes. The overlay must not be written to while the cursor is open. */
  @Override
  public StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction) {
    StoreCursor rows = base.cursor(fromKey, toKey, direction);
    var written = writes.between(fromKey, toKey, direction);
    return new MergingCursor(rows, written.entrySet().iterator(), direction);
  }

  /** Releases the snapshot of the latest step. */
  @Override
  public void close() {
    if (afterStep != null) {
      afterStep.close();
    }
  }

  /** Merges the base rows with the batch's writes in key order. If both contain a key, the write takes precedence. */
  private final class MergingCursor implements StoreCursor {
    private final StoreCursor rows;
    private final Iterator<Map.Entry<byte[], byte[]>> writes;
    private final Direction direction;
    private byte @Nullable [] rowKey;
    private Map.@Nullable Entry<byte[], byte[]> write;
    private byte @Nullable [] key;
    private boolean onWrite;

    MergingCursor(
        StoreCursor rows, Iterator<Map.Entry<byte[], byte[]>> writes, Direction direction) {
      this.rows = rows;
      this.writes = writes;
      this.direction = direction;
      nextRow();
      nextWrite();
    }

    private void nextRow() {
      onProgress();
      rowKey = rows.next() ? rows.key() : null;
    }

    private void nextWrite() {
      write = writes.hasNext() ? writes.next() : null;
    }

    @Override
    public boolean next() {
      advance();
      while (write != null) {
        int order = rowKey == null ? -1 : compare(write.getKey(), rowKey);
        if (order > 0) {
          break;
        }
        if (order == 0) {
          nextRow();
        }
        if (!StoreWrites.isDeletion(write.getValue())) {
          onWrite = true;
          key = write.getKey();
          return true;
        }
        nextWrite();
      }
      onWrite = false;
      key = rowKey;
      return key != null;
    }

    private void advance() {
      if (key == null) {
        return;
      }
      if (onWrite) {
        nextWrite();
      } else {
        nextRow();
      }
    }

    private int compare(byte[] one, byte[] other) {
      int order = Arrays.compareUnsigned(one, other);
      return direction == Direction.UP ? order : -order;
    }

    @Override
    public byte[] key() {
      if (key == null) {
        throw new NoSuchElementException("the cursor is not on a row");
      }
      return key;
    }

    @Override
    public byte[] value() {
      if (onWrite && write != null) {
        return write.getValue();
      }
      return rows.value();
    }

    @Override
    public byte[] valuePrefix(int bytesMax) {
      if (onWrite && write != null) {
        byte[] value = write.getValue();
        return Arrays.copyOf(value, Math.min(value.length, bytesMax));
      }
      return rows.valuePrefix(bytesMax);
    }

    @Override
    public void close() {
      rows.close();
    }
  }
}
