package io.balsa.raft.testkit.simulator;

import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.disk.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates the state machines of one run. Closes them and their snapshots, and deletes their directories. */
final class Machines<S extends StateMachine<?>> implements AutoCloseable {
  private final SimWorkload<S> workload;

  /** The open resources with their owners, the latest first. */
  private final Deque<Resource> resources = new ArrayDeque<>();

  private final List<byte[]> snapshots = new ArrayList<>();
  private @Nullable Path root;
  private int directories;
  private @Nullable Boolean comparesBytes;

  private record Resource(Object owner, AutoCloseable closeable) {}

  Machines(SimWorkload<S> workload) {
    this.workload = workload;
  }

  SimWorkload<S> workload() {
    return workload;
  }

  boolean hasDirectories() {
    return workload instanceof SimDurableWorkload;
  }

  /** Returns whether equal states have equal snapshots. */
  boolean comparesBytes() {
    if (comparesBytes == null) {
      comparesBytes = digest(create()) instanceof States.Checksum;
    }
    return comparesBytes;
  }

  Object digest(S state) {
    return workload.digest(state);
  }

  /** Returns an empty state machine. */
  S create() {
    if (hasDirectories()) {
      S state = open(newDirectory());
      var _ = ((DurableStateMachine<?>) state).lastApplied(); // must be the first call
      return state;
    }
    S state = own(workload.create());
    if (state instanceof DurableStateMachine) {
      throw new IllegalArgumentException(
          "a DurableStateMachine needs a SimDurableWorkload, which opens it in a directory");
    }
    return state;
  }

  @SuppressWarnings("unchecked") // both interfaces of the workload have the same type argument
  S open(Path directory) {
    try {
      return own((S) ((SimDurableWorkload<?>) workload).open(Files.createDirectories(directory)));
    } catch (Exception e) {
      throw new ApplicationFailure("a replica can't open its state", e);
    }
  }

  private S own(S state) {
    Object inner = state instanceof SessionStateMachine<?> sessions ? sessions.inner() : state;
    if (inner instanceof AutoCloseable closeable) {
      resources.push(new Resource(state, closeable));
    }
    return state;
  }

  /** Captures a snapshot, which is closed before its state machine, even if the process crashes. */
  Snapshot capture(S state) {
    Snapshot snapshot = state.capture();
    resources.push(new Resource(state, snapshot));
    return snapshot;
  }

  /** Returns the path of a directory that doesn't exist yet. */
  Path newDirectory() {
    try {
      root = root == null ? Files.createTempDirectory("balsa-simulator") : root;
      return root.resolve(String.valueOf(directories++));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the bytes that the nodes store and send for a snapshot. If equal states can have different snapshots, returns only an
   * index into a list of snapshots, so that varying sizes can't make a seed unrepeatable.
   */
  byte[] pack(byte[] snapshot) {
    if (comparesBytes()) {
      return snapshot;
    }
    snapshots.add(snapshot);
    return ByteBuffer.allocate(Integer.BYTES).putInt(snapshots.size() - 1).array();
  }

  byte[] unpack(byte[] packed) {
    return comparesBytes() ? packed : snapshots.get(ByteBuffer.wrap(packed).getInt());
  }

  /** Closes a snapshot, or a state machine with its snapshots. Idempotent. */
  void release(Object released) {
    for (Iterator<Resource> all = resources.iterator(); all.hasNext(); ) {
      Resource resource = all.next();
      if (resource.owner() == released || resource.closeable() == released) {
        all.remove();
        try {
          resource.closeable().close();
        } catch (Exception e) {
          throw new ApplicationFailure("a replica can't close its state", e);
        }
      }
    }
  }

  @Override
  public void close() {
    try {
      while (!resources.isEmpty()) {
        release(resources.element().closeable());
      }
    } finally {
      if (root != null) {
        Directories.delete(root);
      }
    }
  }
}
