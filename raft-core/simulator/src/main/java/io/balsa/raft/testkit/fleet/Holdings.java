package io.balsa.raft.testkit.fleet;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/** The commands on the disks of all hosts at one moment. They are read from the files, without asking a server. */
final class Holdings {
  /** The commands in the logs, snapshots and states of the hosts' replicas. */
  final Set<Command> live = new HashSet<>();

  /** Those of them that an undamaged replica knows to be committed. Raft may replace the others without notice. */
  final Set<Command> committed = new HashSet<>();

  /** The commands in all other folders. */
  final Set<Command> former = new HashSet<>();

  private final Fleet fleet;

  Holdings(Fleet fleet) {
    this.fleet = fleet;
    for (Host host : fleet.hosts()) {
      read(host.directory);
      if (host.hasWrongVolume()) {
        read(host.own());
      }
    }
  }

  boolean contains(Command command) {
    return live.contains(command) || former.contains(command);
  }

  private void read(Directory directory) {
    MemoryDisk files = directory.disk.copy();
    Set<Path> logs = new HashSet<>();
    for (Path file : files.files()) {
      String folder = Directory.ROOT.relativize(file).getName(0).toString();
      boolean isLive =
          file.getNameCount() <= 4 && Set.of("log", "snapshots", "state").contains(folder);
      Set<Command> found = isLive ? live : former;
      Set<Command> known = isLive && !directory.wasDamaged ? committed : found;
      String name = file.toString();
      if (name.endsWith(".wal") && logs.add(file.getParent())) {
        readLog(directory.disk.copy(), Objects.requireNonNull(file.getParent()), found, known);
      } else if (name.endsWith(".snapshot") || file.endsWith(DurableChainMachine.FILE)) {
        readStates(files, file, found, known);
      }
    }
  }

  private static void readLog(
      MemoryDisk files, Path folder, Set<Command> found, Set<Command> known) {
    try (LogStore log = FileLogStore.on(files, folder, 8 << 10)) {
      for (GroupId group : log.groups().keySet()) {
        RestoredState stored = log.open(group);
        var hint = stored.hardState().commitHint();
        long first = stored.base().index() + 1;
        if (first <= stored.lastIndex()) {
          var entries = log.read(group, first, stored.lastIndex() + 1, Integer.MAX_VALUE);
          boolean hasHint = entries.stream().anyMatch(entry -> entry.id().equals(hint));
          for (var entry : entries) {
            Command.findIn(entry.payload())
                .forEach(command -> {
                  found.add(command);
                  (hasHint && entry.id().index() <= hint.index() ? known : found).add(command);
                });
          }
        }
      }
    } catch (StorageException _) {
      // A damaged log is unreadable.
    }
  }

  /** Finds the hashes of states at any offset, and so needn't know the formats that wrap them. */
  private void readStates(MemoryDisk files, Path file, Set<Command> found, Set<Command> known) {
    try {
      ByteBuffer content = ByteBuffer.wrap(files.content(file));
      for (int offset = 0; offset + Long.BYTES <= content.limit(); offset++) {
        for (Chain step :
            fleet.findChain(content.getLong(offset)).orElse(Chain.EMPTY).stepsAfter(Chain.EMPTY)) {
          found.add(step.last);
          known.add(step.last);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
