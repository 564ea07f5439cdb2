package io.balsa.raft.memory;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.SnapshotStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An in-memory snapshot store with a simulated disk, like {@link MemoryLogStore}. Committed snapshots outlive the
 * store, but not the process.
 *
 * <p>The store is thread-safe. Each writer may be used by only one thread at a time.
 */
public final class MemorySnapshotStore implements SnapshotStore {

  /** The data that survives a simulated crash. All access is synchronized on this object. */
  private static final class Disk {
    private final Map<GroupId, Stored> committed = new TreeMap<>();
    private final Map<GroupId, MemoryWriter> unfinished = new TreeMap<>();

    /** The only store that may use this disk. */
    private MemorySnapshotStore owner;

    private Disk(MemorySnapshotStore owner) {
      this.owner = owner;
    }
  }

  private record Stored(SnapshotMeta meta, byte[] content) {}

  private final Disk disk;
  private boolean closed;

  public MemorySnapshotStore() {
    this.disk = new Disk(this);
  }

  private MemorySnapshotStore(Disk disk) {
    this.disk = disk;
  }

  /** Returns a new store on the same disk, as after a restart, and disables this store. */
  public MemorySnapshotStore reopen() {
    synchronized (disk) {
      if (disk.owner != this) {
        throw new StorageException("the disk was already moved to another store");
      }
      closed = true;
      disk.unfinished.clear();
      disk.owner = new MemorySnapshotStore(disk);
      return disk.owner;
    }
  }

  @Override
  public Optional<SnapshotMeta> latest(GroupId group) {
    synchronized (disk) {
      checkUsable();
      return Optional.ofNullable(disk.committed.get(group)).map(Stored::meta);
    }
  }

  @Override
  public Writer create(GroupId group, SnapshotMeta meta) {
    synchronized (disk) {
      checkUsable();
      MemoryWriter writer = new MemoryWriter(group, meta);
      disk.unfinished.put(group, writer);
      return writer;
    }
  }

  @Override
  public InputStream open(GroupId group, SnapshotMeta meta) {
    synchronized (disk) {
      checkUsable();
      Stored stored = disk.committed.get(group);
      if (stored == null || !stored.meta().equals(meta)) {
        throw new StorageException(group + " has no snapshot that ends at " + meta.last());
      }
      return new ByteArrayInputStream(stored.content());
    }
  }

  @Override
  public void delete(GroupId group) {
    synchronized (disk) {
      checkUsable();

      disk.committed.remove(group);
    }
  }

  @Override
  public void close() {
    synchronized (disk) {
      closed = true;
    }
  }

  private void checkUsable() {
    if (closed) {
      throw new StorageException("the store was closed, or another store has taken over its data");
    }
  }

  private final class MemoryWriter implements Writer {
    private final GroupId group;
    private final SnapshotMeta meta;
    private final ByteArrayOutputStream content = new ByteArrayOutputStream();

    private MemoryWriter(GroupId group, SnapshotMeta meta) {
      this.group = group;
      this.meta = meta;
    }

    @Override
    public void write(Bytes chunk) {
      synchronized (disk) {
        checkUnfinished();
        try {
          chunk.writeTo(content);
        } catch (IOException e) {
          throw new UncheckedIOException("writing to memory can't fail", e);
        }
      }
    }

    @Override
    public long size() {
      return content.size();
    }

    @Override
    public void commit() {
      synchronized (disk) {
        checkUnfinished();
        disk.committed.put(group, new Stored(meta, content.toByteArray()));
        disk.unfinished.remove(group, this);
      }
    }

    @Override
    public void close() {
      synchronized (disk) {
        disk.unfinished.remove(group, this);
      }
    }

    private void checkUnfinished() {
      checkUsable();
      Invariant.check(
          disk.unfinished.get(group) == this,
          "%s: the snapshot that ends at %s was already committed or discarded",
          group,
          meta.last());
    }
  }
}
