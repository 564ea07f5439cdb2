package io.balsa.examples.chaos.cluster;

import io.balsa.examples.chaos.link.Links;
import io.balsa.examples.process.Await;
import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.ExitHook;
import io.balsa.examples.process.Health;
import io.balsa.examples.process.Launcher;
import io.balsa.examples.process.LogTail;
import io.balsa.examples.process.MemberSpec;
import io.balsa.examples.process.ProcessRef;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/**
 * A cluster of real processes, which are connected through fault-injecting links. All members are killed when
 * {@link #close} is called or this JVM exits, for example after Ctrl-C. Their files are kept. Thread-safe.
 */
public final class ChaosCluster implements AutoCloseable {
  private static final Duration EXIT_DEADLINE = Duration.ofSeconds(20);
  private static final Duration HEALTHY_DEADLINE = Duration.ofSeconds(180);

  /** The exit codes after an orderly stop, SIGKILL and SIGTERM. */
  private static final Set<Integer> STOPPED = Set.of(0, 137, 143);

  private record Child(Process process, ProcessRef ref) {}

  private final ServerCommand server;
  private final ChaosSpec spec;
  private final Optional<SSLSocketFactory> certificates;
  private final Links links = new Links();
  private final ExitHook exitHook = new ExitHook("close-chaos", this::closeMembers);

  // All guarded by this.
  private final Map<String, Child> children = new TreeMap<>();
  private final List<MemberSpec> members = new ArrayList<>();
  private final Set<MemberSpec> joined = new HashSet<>();
  private StartOptions startOptions = member -> Start.PLAIN;
  private final Set<String> modified = new HashSet<>();
  private final Set<String> mayExit = new HashSet<>();
  private final List<String> unexpectedExits = new ArrayList<>();
  private boolean closed;

  /** Additional JVM options (such as failpoints) and environment variables (such as a clock offset) for one start. */
  public record Start(List<String> jvmOptions, Map<String, String> environment) {
    public static final Start PLAIN = new Start(List.of(), Map.of());
  }

  /** Chooses the additional options for each start of a member. */
  @FunctionalInterface
  public interface StartOptions {
    Start of(MemberSpec member);
  }

  private ChaosCluster(ServerCommand server, ChaosSpec spec) {
    this.server = server;
    this.spec = spec;
    this.certificates = spec.certificates().map(Certificates::forHttp);
    this.members.addAll(spec.initialMembers());
    exitHook.register();
  }

  /** Starts the initial members and waits until all are healthy. */
  public static ChaosCluster start(ServerCommand server, ChaosSpec spec, StartOptions options) {
    ChaosCluster cluster = new ChaosCluster(server, spec);
    cluster.setStartOptions(options);
    try {
      cluster.openLinks();
      cluster.members().forEach(cluster::launch);
      cluster.members().forEach(cluster::awaitHealthy);
      return cluster;
    } catch (ExampleException | UncheckedIOException e) {
      cluster.close();
      throw e;
    }
  }

