package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.state.store.FileTree;
import io.balsa.raft.NodeStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A cluster of complete members in this JVM, on loopback ports. Members are numbered from 0. Not thread-safe. */
public final class TestCluster implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Path dir;
  private final List<Integer> clientPorts = new ArrayList<>();
  private final List<Integer> peerPorts = new ArrayList<>();
  private final List<@Nullable KvServer> members = new ArrayList<>();
  private final List<String> flags;

  /** The entries of {@code --initial-cluster} by member number; null for removed members. */
  private final List<@Nullable String> initialMembers = new ArrayList<>();

  private TestCluster(Path dir, int size, String... flags) {
    this.dir = dir;
    this.flags = List.of(flags);
    List<Integer> ports = TestPorts.next(2 * size);
    clientPorts.addAll(ports.subList(0, size));
    peerPorts.addAll(ports.subList(size, 2 * size));
    IntStream.range(0, size).forEach(i -> initialMembers.add("m" + i + "=" + peerUrl(i)));
  }

  /** Starts all members and waits until they are ready. */
  public static TestCluster start(Path dir, int size, String... moreFlags) throws Exception {
    TestCluster cluster = new TestCluster(dir, size, moreFlags);
    for (int i = 0; i < size; i++) {
      cluster.members.add(KvServer.start(cluster.config(i)));
    }
    for (int i = 0; i < size; i++) {
      cluster.awaitReady(i);
    }
    return cluster;
  }

  /** Returns a cluster without running members. {@link #restartAll} starts them. */
  public static TestCluster stopped(Path dir, int size) {
    TestCluster cluster = new TestCluster(dir, size);
    while (cluster.members.size() < size) {
      cluster.members.add(null);
    }
    return cluster;
  }

  /** Starts only the first member, without waiting until it is ready. */
  static TestCluster startFirstOf(Path dir, int size, String... moreFlags) throws Exception {
    TestCluster cluster = new TestCluster(dir, size, moreFlags);
    cluster.members.add(KvServer.start(cluster.config(0)));
    while (cluster.members.size() < size) {
      cluster.members.add(null);
    }
    return cluster;
  }

  /** Assigns a number and free ports to a future member, without starting it or adding it to the cluster. */
  int reserveMember() {
    List<Integer> ports = TestPorts.next(2);
    clientPorts.add(ports.get(0));
    peerPorts.add(ports.get(1));
    members.add(null);
    initialMembers.add("m" + (size() - 1) + "=" + peerUrl(size() - 1));
    return size() - 1;
  }

  /** Leaves a removed member out of the {@code --initial-cluster} flag of members that start later. */
  void removeFromInitialCluster(int i) {
    initialMembers.set(i, null);
  }

  /** Assigns a new peer port, which the member uses from its next start. */
  void changePeerPort(int i) {
    peerPorts.set(i, TestPorts.next(1).get(0));
    initialMembers.set(i, "m" + i + "=" + peerUrl(i));
  }

  /** Starts a member that was added to the running cluster, without waiting until it is ready. */
  void join(int i, String... moreFlags) {
    List<String> all = new ArrayList<>(List.of(moreFlags));
    all.add("--initial-cluster-state=existing");
    members.set(i, KvServer.start(config(i, all.toArray(String[]::new))));
  }

  public ServerConfig config(int i, String... moreFlags) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--name=m" + i,
                "--data-dir=" + dataDir(i),
                "--listen-client-urls=" + listenClientUrls(i),
                "--advertise-client-urls=" + clientUrl(i),
                "--listen-peer-urls=" + peerUrl(i),
                "--initial-advertise-peer-urls=" + peerUrl(i),
                "--initial-cluster=" + initialCluster(),
                // Many tests stop a member soon after the start, when all must be voters.
                "--balsa-bootstrap-quorum=all",
                // Otherwise, each membership change has to wait until all have been connected for
                // five seconds.
                "--strict-reconfig-check=false"));
    all.addAll(flags);
    all.addAll(List.of(moreFlags));
    return ServerConfig.of(Flags.parse(all, new TreeMap<>()));
  }

  /** Returns the value of the {@code --initial-cluster} flag. */
  String initialCluster() {
    return String.join(",", initialMembers.stream().filter(Objects::nonNull).toList());
  }

  Path dataDir(int i) {
    return dir.resolve("m" + i);
  }

  /** With TLS, all members except the first one also listen without TLS, on the same port. */
  private String listenClientUrls(int i) {
    boolean alsoPlaintext = i > 0 && clientUrl(i).startsWith("https:");
    return clientUrl(i) + (alsoPlaintext ? ",http://127.0.0.1:" + clientPorts.get(i) : "");
  }

  String clientUrl(int i) {
    return scheme("--cert-file") + "127.0.0.1:" + clientPorts.get(i);
  }

  private String scheme(String certificateFlag) {
    boolean isTls = flags.stream().anyMatch(flag -> flag.startsWith(certificateFlag));
    return isTls ? "https://" : "http://";
  }

  int clientPort(int i) {
    return clientPorts.get(i);
  }

  String peerUrl(int i) {
    return scheme("--peer-cert-file") + "127.0.0.1:" + peerPorts.get(i);
  }

  int peerPort(int i) {
    return peerPorts.get(i);
  }

  int size() {
    return clientPorts.size();
  }

  KvServer member(int i) {
    KvServer member = members.get(i);
    assertThat(member).as("running member %d", i).isNotNull();
    return member;
  }

  public void stop(int i) {
    member(i).close();
    members.set(i, null);
  }

  /** Stops all members, and resets their directories to the moment before. The cluster must be idle. */
  void cutPower() throws IOException {
    for (int i = 0; i < size(); i++) {
      copy(dataDir(i), dir.resolve("crashed" + i));
    }
    close();
    for (int i = 0; i < size(); i++) {
      members.set(i, null);
      FileTree.delete(dataDir(i));
      Files.move(dir.resolve("crashed" + i), dataDir(i));
    }
  }

  /** Copies a directory, without the files that disappear meanwhile. */
  static void copy(Path from, Path to) throws IOException {
    try {
      Files.copy(from, to);
    } catch (NoSuchFileException renamed) {
      return;
    }
    for (String name : Objects.requireNonNullElse(from.toFile().list(), new String[0])) {
      copy(from.resolve(name), to.resolve(name));
    }
  }

  public void restart(int i, String... moreFlags) throws Exception {
    members.set(i, KvServer.start(config(i, moreFlags)));
    awaitReady(i);
  }

  void restartWithoutWaiting(int i) {
    members.set(i, KvServer.start(config(i)));
  }

  /** Starts all stopped members before waiting, since a single member can't become ready. */
  void restartAll() throws Exception {
    for (int i = 0; i < size(); i++) {
      if (members.get(i) == null && initialMembers.get(i) != null) {
        members.set(i, KvServer.start(config(i)));
      }
    }
    for (int i = 0; i < size(); i++) {
      if (members.get(i) != null) {
        awaitReady(i);
      }
    }
  }

  void awaitReady(int i) throws Exception {
    member(i).ready().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /** Waits until exactly one member reports that it leads, and returns its number. */
  int leader() {
    await(() -> leaders().size() == 1);
    return leaders().get(0);
  }

  private List<Integer> leaders() {
    return IntStream.range(0, size())
        .filter(i -> members.get(i) != null && member(i).node().status().isLeader())
        .boxed()
        .toList();
  }

  void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() > deadline) {
        throw new AssertionError("condition not met within 30 s; members: " + statuses());
      }
      LockSupport.parkNanos(1_000_000);
    }
  }

  private List<NodeStatus> statuses() {
    return IntStream.range(0, size())
        .filter(i -> members.get(i) != null)
        .mapToObj(i -> member(i).node().status())
        .toList();
  }

  /** Stops all members in parallel. Otherwise, each leader would first transfer its leadership. */
  @Override
  public void close() {
    members.parallelStream().filter(Objects::nonNull).forEach(KvServer::close);
  }
}
