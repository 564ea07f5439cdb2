package io.balsa.kv.server;

import io.balsa.kv.daemon.BalsaMain;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.disk.Disk;
import io.balsa.test.Prerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The settings of the clusters in these tests. Members are called m0, m1 … */
public final class TestClusters {
  private static final List<String> FLAGS =
      List.of(
          // Many tests stop a member soon after the start, when all must be voters.
          "--balsa-bootstrap-quorum=all",
          // The default cost makes each login 64 times as expensive.
          "--bcrypt-cost=4",
          // Otherwise, each membership change waits until all have been connected for five seconds.
          "--strict-reconfig-check=false");

  /** Asks the programs for their versions only once. */
  private static final class InstalledEtcd {
    static final boolean IS_RECENT =
        isRecent("etcd", "--version")
            && isRecent("etcdctl", "version")
            && isRecent("etcdutl", "version");
  }

  private TestClusters() {}

  /** Returns a cluster in this JVM without running members. */
  public static Cluster stopped(Path dir, int size, String... flags) {
    Cluster.Builder builder = Cluster.inProcess().patience(Duration.ofSeconds(30));
    Cluster cluster = layOut(builder, dir, size).flags(FLAGS).flags(List.of(flags)).build();
    // With TLS, all members except the first one also listen without TLS, on the same port.
    for (ClusterMember member : cluster.members().subList(1, size)) {
      if (member.clientUrl().startsWith("https:")) {
        member.addFlags(
            List.of("--listen-client-urls=" + member.clientUrl() + ",http://" + member.endpoint()));
      }
    }
    return cluster;
  }

  /** Starts all members in this JVM and waits until they are ready. */
  public static Cluster start(Path dir, int size, String... flags) {
    Cluster cluster = stopped(dir, size, flags);
    cluster.startAll();
    return cluster;
  }

  /** Starts only the first member, without waiting until it is ready. */
  static Cluster startFirstOf(Path dir, int size, String... flags) {
    Cluster cluster = stopped(dir, size, flags);
    cluster.member(0).launch();
    return cluster;
  }

  /** Starts processes of the etcd on the PATH. */
  static Cluster etcd(Path dir, int size, List<String> flags) {
    Cluster cluster = processes(List.of("etcd"), dir, size, flags);
    try {
      cluster.await(
          () -> size == 1 || cluster.running().stream().allMatch(TestClusters::hasFinalVersion));
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /**
   * A new cluster of etcd 3.7.5 already serves with the cluster version 3.0 and the storage version 3.5. It raises them up to 4 s after
   * the last initial member has started.
   */
  private static boolean hasFinalVersion(ClusterMember member) {
    return member
        .status()
        .filter(status -> status.getStorageVersion().startsWith("3.7."))
        .isPresent();
  }

  /** Starts one process of etcd. Skips the test unless etcd 3.7 is installed. */
  public static Cluster recentEtcd(Path dir) {
    assumeRecentEtcd();
    return etcd(dir, 1, List.of());
  }

  /** Skips the test unless {@link #hasRecentEtcd}. */
  public static void assumeRecentEtcd() {
    Prerequisite.ETCD.assume(hasRecentEtcd());
  }

  /** Returns whether the programs of etcd 3.7 are on the PATH. */
  static boolean hasRecentEtcd() {
    return InstalledEtcd.IS_RECENT;
  }

  private static boolean isRecent(String program, String versionArgument) {
    return Programs.onPath(program)
        .filter(path -> Programs.run(path, List.of(versionArgument)).contains("ersion: 3.7."))
        .isPresent();
  }

  /** Starts one process of Balsa from the class path of the tests. */
  public static Cluster balsaProcess(Path dir) {
    return balsaProcesses(dir, 1, List.of());
  }

  /** Like {@link #balsaProcess}. Each process sees two processors. */
  static Cluster balsaProcesses(Path dir, int size, List<String> flags) {
    return balsaProcesses(dir, size, "512m", flags);
  }

  static Cluster balsaProcesses(Path dir, int size, String heap, List<String> flags) {
    List<String> java =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx" + heap,
            "-XX:ActiveProcessorCount=2",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:-BytecodeVerificationRemote",
            "-Dbalsa.log.level=info",
            "-cp",
            System.getProperty("java.class.path"),
            BalsaMain.class.getName());
    Cluster cluster = processes(java, dir, size, flags);
    // Also wait for the ready line, because a member is healthy a moment before it has published
    // its URLs.
    cluster.await(() -> cluster.logs().contains("ready to serve client requests"));
    return cluster;
  }

  /** Starts processes that inherit no settings from the environment. */
  private static Cluster processes(List<String> program, Path dir, int size, List<String> flags) {
    List<String> command = new ArrayList<>(List.of("env"));
    System.getenv().keySet().stream()
        .filter(name -> name.matches("ETCD.*|.*JAVA_(TOOL_)?OPTIONS"))
        .forEach(name -> command.addAll(List.of("-u", name)));
    command.addAll(program);
    return layOut(Cluster.of(new ServerProgram(command, Map.of())), dir, size).flags(flags).start();
  }

  private static Cluster.Builder layOut(Cluster.Builder builder, Path dir, int size) {
    return builder.dir(dir).size(size).names(number -> "m" + number);
  }

  /** Stops all members, and resets their directories to the moment before. The cluster must be idle. */
  static void cutPower(Cluster cluster) throws IOException {
    // Repeat the copy until no log has changed during it. Copying isn't atomic, and even idle
    // members write their commit hints.
    do {
      for (ClusterMember member : cluster.allMembers()) {
        Trees.delete(member.dir().resolve("crashed"));
        Trees.copy(member.dataDir(), member.dir().resolve("crashed"));
      }
    } while (hasLogChangedSinceCopy(cluster));
    cluster.stopAll();
    for (ClusterMember member : cluster.allMembers()) {
      Trees.delete(member.dataDir());
      Files.move(member.dir().resolve("crashed"), member.dataDir());
    }
  }

  private static boolean hasLogChangedSinceCopy(Cluster cluster) throws IOException {
    for (ClusterMember member : cluster.allMembers()) {
      Path log = member.filesDir().resolve("log");
      for (String name : Disk.ofSystem().list(log)) {
        Path copy = member.dir().resolve("crashed/member/balsa/log").resolve(name);
        if (!Files.exists(copy) || Files.mismatch(log.resolve(name), copy) >= 0) {
          return true;
        }
      }
    }
    return false;
  }
}