  private void openLinks() {
    for (MemberSpec from : spec.members()) {
      try {
        Files.createDirectories(from.dir());
        Files.writeString(hostsFile(from), spec.hosts(from));
        Files.writeString(ChaosSpec.tokenKey(from), "the key that signs the tokens of all members");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      for (MemberSpec to : spec.members()) {
        if (!from.equals(to)) {
          links.open(
              from.name(),
              to.name(),
              new InetSocketAddress(spec.linkAddress(from, to), to.peerPort()),
              new InetSocketAddress(MemberSpec.HOST, to.peerPort()));
        }
      }
    }
  }

  private static Path hostsFile(MemberSpec member) {
    return member.dir().resolve("hosts");
  }

  public ChaosSpec spec() {
    return spec;
  }

  public Links links() {
    return links;
  }

  /** Returns the current members, running or not. */
  public synchronized List<MemberSpec> members() {
    return List.copyOf(members);
  }

  /** Returns the members that aren't part of the cluster yet and may be added. */
  public synchronized List<MemberSpec> spares() {
    return spec.members().stream().filter(member -> !members.contains(member)).toList();
  }

  /** Sets the additional options for all later starts of members. */
  public synchronized void setStartOptions(StartOptions options) {
    startOptions = options;
  }

  /** Starts a member that has just been added to the cluster, without additional options. */
  public synchronized void join(MemberSpec member) {
    members.add(member);
    joined.add(member);
    launch(member, Start.PLAIN);
    mayExit.remove(member.name());
  }

  /** Deletes the record of a member that was removed from the cluster. */
  public synchronized void leave(MemberSpec member) {
    members.remove(member);
  }

  /** Starts the member unless it is running. Returns before it is ready. */
  public synchronized void launch(MemberSpec member) {
    launch(member, startOptions.of(member));
  }

  /** Like {@link #launch(MemberSpec)}, with additional options for this start only. */
  public synchronized void launch(MemberSpec member, Start start) {
    if (closed) {
      throw new ExampleException("the cluster is closed");
    }
    if (isRunning(member)) {
      return;
    }
    checkExit(member);
    List<String> command =
        joined.contains(member)
            ? spec.command(server, member, members, "existing")
            : spec.command(server, member, spec.initialMembers(), "new");
    Map<String, String> environment =
        new HashMap<>(ChaosSpec.environment(hostsFile(member), start.jvmOptions()));
    environment.putAll(start.environment());
    Process process = Launcher.start(member, command, environment);
    children.put(member.name(), new Child(process, ProcessRef.of(process)));
    if (start.equals(Start.PLAIN)) {
      modified.remove(member.name());
    } else {
      modified.add(member.name());
    }
  }

  /** Records that a fault or a removal may make the member exit by itself, at any time until it is replaced. */
  public synchronized void permitExit(MemberSpec member) {
    mayExit.add(member.name());
  }

  /** Returns a message for each restart of a member that had exited without a reason. */
  public synchronized List<String> unexpectedExits() {
    return List.copyOf(unexpectedExits);
  }

  private void checkExit(MemberSpec member) {
    Child last = children.get(member.name());
    if (last == null || STOPPED.contains(last.process().exitValue())) {
      return;
    }
    boolean hasReason = isModified(member) || mayExit.contains(member.name());
    Optional<String> outOfMemory =
        LogTail.of(member.logFile()).stream()
            .filter(line -> line.contains("OutOfMemoryError"))
            .findFirst();
    if (!hasReason || outOfMemory.isPresent()) {
      String reason = outOfMemory.orElse(LogTail.latestMessage(member.logFile()));
      unexpectedExits.add(
          member.name() + " exited with code " + last.process().exitValue() + ": " + reason);
    }
  }

  /** Returns whether the member was last started with additional options. */
  public synchronized boolean isModified(MemberSpec member) {
    return modified.contains(member.name());
  }

  public synchronized boolean isRunning(MemberSpec member) {
    Child child = children.get(member.name());
    return child != null && child.process().isAlive();
  }

  /** Returns whether the member reports that it can serve requests. */
  public boolean isHealthy(MemberSpec member) {
    return Health.isHealthy(http(member, "/health"));
  }

  /** Returns a connection to a path of the member's client port. It isn't established yet. */
  public HttpURLConnection http(MemberSpec member, String path) {
    try {
      URI uri = URI.create(spec.url(MemberSpec.HOST, member.clientPort()) + path);
      var connection = (HttpURLConnection) uri.toURL().openConnection();
      certificates.ifPresent(tls -> ((HttpsURLConnection) connection).setSSLSocketFactory(tls));
      return connection;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public synchronized ProcessRef process(MemberSpec member) {
    return child(member).ref();
  }

  /** Kills the member (SIGKILL) and waits until the process has exited. */
  public void kill(MemberSpec member) {
    process(member).kill();
    awaitExit(member);
  }

  /** Stops the member (SIGTERM), even if it is paused. Waits until it has exited, and returns its exit code. */
  public int stop(MemberSpec member) {
    process(member).terminate();
    process(member).resume(); // A paused process handles SIGTERM only after SIGCONT.
    awaitExit(member);
    synchronized (this) {
      return child(member).process().exitValue();
    }
  }

  /** Waits until the member is healthy. If it exits or misses the deadline, throws an error with the end of its log. */
  private void awaitHealthy(MemberSpec member) {
    boolean healthy =
        Await.holds(
            HEALTHY_DEADLINE,
            () -> {
              if (!isRunning(member)) {
                throw new ExampleException(member.name() + " exited" + LogTail.print(member));
              }
              return isHealthy(member);
            });
    if (!healthy) {
      throw new ExampleException(
          member.name() + " wasn't healthy within " + HEALTHY_DEADLINE + LogTail.print(member));
    }
  }

  public synchronized boolean isClosed() {
    return closed;
  }

  @Override
  public void close() {
    closeMembers();
    links.close();
    exitHook.remove();
  }

  private synchronized void closeMembers() {
    closed = true;
    children.values().forEach(child -> child.ref().kill());
    children.values().forEach(child -> child.ref().awaitExit(EXIT_DEADLINE));
  }

  private Child child(MemberSpec member) {
    return Optional.ofNullable(children.get(member.name()))
        .orElseThrow(() -> new ExampleException(member.name() + " was never started"));
  }

  private void awaitExit(MemberSpec member) {
    if (!Await.holds(EXIT_DEADLINE, () -> !isRunning(member))) {
      throw new ExampleException(
          member.name() + " didn't exit within " + EXIT_DEADLINE + LogTail.print(member));
    }
  }
}
