package io.balsa.examples.cluster;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.ProcessRef;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code cluster.json}, which records a background cluster's members and processes for later commands. A lock file
 * prevents concurrent changes.
 */
final class StateFile implements AutoCloseable {
  private static final String FILE = "cluster.json";
  private static final String LOCK = "cluster.lock";
  private static final Gson GSON =
      new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();

  /** The content of the file. */
  private record Stored(List<StoredMember> members, List<String> flags) {}

  /** @param started when the member's process started; null if it wasn't running */
  private record StoredMember(
      String name, int clientPort, boolean joins, long pid, @Nullable String started) {
    static StoredMember of(ClusterMember member) {
      return new StoredMember(
          member.name(),
          member.clientPort(),
          member.command().contains(ClusterMember.JOIN),
          member.isRunning() ? member.process().pid() : 0,
          member.isRunning() ? member.process().started().toString() : null);
    }

    void addTo(Cluster cluster) {
      ClusterMember member = cluster.newMember(name, clientPort);
      if (joins) {
        member.addFlags(List.of(ClusterMember.JOIN));
      }
      if (started != null) {
        member.adopt(new ProcessRef(pid, Instant.parse(started)));
      }
    }
  }

  private final Path dir;
  private final FileChannel lock;
  private final List<String> flags;
  private final Cluster cluster;

  /**
   * Locks the directory, creating it if necessary. The cluster of a new directory has no members.
   *
   * @param newFlags unless empty, these replace the recorded server flags
   */
  StateFile(Path dir, List<String> newFlags) {
    this.dir = dir;
    this.lock = Trees.lock(dir, LOCK, "another command is using " + dir);
    Stored stored = Files.exists(dir.resolve(FILE)) ? read(dir) : new Stored(List.of(), List.of());
    this.flags = newFlags.isEmpty() ? stored.flags() : newFlags;
    this.cluster = attach(dir, new Stored(stored.members(), flags), Membership.TIMEOUT);
  }

  /** Locks the directory of an existing cluster. */
  static StateFile lockExisting(Path dir) {
    var _ = read(dir);
    return new StateFile(dir, List.of());
  }

  /** Returns an existing cluster without locking it. */
  static Cluster observe(Path dir, Duration callTimeout) {
    return attach(dir, read(dir), callTimeout);
  }

  private static Stored read(Path dir) {
    try {
      return GSON.fromJson(Files.readString(dir.resolve(FILE)), Stored.class);
    } catch (NoSuchFileException e) {
      throw new HarnessException("no cluster in " + dir + ": start one with cluster up", e);
    } catch (IOException | JsonParseException e) {
      throw new HarnessException("can't read " + dir.resolve(FILE) + ": " + e, e);
    }
  }

  private static Cluster attach(Path dir, Stored stored, Duration callTimeout) {
    Cluster.Builder builder = Cluster.of(ServerProgram.balsa()).detached().dir(dir).size(0);
    Cluster cluster = builder.flags(stored.flags()).callTimeout(callTimeout).build();
    stored.members().stream()
        .sorted(Comparator.comparing(StoredMember::name))
        .forEach(member -> member.addTo(cluster));
    return cluster;
  }

  Cluster cluster() {
    return cluster;
  }

  List<String> names() {
    return cluster.members().stream().map(ClusterMember::name).toList();
  }

  /** Starts members and waits until they are healthy. Records each process at once, so that it can be stopped later. */
  void start(List<ClusterMember> members) {
    for (ClusterMember member : members) {
      member.launch();
      save();
    }
    cluster.awaitReady(members);
  }

  /** Atomically records the current members and their processes. */
  void save() {
    List<StoredMember> members = cluster.members().stream().map(StoredMember::of).toList();
    Trees.replace(dir.resolve(FILE), GSON.toJson(new Stored(members, flags)));
  }

  /** Deletes the cluster's files, and the directory if it is then empty. */
  void delete() {
    try {
      Files.deleteIfExists(dir.resolve(FILE));
      Files.deleteIfExists(dir.resolve(LOCK));
      Files.deleteIfExists(dir);
    } catch (DirectoryNotEmptyException e) {
      return; // The directory holds other files.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    cluster.close();
    try {
      lock.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
