package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The command lines of Kubernetes' programs, with the files that they need. Immutable. */
final class CommandLines {
  private final ControlPlaneSpec spec;
  private final KubernetesPrograms programs;
  private final ControlPlaneKeys keys;

  CommandLines(ControlPlaneSpec spec, KubernetesPrograms programs, ControlPlaneKeys keys) {
    this.spec = spec;
    this.programs = programs;
    this.keys = keys;
  }

  List<String> apiServer(Cluster store) {
    List<String> command = new ArrayList<>();
    command.add(programs.get(KubernetesPrograms.API_SERVER).toString());
    command.add("--etcd-servers=" + store.clientUrls());
    command.add("--etcd-cafile=" + keys.storeAuthority().certificate());
    command.add("--etcd-certfile=" + keys.storeClient().certificate());
    command.add("--etcd-keyfile=" + keys.storeClient().key());
    // Disable the API server's compaction. Only the store's user root may compact the history, so
    // the members do it themselves.
    command.add("--etcd-compaction-interval=0");
    command.add("--bind-address=" + FreePorts.HOST);
    command.add("--advertise-address=" + FreePorts.HOST);
    // Don't publish endpoints for the service "kubernetes", because they can't be on the loopback
    // interface.
    command.add("--endpoint-reconciler-type=none");
    command.addAll(serving(spec.port()));
    command.add("--client-ca-file=" + keys.authority().certificate());
    command.add("--authorization-mode=RBAC");
    command.add("--service-account-issuer=https://kubernetes.default.svc");
    command.add("--service-account-key-file=" + keys.serviceAccounts().certificate());
    command.add("--service-account-signing-key-file=" + keys.serviceAccounts().key());
    command.add("--service-cluster-ip-range=10.96.0.0/16");
    command.add("--allow-privileged");
    command.addAll(spec.apiServerFlags());
    return command;
  }

  List<String> controllerManager() {
    List<String> command = new ArrayList<>();
    command.add(programs.get(KubernetesPrograms.CONTROLLER_MANAGER).toString());
    command.addAll(controller(keys.controllerManager(), spec.controllerManagerPort()));
    command.add("--use-service-account-credentials");
    command.add("--root-ca-file=" + keys.authority().certificate());
    command.add("--service-account-private-key-file=" + keys.serviceAccounts().key());
    command.add("--cluster-signing-cert-file=" + keys.authority().certificate());
    command.add("--cluster-signing-key-file=" + keys.authority().identity().key());
    return command;
  }

  List<String> scheduler() {
    List<String> command = new ArrayList<>();
    command.add(programs.get(KubernetesPrograms.SCHEDULER).toString());
    command.addAll(controller(keys.scheduler(), spec.schedulerPort()));
    return command;
  }

  private List<String> controller(Path kubeconfig, int port) {
    List<String> flags = new ArrayList<>(serving(port));
    flags.add("--bind-address=" + FreePorts.HOST);
    flags.add("--kubeconfig=" + kubeconfig);
    flags.add("--authentication-kubeconfig=" + kubeconfig);
    flags.add("--authorization-kubeconfig=" + kubeconfig);
    return flags;
  }

  private List<String> serving(int port) {
    return List.of(
        "--secure-port=" + port,
        "--tls-cert-file=" + keys.server().certificate(),
        "--tls-private-key-file=" + keys.server().key());
  }

  List<String> kwok() {
    return List.of(
        programs.get(KubernetesPrograms.KWOK).toString(),
        "--kubeconfig=" + spec.kubeconfig(),
        "--manage-all-nodes",
        "--server-address=" + FreePorts.HOST + ":" + spec.kwokPort());
  }
}
