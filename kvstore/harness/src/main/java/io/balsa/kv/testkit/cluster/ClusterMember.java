package io.balsa.kv.testkit.cluster;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.server.KvServer;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.LogTail;
import io.balsa.kv.testkit.process.ProcessRef;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A member of a {@link Cluster}: its addresses, its files, and its latest process or server. One thread at a time may
 * start and stop it; any thread may observe it. Failures are {@link HarnessException}s.
 */
public final class ClusterMember {
  /** Saves each new cluster in this JVM the second for which it would listen for an older one. */
  private static final MemberEnvironment WITHOUT_WAIT =
      new MemberEnvironment() {
        @Override
        public Duration reconnectPause() {
          return Duration.ZERO;
        }
      };

  /** The flag of a member that was added to a running cluster. */
  public static final String JOIN = "--initial-cluster-state=existing";

  /** The longest time from a signal to the exit. */
  public static final Duration EXIT_DEADLINE = Duration.ofSeconds(15);

  private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(2);

  /** The timeout of health checks during the start, when a member on a busy machine responds slowly. */
  private static final Duration FIRST_HEALTH_TIMEOUT = Duration.ofSeconds(15);

  private final Cluster cluster;
  private final String name;
  private final int clientPort;
  private final List<String> flags = new CopyOnWriteArrayList<>();
  private volatile int peerPort;
  private volatile Routing.Route route;
  private volatile @Nullable KvServer server;
  private volatile @Nullable ProcessRef process;
  private @Nullable StoreClient client; // guarded by this

  /** The same as {@link #process}, if this JVM has started it. Provides the exit code. */
  private volatile @Nullable Process child;

  ClusterMember(Cluster cluster, String name, int clientPort) {
    this.cluster = cluster;
    this.name = name;
    this.clientPort = clientPort;
    this.peerPort = clientPort + 1;
    this.route = Routing.Route.toPort(peerPort);
  }

  public String name() {
    return name;
  }

  /** Returns the argument of {@link Cluster#member} for this member. */
  public int number() {
    return cluster.allMembers().indexOf(this);
  }

  public int clientPort() {
    return clientPort;
  }

  public int peerPort() {
    return peerPort;
  }

  public List<Integer> ports() {
    return List.of(clientPort, peerPort);
  }

  public String endpoint() {
    return FreePorts.HOST + ":" + clientPort;
  }

  public String clientUrl() {
    return scheme("--") + endpoint();
  }

  /** Returns the URL at which the other members reach this one, which may lead through a link. */
  public String peerUrl() {
    return scheme("--peer-") + route.host() + ":" + route.peerPort();
  }

  private String scheme(String prefix) {
    boolean isTls =
        flags.stream().anyMatch(flag -> flag.matches(prefix + "(cert-file=.+|auto-tls)"));
    return isTls ? "https://" : "http://";
  }

  /** Assigns a free peer port without a proxy, which the member uses from its next start. */
  public void changePeerPort() {
    peerPort = FreePorts.take();
    route = Routing.Route.toPort(peerPort);
  }

  void route(Routing.Route throughLinks) {
    route = throughLinks;
  }

  /** Returns the directory of all the member's files. */
  public Path dir() {
    return cluster.dir().resolve(name);
  }

  public Path dataDir() {
    return dir().resolve("data");
  }

  /** Returns the directory of the log, the state and the identity. */
  public Path filesDir() {
    return DataDirectory.filesIn(dataDir());
  }

  public Path logFile() {
    return dir().resolve("log");
  }

  /** Returns the end of the log, to append to an error message. */
  public String logTail() {
    return LogTail.print(name, logFile());
  }

  /** Adds flags for all later starts. A later flag overrides an earlier one. */
  public void addFlags(List<String> more) {
    flags.addAll(more);
  }

  /** Returns the flags that both the server and {@code snapshot restore} need. */
  public List<String> identityFlags() {
    return List.of(
        "--name=" + name,
        "--data-dir=" + dataDir(),
        "--initial-advertise-peer-urls=" + peerUrl(),
        "--initial-cluster=" + cluster.initialCluster());
  }

  /** Returns the command line. For a member in this JVM, it contains only flags. */
  public List<String> command(String... moreFlags) {
    List<String> command = new ArrayList<>();
    cluster.program().ifPresent(program -> command.addAll(program.command()));
    command.addAll(identityFlags());
    command.add("--listen-client-urls=" + clientUrl());
    command.add("--advertise-client-urls=" + scheme("--") + route.host() + ":" + clientPort);
    command.add("--listen-peer-urls=" + scheme("--peer-") + FreePorts.HOST + ":" + peerPort);
    command.addAll(flags);
    command.addAll(List.of(moreFlags));
    return command;
  }

  /** Returns the configuration of a member in this JVM. */
  public ServerConfig config(String... moreFlags) {
    return ServerConfig.of(Flags.parse(command(moreFlags), new TreeMap<>()));
  }

  /** Starts the stopped member and waits until it is ready. The flags apply to this start only. */
  public void start(String... moreFlags) {
    launch(moreFlags);
    awaitReady();
  }

  /** Like {@link #start}, but returns before the member is ready. */
  public void launch(String... moreFlags) {
    if (cluster.program().isPresent()) {
      launch(List.of(), Map.of(), moreFlags);
    } else {
      server = KvServer.start(config(moreFlags), WITHOUT_WAIT);
    }
  }

