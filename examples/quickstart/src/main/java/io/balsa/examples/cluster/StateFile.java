package io.balsa.examples.cluster;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import io.balsa.examples.process.ClusterSpec;
import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.MemberSpec;
import io.balsa.examples.process.ProcessRef;
import io.balsa.examples.process.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The file that records a cluster's members and processes. A lock file prevents concurrent changes. */
final class StateFile implements AutoCloseable {
  private static final String FILE = "cluster.json";
  private static final String LOCK = "cluster.lock";
  private static final Gson GSON =
      new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();

  /** The content of the file. */
  private record Stored(List<StoredMember> members, List<String> flags) {}

  /** @param started when the member's latest process started; null if there was none */
  private record StoredMember(
      String name,
      int clientPort,
      int peerPort,
      boolean joins,
      long pid,
      @Nullable String started) {}

  private final Path dir;
  private final FileChannel lock;

  private StateFile(Path dir, FileChannel lock) {
    this.dir = dir;
    this.lock = lock;
  }

  /** Locks the directory, creating it if necessary. */
  static StateFile lock(Path dir) {
    return new StateFile(dir, Trees.lock(dir, LOCK, "another command is using " + dir));
  }

  /** Locks the directory of an existing cluster. */
  static StateFile lockExisting(Path dir) {
    require(dir);
    return lock(dir);
  }

  /** @throws ExampleException if there is no cluster in the directory */
  static ClusterState require(Path dir) {
    return read(dir)
        .orElseThrow(
            () -> new ExampleException("no cluster in " + dir + ": start one with cluster up"));
  }

  static Optional<ClusterState> read(Path dir) {
    try {
      return Optional.of(
          decode(dir, GSON.fromJson(Files.readString(dir.resolve(FILE)), Stored.class)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException | JsonParseException e) {
      throw new ExampleException("can't read " + dir.resolve(FILE) + ": " + e, e);
    }
  }

  ClusterState state() {
    return require(dir);
  }

  /** Atomically replaces the file's content. */
  void write(ClusterState state) {
    try {
      Path next = dir.resolve(FILE + ".new");
      Files.writeString(next, GSON.toJson(encode(state)));
      Files.move(next, dir.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
    try {
      lock.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Stored encode(ClusterState state) {
    List<StoredMember> members = new ArrayList<>();
    for (MemberSpec member : state.spec().members()) {
      Optional<ProcessRef> process = state.process(member);
      members.add(
          new StoredMember(
              member.name(),
              member.clientPort(),
              member.peerPort(),
              member.joins(),
              process.map(ProcessRef::pid).orElse(0L),
              process.map(known -> known.started().toString()).orElse(null)));
    }
    return new Stored(members, state.spec().flags());
  }

  private static ClusterState decode(Path dir, Stored stored) {
    List<MemberSpec> members = new ArrayList<>();
    Map<String, ProcessRef> processes = new TreeMap<>();
    for (StoredMember member : stored.members()) {
      String name = member.name();
      members.add(
          new MemberSpec(
              name,
              member.clientPort(),
              member.peerPort(),
              dir.resolve(name),
              member.joins(),
              false));
      if (member.started() != null) {
        processes.put(name, new ProcessRef(member.pid(), Instant.parse(member.started())));
      }
    }
    members.sort(Comparator.comparing(MemberSpec::name));
    return new ClusterState(new ClusterSpec(members, stored.flags()), processes);
  }
}
