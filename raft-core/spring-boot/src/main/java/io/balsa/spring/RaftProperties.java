package io.balsa.spring;

import io.balsa.raft.model.MayGrow;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.Transport.Network;
import io.balsa.raft.transport.netty.NettyNetwork;
import io.balsa.raft.transport.netty.tls.CertificateNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties below {@code balsa.raft}. Set one of {@code stateful-set.service}, {@code seeds} and {@code servers}. For other
 * settings, define a {@link RaftServerCustomizer}. No property creates a cluster.
 *
 * @param name the name of this host: that of its pod, or one in the seeds
 * @param seeds the names and endpoints of this host and of others, such as n1=a:2380,n2=b:2380,n3=c:2380
 * @param servers the comma-separated endpoints of a cluster of which this process is only a client
 * @param dataDir the data directory of this host, on a persistent volume. Never share it
 * @param refillEmptyDirectory whether the cluster refills a host that has lost its data. By default, only in a StatefulSet, whose
 *     pods never start without their volumes
 * @param movedFrom the former endpoints, if hosts have moved here with their directories
 * @param forkedFrom the endpoints of the original, if the directories are copies that become a separate cluster
 * @param forkName the name of that cluster: the same on all copies, and a new one for each fork
 * @param replicas the number of voters in each group of a new cluster
 * @param zone the zone of this host. The replicas of each group are spread over the zones
 * @param administrators the common names of the certificates that may change the cluster, or * for every client
 * @param localAdministration whether clients on this machine, or in this pod, may change the cluster
 * @param plaintext whether connections without TLS are allowed outside loopback. For TLS, define a bean of the type Network instead
 * @param timeout how long commands and queries are retried
 * @param lockTtl how long the locks and roles of a silent process remain taken
 * @param leaderRoles the roles for which Spring Integration's leadership events are published
 */
@ConfigurationProperties(prefix = "balsa.raft", ignoreUnknownFields = false)
@MayGrow
public record RaftProperties(
    @DefaultValue("") String name,
    @DefaultValue("") String seeds,
    @Nullable Pods statefulSet,
    @DefaultValue("") String servers,
    @Nullable Path dataDir,
    @Nullable Boolean refillEmptyDirectory,
    @DefaultValue("") String movedFrom,
    @DefaultValue("") String forkedFrom,
    @DefaultValue("") String forkName,
    @DefaultValue("3") int replicas,
    @DefaultValue("") String zone,
    @DefaultValue List<String> administrators,
    boolean localAdministration,
    boolean plaintext,
    @DefaultValue("30s") Duration timeout,
    @DefaultValue("15s") Duration lockTtl,
    @DefaultValue("leader") List<String> leaderRoles) {

  /**
   * The StatefulSet whose first pods are the hosts.
   *
   * @param service the DNS name of the headless service, and the port of the pods, as name:port
   * @param hosts how many pods store data. Never scale below this number
   */
  public record Pods(@DefaultValue("") String service, @DefaultValue("3") int hosts) {
    String seed(String pod) {
      return pod + "=" + pod + "." + service;
    }
  }

  RaftClient.Builder client() {
    requireOneSource();
    return RaftClient.builder(servers).timeout(timeout).network(network());
  }

  private Network network() {
    return plaintext ? NettyNetwork.plaintext() : new NettyNetwork();
  }

  /** @param isInKubernetes whether this process runs in a pod, whose root file system ends with its container */
  RaftServer.Builder server(boolean isInKubernetes) {
    requireOneSource();
    require(
        forkedFrom.isEmpty() == forkName.isEmpty(),
        "set both balsa.raft.forked-from and balsa.raft.fork-name");
    RaftServer.Builder server = statefulSet == null ? host() : pod(statefulSet);
    if (Objects.requireNonNullElse(refillEmptyDirectory, statefulSet != null)) {
      // The refill would hide each restart's loss of the data, until all pods restart at once.
      require(
          statefulSet == null || !isInKubernetes || !isOnRootFileSystem(directory()),
          "balsa.raft.data-dir is "
              + directory().toAbsolutePath()
              + ", on the container's disk, which each restart empties. Set it to a path on the pod's persistent volume");
      server.refillEmptyDirectory();
    }
    if (!movedFrom.isEmpty()) {
      server.movedFrom(movedFrom);
    }
    if (!forkedFrom.isEmpty()) {
      server.forkedFrom(forkedFrom, forkName);
    }
    if (localAdministration) {
      server.allowLocalAdministration();
    }
    return server
        .network(network())
        .replicas(replicas)
        .zone(zone)
        .allowAdministration(this::isAdministrator);
  }

  private Path directory() {
    if (dataDir == null) {
      throw new IllegalArgumentException(
          "set balsa.raft.data-dir to a directory on a persistent volume");
    }
    return dataDir;
  }

  private static boolean isOnRootFileSystem(Path directory) {
    Path existing = directory.toAbsolutePath();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    try {
      return Files.getFileStore(existing).equals(Files.getFileStore(existing.getRoot()));
    } catch (IOException e) {
      return false; // What can't be examined is no reason to refuse the start.
    }
  }

  private RaftServer.Builder host() {
    require(!name.isEmpty(), "set balsa.raft.name to the name of this host in balsa.raft.seeds");
    return RaftServer.builder(name, directory(), seeds);
  }

  private RaftServer.Builder pod(Pods set) {
    require(
        name.matches(".+-\\d+"),
        "set balsa.raft.name to the name of the pod, such as app-0; it is '" + name + "'");
    require(set.service().contains(":"), "set balsa.raft.stateful-set.service to name:port");
    require(set.hosts() > 0, "balsa.raft.stateful-set.hosts must be at least 1");
    String prefix = name.substring(0, name.lastIndexOf('-') + 1);
    String hosts =
        IntStream.range(0, set.hosts())
            .mapToObj(n -> set.seed(prefix + n))
            .collect(Collectors.joining(","));
    return RaftServer.builder(name, directory(), set.seed(name)).hosts(hosts);
  }

  boolean isAdministrator(Optional<X509Certificate> client) {
    return administrators.contains("*")
        || client
            .flatMap(CertificateNames::commonName)
            .filter(administrators::contains)
            .isPresent();
  }

  private void requireOneSource() {
    require(
        Stream.of(statefulSet != null, !seeds.isEmpty(), !servers.isEmpty())
                .filter(set -> set)
                .count()
            == 1,
        "set exactly one of balsa.raft.stateful-set.service, balsa.raft.seeds and balsa.raft.servers. In tests, import TemporaryRaftServer");
  }

  static void require(boolean condition, String advice) {
    if (!condition) {
      throw new IllegalArgumentException(advice);
    }
  }
}
