package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.measure.DiskCounter;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The measured cluster: a new cluster of Balsa or etcd, or a cluster that is already running. Thread-safe. */
public final class Subject implements AutoCloseable {
  public static final int MEMBERS = 3;
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

  /** A member with much data takes long to start. */
  public static final Duration PATIENCE = Duration.ofMinutes(10);

  public static final String BALSA = "balsa";
  public static final String ETCD = "etcd";

  /** The end of a target's name if the members of its new cluster encrypt all connections. */
  private static final String TLS = "-tls";

  private final String name;
  private final List<InetSocketAddress> endpoints;
  private final @Nullable Cluster cluster;
  private final boolean tls;

  private Subject(
      String name, List<InetSocketAddress> endpoints, @Nullable Cluster cluster, boolean tls) {
    this.name = name;
    this.tls = tls;
    this.endpoints = List.copyOf(endpoints);
    this.cluster = cluster;
  }

  static boolean usesTls(String target) {
    return target.endsWith(TLS);
  }

  private static Subject start(
      String name, ServerProgram program, int members, List<String> flags) {
    if (members < 1) {
      throw new HarnessException("a cluster needs at least one member");
    }
    boolean tls = usesTls(name);
    Cluster cluster =
        Cluster.of(program)
            .size(members)
            .flags(tls ? List.of("--auto-tls", "--peer-auto-tls") : List.of())
            .flags(flags)
            .patience(PATIENCE)
            .callTimeout(CALL_TIMEOUT)
            .start();
    List<InetSocketAddress> endpoints =
        cluster.members().stream().map(member -> address(member.endpoint())).toList();
    return new Subject(name, endpoints, cluster, tls);
  }

  /** Connects to a running cluster. The resource usage of its members isn't measured. */
  private static Subject at(String endpoints) {
    return new Subject(
        endpoints, Arrays.stream(endpoints.split(",")).map(Subject::address).toList(), null, false);
  }

  /**
   * Starts three members of {@code balsa} or {@code etcd}, with TLS if the name ends in {@code -tls}, or connects to a
   * running cluster's endpoints.
   */
  public static Subject open(String target, List<String> flags) {
    return open(target, MEMBERS, flags);
  }

  /** Like {@link #open(String, List)}, with the given number of members for a new cluster. */
  public static Subject open(String target, int members, List<String> flags) {
    return open(target, members, flags, Map.of());
  }

  /** Like {@link #open(String, int, List)}, with additional environment variables for the members. */
  public static Subject open(
      String target, int members, List<String> flags, Map<String, String> environment) {
    return switch (target) {
      case BALSA, BALSA + TLS ->
          start(target, ServerProgram.balsa().withEnvironment(environment), members, flags);
      case ETCD, ETCD + TLS ->
          start(target, ServerProgram.etcd().withEnvironment(environment), members, flags);
      default -> at(target);
    };
  }

  /** Starts one member of {@code balsa} or {@code etcd} that may use only the first processor. Needs {@code taskset}. */
  public static Subject onOneProcessor(String system) {
    List<String> command = new ArrayList<>();
    command.addAll(List.of(Programs.requireOnPath("taskset").toString(), "-c", "0"));
    command.addAll((system.equals(ETCD) ? ServerProgram.etcd() : ServerProgram.balsa()).command());
    return start(
        system,
        new ServerProgram(command, Map.of()),
        1,
        List.of("--quota-backend-bytes=8000000000"));
  }

  private static InetSocketAddress address(String endpoint) {
    int colon = endpoint.lastIndexOf(':');
    if (colon < 0) {
      throw new HarnessException("an endpoint must be HOST:PORT, not " + endpoint);
    }
    return new InetSocketAddress(
        endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1)));
  }

  public String name() {
    return name;
  }

  public List<InetSocketAddress> endpoints() {
    return endpoints;
  }

  /** Opens connections that are spread over all members. */
  public Connections connect(int count) {
    return Connections.open(endpoints, count, tls);
  }

  /** Opens connections to the leader. */
  Connections connectToLeader(int count) {
    return Connections.open(List.of(Connections.leader(endpoints, tls)), count, tls);
  }

  /** Returns the measured cluster if this process started it, otherwise empty. */
  public Optional<Cluster> cluster() {
    return Optional.ofNullable(cluster);
  }

  /** Like {@link #cluster}, for a benchmark that controls the members' processes. */
  public Cluster ownCluster() {
    return cluster()
        .orElseThrow(() -> new HarnessException("this benchmark can't use a running cluster"));
  }

  public Optional<Usage> usage() {
    return cluster()
        .flatMap(mine -> Usage.of(mine.members().stream().map(m -> m.process().pid()).toList()));
  }

  /** Returns the number of bytes that all processes have written to the members' disk. */
  OptionalLong writtenBytes() {
    return cluster == null ? OptionalLong.empty() : DiskCounter.writtenBytes(cluster.dir());
  }

  @Override
  public void close() {
    cluster().ifPresent(Cluster::close);
  }
}
