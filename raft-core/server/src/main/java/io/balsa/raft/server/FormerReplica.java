package io.balsa.raft.server;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.server.former.FormerFolder;
import io.balsa.raft.server.former.FormerFolders;
import io.balsa.raft.server.former.Replay;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The state of a replica that a host has replaced or given up, loaded into your own state machine. The methods only read the host's
 * directory, so the host may keep running. They block.
 *
 * <pre>{@code
 * var machines = ReplicatedMap.hosting(String.class, Long.class);
 * try (var former = FormerReplica.open(directory, "g7-outvoted-1893456003720", machines)) {
 *   Map<String, Long> rows = ReplicatedMap.of(former.group(), String.class, Long.class).all().join();
 * }
 * }</pre>
 */
public final class FormerReplica<M extends StateMachine<Bytes>> implements AutoCloseable {
  private final Replay replay;
  private final M machine;
  private final boolean lacksLog;
  private final RaftClient client;

  private FormerReplica(Replay replay, M machine, boolean lacksLog) {
    this.replay = replay;
    this.machine = machine;
    this.lacksLog = lacksLog;
    ThreadRuntime runtime = new ThreadRuntime();
    var queries =
        new ClusterClient(
            new FormerDialer(machine),
            List.of("former"),
            Optional.empty(),
            RaftClient.TIMEOUT,
            runtime);
    this.client = new RaftClient(queries, runtime::close);
  }

  /** Returns the former data in the directory of a host, beginning with the oldest. */
  public static List<FormerData> list(Path directory) {
    FormerFolders folders = foldersIn(directory);
    try {
      List<FormerData> all = new ArrayList<>();
      for (FormerFolder copy : folders.list()) {
        all.add(folders.describe(copy));
      }
      return List.copyOf(all);
    } catch (IOException e) {
      throw new StorageException("can't read " + directory + ": " + e, e);
    }
  }

  /**
   * Loads the copy of one replica, and applies its whole log. The last commands may never have been acknowledged. Works on a
   * duplicate in {@code java.io.tmpdir}, which needs room for it.
   *
   * @param directory the directory of the host
   * @param name the {@linkplain FormerData#name name} of the copy
   * @param machines creates the group's state machine in a directory, as for {@link RaftServer.Builder#group}
   * @throws IllegalArgumentException if there is no such copy of one replica
   * @throws StorageException if the state can't be rebuilt from the copy
   */
  public static <M extends StateMachine<Bytes>> FormerReplica<M> open(
      Path directory, String name, Function<Path, M> machines) {
    return load(directory, name, Optional.empty(), machines, FileLogStore::at);
  }

  /**
   * Like {@link #open(Path, String, Function)}, for one group in a copy of all groups. Its log was damaged, so check {@link #lacksLog}.
   *
   * @param logStores {@code FileLogStore::at}, or what the host passes to {@link RaftServer.Builder#logStore}
   */
  public static <M extends StateMachine<Bytes>> FormerReplica<M> open(
      Path directory,
      String name,
      String group,
      Function<Path, M> machines,
      Function<Path, ? extends LogStore> logStores) {
    return load(directory, name, Optional.of(group), machines, logStores);
  }

  private static <M extends StateMachine<Bytes>> FormerReplica<M> load(
      Path directory,
      String name,
      Optional<String> group,
      Function<Path, M> machines,
      Function<Path, ? extends LogStore> logStores) {
    Replay replay = Replay.of(foldersIn(directory), name, group);
    try {
      M machine = replay.open(machines);
      return new FormerReplica<>(replay, machine, !replay.applyTo(machine, logStores));
    } catch (RuntimeException | Error e) {
      try (replay) {
        throw e;
      }
    }
  }

  private static FormerFolders foldersIn(Path directory) {
    FormerFolders folders = new FormerFolders(Disk.ofSystem(), directory);
    if (!folders.disk().isDirectory(folders.root())) {
      throw new IllegalArgumentException(
          directory + " isn't the directory of a host: it has no folder superseded");
    }
    return folders;
  }

  /** Returns a group that answers queries from the former state, for example for {@code ReplicatedMap.of}. Its commands fail. */
  public RaftGroup group() {
    return client.group("former");
  }

  /** Returns the state machine. Only the queries of {@link #group} still use it. */
  public M machine() {
    return machine;
  }

  /** Returns whether the log was unreadable. The state is then that of the last snapshot, or the one on disk, and lacks later commands. */
  public boolean lacksLog() {
    return lacksLog;
  }

  /** Closes the state machine if it is {@link AutoCloseable}, and deletes the duplicate. */
  @Override
  public void close() {
    try (replay) {
      client.close();
    }
  }
}
