package io.balsa.raft.testkit.machine;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.disk.Directories;
import io.balsa.raft.testkit.world.SimDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Gives the state machines of one host directories in the real file system, because a database such as RocksDB can't use a
 * simulated disk. After a crash, a state machine finds a copy of its files from that moment, and none of its memory.
 */
final class StateDirectories {
  /** The name of a file on the simulated disk that stands for the real files. If it is missing, the server has deleted the state. */
  private static final String MARKER = "real-files";

  private final Path root;
  private final SimDisk disk;
  private final SortedMap<Path, Path> realPaths = new TreeMap<>();

  /** The state machines of the latest process. */
  private final Map<Path, AutoCloseable> machines = new TreeMap<>();

  private int directories;

  StateDirectories(Path root, SimDisk disk) {
    this.root = root;
    this.disk = disk;
  }

  StateMachine<Bytes> open(Path simulated, Function<Path, StateMachine<Bytes>> factory) {
    try {
      if (!disk.files().exists(simulated.resolve(MARKER))) {
        realPaths.remove(simulated);
        disk.files().createDirectories(simulated);
        disk.files().replace(simulated, MARKER, new byte[0]);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    StateMachine<Bytes> machine =
        factory.apply(realPaths.computeIfAbsent(simulated, any -> newDirectory()));
    if (machine instanceof AutoCloseable closeable) {
      machines.put(simulated, closeable);
    }
    return machine;
  }

  private Path newDirectory() {
    return root.resolveSibling(root.getFileName() + "-" + ++directories);
  }

  /** Called at the moment of a crash. The state machines remain open, because one may be in the middle of a call. */
  void onCrash() {
    realPaths.replaceAll((simulated, used) -> {
      Path copy = newDirectory();
      Directories.copy(used, copy);
      return copy;
    });
  }

  /** Frees the resources of a process that has ended. */
  void closeMachines() {
    for (AutoCloseable machine : machines.values()) {
      try {
        machine.close();
      } catch (Exception e) {
        throw new IllegalStateException("can't close " + machine.getClass().getName(), e);
      }
    }
    machines.clear();
  }
}
