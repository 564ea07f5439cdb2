package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.MutualTls;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The configuration of a control plane. Immutable.
 *
 * @param port the API server's port; the other programs use the ports after it
 * @param members the number of members of the store
 * @param nodes the number of simulated nodes
 * @param apiServerFlags additional flags of kube-apiserver
 * @param storeFlags additional flags of the members
 */
record ControlPlaneSpec(
    Path dir,
    int port,
    int members,
    int nodes,
    List<String> apiServerFlags,
    List<String> storeFlags) {
  static final int MEMBERS = 3;

  private static final int STORE_OFFSET = 10;
  private static final List<String> STORE_FLAGS =
      List.of(
          "--watch-progress-notify-interval=5s", // as in clusters of kubeadm
          "--auto-compaction-mode=periodic",
          "--auto-compaction-retention=5m");

  ControlPlaneSpec {
    apiServerFlags = List.copyOf(apiServerFlags);
    storeFlags = List.copyOf(storeFlags);
  }

  /** Returns a configuration with three members on ports that are currently free. */
  static ControlPlaneSpec onFreePorts(Path dir, int nodes, List<String> apiServerFlags) {
    int port = FreePorts.take(STORE_OFFSET + MEMBERS * Cluster.PORT_STEP).get(0);
    return new ControlPlaneSpec(dir, port, MEMBERS, nodes, apiServerFlags, List.of());
  }

  ControlPlaneSpec withStoreFlags(String... flags) {
    return new ControlPlaneSpec(dir, port, members, nodes, apiServerFlags, List.of(flags));
  }

  /** Issues the certificates of the store, and returns it. The control plane supervises its processes. */
  Cluster store(ServerProgram server, ControlPlaneKeys keys) {
    MutualTls tls = new MutualTls(keys.storeAuthority(), keys.storeRoot());
    return layOut(Cluster.of(server)).tls(tls).flags(STORE_FLAGS).flags(storeFlags).build();
  }

  private Cluster.Builder layOut(Cluster.Builder store) {
    return store.detached().dir(storeDir()).size(members).basePort(port + STORE_OFFSET);
  }

  Path storeDir() {
    return dir.resolve("store");
  }

  Path keysDir() {
    return dir.resolve("pki");
  }

  Path kubeconfig() {
    return dir.resolve("kubeconfig");
  }

  Path logFile(String program) {
    return dir.resolve(program + ".log");
  }

  int controllerManagerPort() {
    return port + 1;
  }

  int schedulerPort() {
    return port + 2;
  }

  int kwokPort() {
    return port + 3;
  }

  /** Returns the URL of the member's metrics and health, which are served without TLS. */
  static String metricsUrl(ClusterMember member) {
    return "http://" + FreePorts.HOST + ":" + metricsPort(member);
  }

  private static int metricsPort(ClusterMember member) {
    return member.peerPort() + 1;
  }

  /** Returns all ports on which a program listens. */
  List<Integer> ports() {
    return Stream.concat(
            IntStream.rangeClosed(port, kwokPort()).boxed(),
            layOut(Cluster.inProcess()).build().members().stream()
                .flatMap(m -> Stream.of(m.clientPort(), m.peerPort(), metricsPort(m))))
        .toList();
  }
}
