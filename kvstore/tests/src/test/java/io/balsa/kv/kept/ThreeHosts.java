package io.balsa.kv.kept;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The hosts a, b and c with a replicated counter, in virtual time. Their directories are in one parent. */
final class ThreeHosts implements AutoCloseable {
  static final String GROUP = "counter";

  final ManualRuntime runtime;

  /** The hosts with a faulty release, which adds too much. */
  final Set<String> faulty = new HashSet<>();

  boolean hasRoomForCopies = true;

  private final Application application;
  private final Path dir;
  private final Incident incident;
  private final NavigableMap<String, RaftServer> servers = new TreeMap<>();

  interface Counter {
    long add(long amount);

    @Query
    long total();
  }

  static final class Total implements Counter, Savable<Long> {
    private final LongSupplier error;
    private long total;

    Total(LongSupplier error) {
      this.error = error;
    }

    @Override
    public long add(long amount) {
      total += amount + error.getAsLong();
      return total;
    }

    @Override
    public long total() {
      return total;
    }

    @Override
    public Long save() {
      return total;
    }

    @Override
    public void load(Long saved) {
      total = saved;
    }
  }

  ThreeHosts(Path dir, int day, Incident incident) {
    this.application = new Application(day);
    this.runtime = application.runtime;
    this.dir = dir;
    this.incident = incident;
  }

  void start(String... names) {
    for (String name : names) {
      boolean isWitness = name.equals("c") && incident == Incident.WITNESS;
      RaftServer.Builder builder =
          RaftServer.builder(name, dir.resolve(name), "a=a,b=b,c=c")
              .network(application.network)
              .environment(runtime, disk())
              .logStore(Application.Log.FILES::open)
              .allowAdministration(certificate -> true)
              .group(
                  GROUP,
                  ReplicatedObject.hosting(
                      Counter.class, () -> new Total(() -> faulty.contains(name) ? 1000 : 0)));
      servers.put(name, (isWitness ? builder.witness() : builder).start());
    }
  }

  /** Returns a disk that can be full, and that keeps the real directory out of the descriptions of damage. */
  private Disk disk() {
    Disk disk = Disk.ofSystemWithoutFlush();
    return Reflection.newProxy(
        Disk.class,
        (proxy, method, arguments) -> {
          if (method.getName().equals("replace")) {
            if (!hasRoomForCopies && arguments[0].toString().matches(".*/c/superseded/.*")) {
              throw new IOException("No space left on device");
            }
            String content = new String((byte[]) arguments[2], ISO_8859_1);
            arguments[2] = content.replace(dir.toString(), "/data").getBytes(ISO_8859_1);
          }
          try {
            return method.invoke(disk, arguments);
          } catch (InvocationTargetException e) {
            throw Objects.requireNonNullElse(e.getCause(), e);
          }
        });
  }

  void stop(String... names) {
    Stream.of(names).map(servers::remove).forEach(RaftServer::close);
  }

  RaftServer server(String name) {
    return Objects.requireNonNull(servers.get(name));
  }

  RaftAdmin admin() {
    return server("a").admin();
  }

  Counter counter() {
    return ReplicatedObject.of(server("a").group(GROUP), Counter.class).sync();
  }

  void awaitReady() {
    admin().awaitReady(Application.PATIENCE);
  }

  /** Lets the replicas compare their digests, which they do five election timeouts after a command. */
  void awaitComparison() {
    runtime.advance(Duration.ofSeconds(15));
  }

  void await(String what, BooleanSupplier condition) {
    assertThat(runtime.runUntil(condition, Application.PATIENCE)).as(what).isTrue();
  }

  /** Returns the files and folders in the directory of c whose relative paths match a regular expression. */
  List<Path> filesOfC(String pattern) {
    Path root = dir.resolve("c");
    return Trees.unchecked(() -> {
      try (Stream<Path> files = Files.walk(root, 2)) {
        return files.filter(file -> root.relativize(file).toString().matches(pattern)).toList();
      }
    });
  }

  /** Returns the id of the counter's group. Reads a file of the current format, so only a recorder may call it. */
  String groupId() throws IOException {
    for (Path marker : filesOfC("groups/\\d+")) {
      if (Files.readString(marker).equals(GROUP)) {
        return String.valueOf(marker.getFileName());
      }
    }
    throw new AssertionError("c has no replica of the counter");
  }

  @Override
  public void close() {
    servers.values().forEach(RaftServer::close);
  }
}
