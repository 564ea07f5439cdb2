package io.balsa.examples.kubernetes;

import io.balsa.examples.process.ClusterSpec;
import io.balsa.examples.process.FreePorts;
import io.balsa.examples.process.MemberSpec;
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
 */
record ControlPlaneSpec(Path dir, int port, int members, int nodes, List<String> apiServerFlags) {
  static final int MEMBERS = 3;

  private static final int STORE_OFFSET = 10;

  ControlPlaneSpec {
    apiServerFlags = List.copyOf(apiServerFlags);
  }

  /** Returns a configuration with three members on ports that are currently free. */
  static ControlPlaneSpec onFreePorts(Path dir, int nodes, List<String> apiServerFlags) {
    while (true) {
      int port = FreePorts.take(1).get(0);
      ControlPlaneSpec spec = new ControlPlaneSpec(dir, port, MEMBERS, nodes, apiServerFlags);
      if (spec.ports().stream().allMatch(FreePorts::isFree)) {
        return spec;
      }
    }
  }

  /** Returns the store, whose client ports are 10 apart. It needs the flags for its certificates. */
  ClusterSpec store() {
    return ClusterSpec.numbered(storeDir(), members, port + STORE_OFFSET, List.of())
        .withTls(List.of());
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
  static String metricsUrl(MemberSpec member) {
    return "http://" + MemberSpec.HOST + ":" + metricsPort(member);
  }

  private static int metricsPort(MemberSpec member) {
    return member.peerPort() + 1;
  }

  /** Returns all ports on which a program listens. */
  List<Integer> ports() {
    return Stream.concat(
            IntStream.rangeClosed(port, kwokPort()).boxed(),
            store().members().stream()
                .flatMap(m -> Stream.of(m.clientPort(), m.peerPort(), metricsPort(m))))
        .toList();
  }
}