  /** Like {@link #launch(String...)}, for a process with additional JVM options and environment variables. */
  public void launch(List<String> jvmOptions, Map<String, String> variables, String... moreFlags) {
    Map<String, String> environment = new HashMap<>(cluster.program().orElseThrow().environment());
    environment.putAll(variables);
    Stream.concat(route.jvmOptions().stream(), jvmOptions.stream())
        .forEach(option -> environment.merge("JAVA_OPTS", option, (a, b) -> a + " " + b));
    synchronized (cluster) { // A process that starts while the cluster closes would be left behind.
      if (cluster.isClosed()) {
        throw new HarnessException("the cluster is closed");
      }
      Trees.create(dir());
      Process started = Programs.start(logFile(), command(moreFlags), environment);
      process = ProcessRef.of(started);
      child = started;
    }
  }

  /** Takes control of a process that another JVM has started for this member. */
  public void adopt(ProcessRef started) {
    process = started;
  }

  /** Waits until the member serves requests. Fails if it stops or makes no progress. */
  public void awaitReady() {
    cluster.awaitReady(List.of(this));
  }

  Startup startup() {
    return new Startup(name, logFile(), process(), () -> isHealthy(FIRST_HEALTH_TIMEOUT));
  }

  /** Returns whether the process is alive, or the server in this JVM has been started and not stopped. */
  public boolean isRunning() {
    if (child != null) {
      return child.isAlive();
    }
    return server != null || (process != null && process.isAlive());
  }

  /** Returns the running server of a member in this JVM. */
  public KvServer server() {
    return Objects.requireNonNull(server, name + " isn't running in this JVM");
  }

  /** Returns the latest process, which may have exited. */
  public ProcessRef process() {
    return Objects.requireNonNull(process, name + " was never started as a process");
  }

  /** Returns the exit code of the latest process that this JVM has started, if it has exited. */
  public Optional<Integer> exitCode() {
    return Optional.ofNullable(child).filter(last -> !last.isAlive()).map(Process::exitValue);
  }

  /** Stops the member gracefully (SIGTERM), even if it is paused, and waits for its end. */
  public void stop() {
    if (cluster.program().isPresent()) {
      process().terminate();
      awaitExit();
    } else {
      server().close();
      server = null;
    }
  }

  /** Kills the process (SIGKILL) and waits until it has exited. */
  public void kill() {
    process().kill();
    awaitExit();
  }

  /** Waits until the process has exited. Fails after {@link #EXIT_DEADLINE}. */
  public void awaitExit() {
    if (!Await.holds(EXIT_DEADLINE, () -> !isRunning())) {
      throw new HarnessException(
          name + " didn't exit within " + EXIT_DEADLINE.toSeconds() + " s" + logTail());
    }
  }

  /** Returns a client of this member that never retries. The cluster closes it. */
  public synchronized StoreClient client() {
    if (client == null) {
      var builder = StoreClient.builder(List.of(clientUrl())).withoutRetries();
      cluster.tls().map(MutualTls::forGrpc).ifPresent(builder::tls);
      client = builder.timeout(cluster.callTimeout()).build();
    }
    return client;
  }

  synchronized void closeClient() {
    if (client != null) {
      client.close();
    }
  }

  /** Returns the member's status, or empty if it doesn't respond. */
  public Optional<StatusResponse> status() {
    try {
      return isRunning() ? Optional.of(client().status()) : Optional.empty();
    } catch (StatusRuntimeException e) {
      return Optional.empty(); // Paused or still starting.
    }
  }

  boolean isLeader() {
    if (server != null) {
      return server.node().status().isLeader();
    }
    return status().filter(own -> own.getLeader() == own.getHeader().getMemberId()).isPresent();
  }

  /** Waits until the member responds to {@link #client} and has applied the revision. */
  public void awaitRevision(long revision) {
    Await.until(
        name + " has revision " + revision,
        Startup.PATIENCE,
        () -> status().filter(own -> own.getHeader().getRevision() >= revision).isPresent());
  }

  /** Returns whether the member reports that it can serve requests, which requires a leader. */
  public boolean isHealthy() {
    return isRunning() && isHealthy(HEALTH_TIMEOUT);
  }

  private boolean isHealthy(Duration timeout) {
    HttpURLConnection connection = http("/health", timeout);
    try {
      return connection.getResponseCode() == HttpURLConnection.HTTP_OK
          && new String(connection.getInputStream().readNBytes(1024), StandardCharsets.UTF_8)
              .contains("\"true\"");
    } catch (IOException e) {
      return false; // Down or still starting.
    } finally {
      connection.disconnect();
    }
  }

  /** Returns a connection to a path of the client port. It isn't established yet. */
  public HttpURLConnection http(String path, Duration timeout) {
    URI uri = URI.create(clientUrl() + path);
    var connection = (HttpURLConnection) Trees.unchecked(() -> uri.toURL().openConnection());
    connection.setConnectTimeout((int) timeout.toMillis());
    connection.setReadTimeout((int) timeout.toMillis());
    if (connection instanceof HttpsURLConnection encrypted) {
      SSLContext tls = cluster.tls().map(MutualTls::forHttp).orElseGet(MutualTls::trustingAnyone);
      encrypted.setSSLSocketFactory(tls.getSocketFactory());
    }
    return connection;
  }

  /** Returns the name and the client address, for people. */
  @Override
  public String toString() {
    return name + " on " + endpoint();
  }
}
