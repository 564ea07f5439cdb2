package io.balsa.examples.process;

import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** A cluster of real processes, which are killed when {@link #close} is called or this JVM exits. Thread-safe. */
public final class LocalCluster implements AutoCloseable {
  private static final Duration EXIT_DEADLINE = Duration.ofSeconds(15);
  private static final int PORT_ATTEMPTS = 5;

  /** A member's latest process. {@code process} provides the exit code; {@code ref} is used to send signals. */
  private record Child(Process process, ProcessRef ref) {}

  private final Installation home;
  private final Function<MemberSpec, String> peerUrl;
  private final ClusterSpec spec;
  private final Path dir;
  private boolean keepsFiles = true;
  private boolean closed;
  private final Map<String, Child> children = new TreeMap<>();
  private final ExitHook exitHook = new ExitHook("close-cluster", this::closeMembers);

  private LocalCluster(
      Installation home, ClusterSpec spec, Path dir, Function<MemberSpec, String> peerUrl) {
    this.home = home;
    this.peerUrl = peerUrl;
    this.spec = spec;
    this.dir = dir;
    exitHook.register();
  }

  /** Starts members on free ports and waits until they are healthy. Their files in {@code dir} are kept. */
  public static LocalCluster start(Installation home, Path dir, int count, List<String> flags) {
    return start(home, dir, count, flags, false, true);
  }

  /** Like {@link #start}, in a temporary directory that is deleted on close. */
  public static LocalCluster startTemporary(Installation home, int count, List<String> flags) {
    return startTemporary(home, count, flags, false);
  }

  /** @param tls whether the members encrypt all connections, with certificates that they create themselves */
  public static LocalCluster startTemporary(
      Installation home, int count, List<String> flags, boolean tls) {
    return start(home, Trees.temporary("balsa-"), count, flags, tls, false);
  }

  /**
   * Returns a cluster whose members aren't running yet: {@link #startAll} starts them. Their files are kept.
   *
   * @param peerUrl returns the URL at which the other members reach a member
   */
  public static LocalCluster stopped(
      Installation home, Path dir, ClusterSpec spec, Function<MemberSpec, String> peerUrl) {
    return new LocalCluster(home, spec, dir, peerUrl);
  }

  private static LocalCluster start(
      Installation home, Path dir, int count, List<String> flags, boolean tls, boolean keepsFiles) {
    for (int attempt = 1; ; attempt++) {
      ClusterSpec plaintext = ClusterSpec.onFreePorts(dir, count, flags);
      ClusterSpec spec =
          tls ? plaintext.withTls(List.of("--auto-tls", "--peer-auto-tls")) : plaintext;
      LocalCluster cluster = stopped(home, dir, spec, MemberSpec::peerUrl);
      cluster.keepsFiles = keepsFiles;
      try {
        cluster.startAll();
        return cluster;
      } catch (ExampleException e) {
        boolean portInUse =
            spec.members().stream().anyMatch(m -> LogTail.saysPortInUse(m.logFile()));
        cluster.close();
        if (!portInUse || attempt == PORT_ATTEMPTS) {
          throw e;
        }
        spec.members().forEach(member -> Trees.delete(member.dir()));
      }
    }
  }

  /** Keeps the files when the cluster is closed. */
  public synchronized void keepFiles() {
    keepsFiles = true;
  }

  public List<MemberSpec> members() {
    return spec.members();
  }

  public ClusterSpec spec() {
    return spec;
  }

  public Path dir() {
    return dir;
  }

  /** Returns the member's latest process. */
  public ProcessRef process(MemberSpec member) {
    return child(member).ref();
  }

  /** Starts all members and waits until they are healthy. */
  public void startAll() {
    members().forEach(this::launch);
    awaitAllHealthy();
  }

  /** Starts a stopped member and returns before it is ready. */
  public synchronized void launch(MemberSpec member) {
    if (closed) {
      throw new ExampleException("the cluster is closed");
    }
    Process process =
        Launcher.start(member, spec.command(home.server(), member, peerUrl), home.environment());
    children.put(member.name(), new Child(process, ProcessRef.of(process)));
  }

  /** Kills the member (SIGKILL) and waits until the process has exited. */
  public void kill(MemberSpec member) {
    process(member).kill();
    awaitExit(member);
  }

  /** Stops the member (SIGTERM), waits until the process has exited, and returns its exit code. */
  public int stop(MemberSpec member) {
    process(member).terminate();
    awaitExit(member);
    return child(member).process().exitValue();
  }

  /** Waits until the member is healthy. If it exits or makes no progress, throws an error with the end of its log. */
  public void awaitHealthy(MemberSpec member) {
    Startup.awaitHealthy(member, process(member));
  }

  public void awaitAllHealthy() {
    Startup.awaitHealthy(processes());
  }

  /** Returns the members that were started, with their latest processes. */
  public synchronized Map<MemberSpec, ProcessRef> processes() {
    Map<MemberSpec, ProcessRef> processes = new LinkedHashMap<>();
    members().stream()
        .filter(member -> children.containsKey(member.name()))
        .forEach(member -> processes.put(member, process(member)));
    return processes;
  }

  /** Returns whether the cluster was closed, by {@link #close} or by the shutdown of this JVM. */
  public synchronized boolean isClosed() {
    return closed;
  }

  /** Returns the end of every member's log. */
  public String logs() {
    StringBuilder logs = new StringBuilder();
    members().forEach(member -> logs.append(LogTail.print(member)));
    return logs.toString();
  }

  @Override
  public void close() {
    closeMembers();
    exitHook.remove();
  }

  private synchronized void closeMembers() {
    closed = true;
    children.values().forEach(child -> child.ref().kill());
    children.values().forEach(child -> child.ref().awaitExit(EXIT_DEADLINE));
    if (!keepsFiles) {
      Trees.delete(dir);
    }
  }

  private synchronized Child child(MemberSpec member) {
    Child child = children.get(member.name());
    if (child == null) {
      throw new ExampleException(member.name() + " was never started");
    }
    return child;
  }

  private void awaitExit(MemberSpec member) {
    if (!Await.holds(EXIT_DEADLINE, () -> !child(member).process().isAlive())) {
      throw new ExampleException(
          member.name() + " didn't exit within " + EXIT_DEADLINE + LogTail.print(member));
    }
  }
}
