package io.balsa.kv.testkit.cluster;

import io.balsa.kv.testkit.link.Links;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster on the loopback interface: members of Balsa in this JVM, or processes of Balsa or etcd. The members end when
 * {@link #close} is called or this JVM exits. Thread-safe.
 *
 * <pre>{@code
 * try (Cluster cluster = Cluster.of(ServerProgram.balsa()).start()) {
 *   cluster.awaitLeader().kill();
 *   ClusterMember successor = cluster.awaitLeader();
 * }
 * }</pre>
 */
public final class Cluster implements AutoCloseable {
  /** The distance between the members' client ports, if these are {@linkplain Builder#basePort fixed}. */
  public static final int PORT_STEP = 10;

  private static final int PORT_ATTEMPTS = 5;

  private final Builder settings;
  private final Path dir;
  private final Links links = new Links();
  private final ExitHook exitHook = new ExitHook("close-cluster", this::endMembers);
  private final List<ClusterMember> allMembers = new CopyOnWriteArrayList<>();
  private final List<ClusterMember> members = new CopyOnWriteArrayList<>();
  private volatile Optional<ServerProgram> program;
  private volatile boolean keepsFiles;
  private volatile boolean closed;

  private Cluster(Builder settings) {
    this.settings = settings;
    this.program = settings.program;
    this.dir = settings.dir.orElseGet(() -> Trees.temporary("balsa-"));
    this.keepsFiles = settings.dir.isPresent();
  }

  /** Returns a builder for members in this JVM. */
  public static Builder inProcess() {
    return new Builder(Optional.empty());
  }

  /** Returns a builder for members that are processes of the program. */
  public static Builder of(ServerProgram program) {
    return new Builder(Optional.of(program));
  }

  /** Returns the current members, running or not, oldest first. */
  public List<ClusterMember> members() {
    return List.copyOf(members);
  }

  /** Like {@link #members}, with the {@linkplain #exclude excluded} members, in the order of their creation. */
  public List<ClusterMember> allMembers() {
    return List.copyOf(allMembers);
  }

  /** Returns one of {@link #allMembers}. They are numbered from 0. */
  public ClusterMember member(int number) {
    return allMembers.get(number);
  }

  /** Creates the next member, without fault-injecting proxies. Neither starts it nor tells the running members about it. */
  public synchronized ClusterMember newMember() {
    int number = allMembers.size();
    int port =
        settings.basePort == 0 ? FreePorts.take(2).get(0) : settings.basePort + number * PORT_STEP;
    return newMember(settings.names.apply(number), port);
  }

  /** Like {@link #newMember()}, with this name and client port. The peer port is the next one. */
  public synchronized ClusterMember newMember(String name, int clientPort) {
    ClusterMember member = new ClusterMember(this, name, clientPort);
    tls().ifPresent(tls -> member.addFlags(tls.enroll(member)));
    member.addFlags(settings.flags);
    allMembers.add(member);
    include(member);
    return member;
  }

  /** Leaves a member out of {@link #members} and {@link #initialCluster}. Doesn't tell the running members. */
  public void exclude(ClusterMember member) {
    members.remove(member);
  }

  /** Reverts {@link #exclude}. */
  public void include(ClusterMember member) {
    members.add(member);
  }

  /** Returns the value of {@code --initial-cluster}. */
  public String initialCluster() {
    return join(",", member -> member.name() + "=" + member.peerUrl());
  }

  /** Returns the URLs for clients, separated by commas. */
  public String clientUrls() {
    return join(",", ClusterMember::clientUrl);
  }

  /** Returns the end of every process's log. */
  public String logs() {
    return join("", ClusterMember::logTail);
  }

  /** Returns each member's name and client address, for people. */
  @Override
  public String toString() {
    return join(", ", ClusterMember::toString);
  }

  private String join(String separator, Function<ClusterMember, String> text) {
    return members.stream().map(text).collect(Collectors.joining(separator));
  }

  public Path dir() {
    return dir;
  }

  /** Returns the links between the members. They have no effect without {@link Builder#routing}. */
  public Links links() {
    return links;
  }

  public Optional<MutualTls> tls() {
    return settings.tls;
  }

  Optional<ServerProgram> program() {
    return program;
  }

  /** Uses another program for later starts of the processes, with the same flags and directories. */
  public void replaceProgram(ServerProgram replacement) {
    program = Optional.of(replacement);
  }

  Duration callTimeout() {
    return settings.callTimeout;
  }

  /**
   * Creates the data directories of all members from a snapshot.
   *
   * @param tool {@code balsactl} or {@code etcdutl}
   * @param options further options of {@code snapshot restore}
   */
  public void restore(Path tool, Path snapshot, String... options) {
    for (ClusterMember member : members) {
      Trees.create(member.dir());
      List<String> arguments = new ArrayList<>(List.of("snapshot", "restore", snapshot.toString()));
      arguments.addAll(List.of(options));
      arguments.addAll(member.identityFlags());
      var _ = Programs.run(tool, arguments);
    }
  }

  /** Starts the members that aren't running, and waits until all are ready. */
  public void startAll() {
    members.stream().filter(member -> !member.isRunning()).forEach(ClusterMember::launch);
    awaitReady(members());
  }

  /** Waits until the started members serve requests. Fails if one of them stops, or none makes progress. */
  public void awaitReady(List<ClusterMember> started) {
    if (program().isPresent()) {
      Startup.await(started.stream().map(ClusterMember::startup).toList(), settings.patience);
      return;
    }
    for (ClusterMember member : started) {
      CompletableFuture<Void> ready = member.server().ready().copy();
      ready.orTimeout(settings.patience.toNanos(), TimeUnit.NANOSECONDS).join();
    }
  }

  /** Returns the leader, if exactly one member reports that it leads. */
  public Optional<ClusterMember> leader() {
    List<ClusterMember> leaders = running().stream().filter(ClusterMember::isLeader).toList();
    return leaders.size() == 1 ? Optional.of(leaders.get(0)) : Optional.empty();
  }

  /** Waits until there is a {@link #leader}, and returns it. */
  public ClusterMember awaitLeader() {
    return Await.present("a member is the leader", settings.patience, this::leader);
  }

  /** Waits until the condition holds. Fails with the members' status after {@link Builder#patience}. */
  public void await(BooleanSupplier condition) {
    if (!Await.holds(settings.patience, condition)) {
      String status = join("\n", member -> member + ": " + member.status());
      throw new HarnessException("condition not met within " + settings.patience + "\n" + status);
    }
  }

  /** Lets the cluster run for some time. Fails as soon as it is closed, for example by Ctrl-C. */
  public void runFor(Duration time) {
    if (Await.holds(time, this::isClosed)) {
      throw new HarnessException("interrupted");
    }
  }

  /** Returns those of {@link #allMembers} that are running. */
  public List<ClusterMember> running() {
    return allMembers.stream().filter(ClusterMember::isRunning).toList();
  }

  /** Kills the processes simultaneously (SIGKILL), and waits until they have exited. */
  public void kill(List<ClusterMember> victims) {
    victims.forEach(member -> member.process().kill());
    victims.forEach(ClusterMember::awaitExit);
  }

  /** Stops all members in parallel. Otherwise, each leader would first transfer its leadership. */
  public void stopAll() {
    Executor ownThread = task -> new Thread(task, "stop-member").start();
    var stops = running().stream().map(each -> CompletableFuture.runAsync(each::stop, ownThread));
    stops.toList().forEach(CompletableFuture::join);
  }

  /** Keeps a temporary directory when the cluster is closed. */
  public void keepFiles() {
    keepsFiles = true;
  }

  /** Returns whether the cluster was closed, by {@link #close} or by the shutdown of this JVM. */
  public boolean isClosed() {
    return closed;
  }

  @Override
  public void close() {
    allMembers.forEach(ClusterMember::closeClient);
    if (!settings.detached) {
      endMembers();
    }
    links.close();
    exitHook.remove();
  }

  private synchronized void endMembers() {
    closed = true;
    if (program().isPresent()) {
      kill(running());
    } else {
      stopAll();
    }
    if (!keepsFiles) {
      Trees.delete(dir);
    }
  }

  /** The settings of a cluster. They must not change once it is built. */
  public static final class Builder {
    private final Optional<ServerProgram> program;
    private final List<String> flags = new ArrayList<>();
    private int size = 3;
    private int basePort;
    private IntFunction<String> names = number -> "n" + (number + 1);
    private Optional<Path> dir = Optional.empty();
    private Optional<MutualTls> tls = Optional.empty();
    private Routing routing = Routing.DIRECT;
    private Duration patience = Startup.PATIENCE;
    private Duration callTimeout = Duration.ofSeconds(20);
    private boolean detached;

    private Builder(Optional<ServerProgram> program) {
      this.program = program;
    }

    /** Sets the number of members (default: 3). */
    public Builder size(int members) {
      size = members;
      return this;
    }

    /** Names the members by their numbers (default: n1, n2 …). */
    public Builder names(IntFunction<String> byNumber) {
      names = byNumber;
      return this;
    }

    /** Sets the client port of the first member (default: free ports). */
    public Builder basePort(int port) {
      basePort = port;
      return this;
    }

    /** Keeps all files in this directory (default: a temporary one, which is deleted on close). */
    public Builder dir(Path path) {
      dir = Optional.of(path);
      return this;
    }

    /** Adds flags for all members. Flags that provide certificates also change the URLs to {@code https}. */
    public Builder flags(List<String> more) {
      flags.addAll(more);
      return this;
    }

    /** Requires certificates from clients and members. */
    public Builder tls(MutualTls certificates) {
      tls = Optional.of(certificates);
      return this;
    }

    /** Connects the members through {@link Cluster#links}. */
    public Builder routing(Routing throughLinks) {
      routing = throughLinks;
      return this;
    }

    /** Sets how long to wait for members that make no progress (default: two minutes). */
    public Builder patience(Duration time) {
      patience = time;
      return this;
    }

    /** Sets the timeout of {@link ClusterMember#client} (default: 20 s). */
    public Builder callTimeout(Duration time) {
      callTimeout = time;
      return this;
    }

    /** Lets the processes outlive the cluster and this JVM. */
    public Builder detached() {
      detached = true;
      return this;
    }

    /** Returns a cluster whose members aren't running yet. */
    public Cluster build() {
      Cluster cluster = new Cluster(this);
      if (program.isPresent() && !detached) {
        cluster.exitHook.register();
      }
      IntStream.range(0, size).forEach(number -> cluster.newMember());
      routing.open(cluster.links, cluster.members());
      return cluster;
    }

    /** Starts a cluster and waits until it is ready. If another program takes a free port first, uses other ports. */
    public Cluster start() {
      for (int attempt = 1; ; attempt++) {
        boolean isNew = dir.filter(path -> Files.exists(path.resolve(names.apply(0)))).isEmpty();
        Cluster cluster = build();
        try {
          cluster.startAll();
          return cluster;
        } catch (RuntimeException e) {
          boolean mayRetry = isNew && basePort == 0 && cluster.logs().contains("in use");
          cluster.close();
          if (!mayRetry || attempt == PORT_ATTEMPTS) {
            throw e;
          }
          cluster.members.forEach(member -> Trees.delete(member.dir()));
        }
      }
    }
  }
}
