package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A running control plane and the cluster that stores its state. Programs that exit are started again. All of them are
 * stopped when {@link #close} is called or this JVM exits. Thread-safe.
 */
final class ControlPlane implements AutoCloseable {
  private final ControlPlaneSpec spec;
  private final CommandLines commands;
  private final ControlPlaneKeys keys;
  private final Cluster store;
  private final List<BackgroundProgram> storePrograms = new ArrayList<>();
  private final ApiClient api;
  private final Kubectl kubectl;
  private final ExitHook exitHook = new ExitHook("stop-control-plane", this::stopAll);

  /** Programs in the order of their start. Those in the same group are started and stopped together. */
  private final List<List<BackgroundProgram>> groups = new ArrayList<>(); // guarded by this

  private boolean closed; // guarded by this

  private ControlPlane(ControlPlaneSpec spec, KubernetesPrograms programs, ServerProgram home) {
    this.spec = spec;
    this.keys = ControlPlaneKeys.create(spec);
    this.commands = new CommandLines(spec, programs, keys);
    this.store = spec.store(home, keys);
    this.api = new ApiClient(localUrl(spec.port()), keys.authority().forHttp(keys.admin()));
    this.kubectl = new Kubectl(programs.get(KubernetesPrograms.KUBECTL), spec);
  }

  static String localUrl(int port) {
    return "https://" + FreePorts.HOST + ":" + port;
  }

  /** Starts all programs and waits until they are ready. Uses the data of an earlier run in the same directory. */
  static ControlPlane start(
      ControlPlaneSpec spec, KubernetesPrograms programs, ServerProgram home, Narrator narrator) {
    if (spec.nodes() > 0) {
      programs.get(KubernetesPrograms.KWOK); // Fails if it isn't installed.
    }
    requireFreePorts(spec);
    ControlPlane plane = new ControlPlane(spec, programs, home);
    plane.requireSameStore();
    plane.exitHook.register();
    try {
      plane.startStore(narrator);
      plane.startKubernetes(narrator);
      plane.startNodes(narrator);
      plane.programs().forEach(BackgroundProgram::supervise);
      return plane;
    } catch (RuntimeException e) {
      plane.close();
      throw e;
    }
  }

  static void requireFreePorts(ControlPlaneSpec spec) {
    FreePorts.require(spec.ports(), "stop the programs that use them, or choose another --port");
  }

  /**
   * Fails if the directory has the data of a store with other members or ports. Members must keep their ports, because they have
   * stored each other's addresses.
   */
  private void requireSameStore() {
    Path record = spec.storeDir().resolve("members");
    try {
      if (Files.notExists(record)) {
        Files.writeString(record, store.initialCluster());
      } else if (!Files.readString(record).equals(store.initialCluster())) {
        throw new HarnessException(
            String.format(
                "%s contains the data of a store with the members %s: use the same --members and"
                    + " --port again, or delete the data with --fresh",
                spec.dir(), Files.readString(record)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void startStore(Narrator narrator) {
    storePrograms.addAll(startMembers(store, newGroup()));
    StoreUsers.create(store.members().get(0), keys.storeAuthority().forGrpc(keys.storeRoot()));
    narrator.step("store", "%s", store);
  }

  private List<BackgroundProgram> startMembers(Cluster store, List<BackgroundProgram> group) {
    for (ClusterMember member : store.members()) {
      String metrics = "--listen-metrics-urls=" + ControlPlaneSpec.metricsUrl(member);
      launch(group, member.name(), member.command(metrics), member.logFile());
    }
    for (int i = 0; i < group.size(); i++) {
      ClusterMember member = store.members().get(i);
      group.get(i).awaitReady(() -> isHealthy(member));
    }
    return group;
  }

  /**
   * Starts the members of another store, whose data directories exist, and waits until they are healthy. The API server
   * doesn't use them yet.
   */
  void startOtherStore(Cluster store) {
    List<BackgroundProgram> group = new ArrayList<>();
    synchronized (this) {
      groups.add(0, group); // The API server, which will depend on it, is stopped first.
    }
    startMembers(store, group).forEach(BackgroundProgram::supervise);
  }

  /** Stops the first store, once the API server uses another one. */
  void stopFirstStore() {
    storePrograms.forEach(BackgroundProgram::release);
    storePrograms.forEach(BackgroundProgram::terminate);
    storePrograms.forEach(BackgroundProgram::awaitExit);
  }

  /** Stops the API server, runs the action, and starts the API server again with the members of the given store. */
  void restartApiServer(Cluster store, Runnable whileStopped) {
    var server = restart(KubernetesPrograms.API_SERVER, commands.apiServer(store), whileStopped);
    awaitApi(server);
    server.supervise();
  }

  /** Stops the controller manager, runs the action, and starts it again. Doesn't wait until it is ready. */
  void restartControllerManager(Runnable whileStopped) {
    restart(KubernetesPrograms.CONTROLLER_MANAGER, commands.controllerManager(), whileStopped)
        .supervise();
  }

  private BackgroundProgram restart(String name, List<String> command, Runnable whileStopped) {
    BackgroundProgram old = program(name);
    old.terminate();
    old.awaitExit();
    whileStopped.run();
    List<BackgroundProgram> group = groupOf(old);
    synchronized (this) {
      group.remove(old);
    }
    return start(name, command, group);
  }

  private synchronized List<BackgroundProgram> groupOf(BackgroundProgram program) {
    return groups.stream().filter(group -> group.contains(program)).findFirst().orElseThrow();
  }

  private void awaitApi(BackgroundProgram server) {
    server.awaitReady(() -> api.isOk(localUrl(spec.port()) + "/readyz"));
  }

  private void startKubernetes(Narrator narrator) {
    awaitApi(start(KubernetesPrograms.API_SERVER, commands.apiServer(store), newGroup()));
    narrator.step("API", "%s on %s", KubernetesPrograms.API_SERVER, localUrl(spec.port()));
    List<BackgroundProgram> controllers = newGroup();
    var manager =
        start(KubernetesPrograms.CONTROLLER_MANAGER, commands.controllerManager(), controllers);
    var scheduler = start(KubernetesPrograms.SCHEDULER, commands.scheduler(), controllers);
    manager.awaitReady(() -> api.isOk(localUrl(spec.controllerManagerPort()) + "/healthz"));
    scheduler.awaitReady(() -> api.isOk(localUrl(spec.schedulerPort()) + "/healthz"));
    narrator.step("control", "%s, %s", manager.name(), scheduler.name());
  }

  private void startNodes(Narrator narrator) {
    if (spec.nodes() == 0) {
      return;
    }
    start(KubernetesPrograms.KWOK, commands.kwok(), newGroup())
        .awaitReady(
            () -> api.isOk("http://" + FreePorts.HOST + ":" + spec.kwokPort() + "/healthz"));
    kubectl.apply(
        IntStream.rangeClosed(1, spec.nodes())
            .mapToObj(i ->
                """
                apiVersion: v1
                kind: Node
                metadata:
                  name: node-%1$d
                  labels: {kubernetes.io/hostname: node-%1$d, kubernetes.io/os: linux}
                """
                    .formatted(i))
            .collect(Collectors.joining("---\n")));
    kubectl.run("wait", "node", "--all", "--for=condition=Ready", "--timeout=5m");
    narrator.step("nodes", "%d simulated by kwok", spec.nodes());
  }

  private synchronized List<BackgroundProgram> newGroup() {
    List<BackgroundProgram> group = new ArrayList<>();
    groups.add(group);
    return group;
  }

  private BackgroundProgram start(
      String name, List<String> command, List<BackgroundProgram> group) {
    return launch(group, name, command, spec.logFile(name));
  }

  private synchronized BackgroundProgram launch(
      List<BackgroundProgram> group, String name, List<String> command, Path log) {
    if (closed) {
      throw new HarnessException("interrupted");
    }
    BackgroundProgram program = BackgroundProgram.start(name, command, log);
    group.add(program);
    return program;
  }

  ControlPlaneSpec spec() {
    return spec;
  }

  Cluster store() {
    return store;
  }

  ApiClient api() {
    return api;
  }

  ControlPlaneKeys keys() {
    return keys;
  }

  /** Returns the options with which balsactl is the store's user root. */
  List<String> storeCertificates() {
    return List.of(
        "--cacert=" + keys.storeAuthority().certificate(),
        "--cert=" + keys.storeRoot().certificate(),
        "--key=" + keys.storeRoot().key());
  }

  Kubectl kubectl() {
    return kubectl;
  }

  /** Returns the program with this name, such as {@code n1} or {@code kube-scheduler}. */
  BackgroundProgram program(String name) {
    return programs().stream()
        .filter(program -> program.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException(name + " isn't running"));
  }

  private synchronized List<BackgroundProgram> programs() {
    return groups.stream().flatMap(List::stream).toList();
  }

  /** Returns whether the member can serve requests. */
  boolean isHealthy(ClusterMember member) {
    return api.isOk(ControlPlaneSpec.metricsUrl(member) + "/health");
  }

  /** Returns the leader of the store, if a member reports to be it. */
  Optional<ClusterMember> storeLeader() {
    return store.members().stream()
        .filter(member ->
            api.get(ControlPlaneSpec.metricsUrl(member) + "/metrics")
                .lines()
                .anyMatch(line -> line.matches("etcd_server_is_leader 1(\\.0)?")))
        .findFirst();
  }

  /** Stops all programs: first those that depend on others. */
  @Override
  public void close() {
    stopAll();
    exitHook.remove();
  }

  private void stopAll() {
    List<List<BackgroundProgram>> latestFirst;
    synchronized (this) {
      closed = true;
      latestFirst = new ArrayList<>(groups);
    }
    Collections.reverse(latestFirst);
    latestFirst.forEach(group -> group.forEach(BackgroundProgram::release));
    for (List<BackgroundProgram> group : latestFirst) {
      group.forEach(BackgroundProgram::terminate);
      group.forEach(BackgroundProgram::awaitExit);
    }
  }
}
