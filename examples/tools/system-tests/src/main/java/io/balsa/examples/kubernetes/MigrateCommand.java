package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code kubernetes migrate}: moves a running control plane from etcd to Balsa, and checks its objects and logs. */
@Command(
    name = "migrate",
    description =
        """
        Moves a control plane with a few hundred objects from etcd to Balsa, as described in \
        docs/store/moving.md. Fails if an object is missing or has changed, or if a controller logs an error that \
        it doesn't log when only the API server is restarted. \
        Needs etcd on the PATH. Deletes all its files at the end, unless it fails.\
        """,
    mixinStandardHelpOptions = true)
final class MigrateCommand implements Callable<Integer> {
  private static final List<String> CONTROLLERS =
      List.of(KubernetesPrograms.CONTROLLER_MANAGER, KubernetesPrograms.SCHEDULER);

  /** How long to wait for further errors in the logs once the controllers work again. */
  private static final Duration CALM = Duration.ofSeconds(10);

  /**
   * The errors after a restart vary, because they depend on what the controllers do at that moment. The API server is
   * restarted this many times before the migration, and again after it if there was an unusual error.
   */
  private static final int RESTARTS = 3;

  private static final int DEPLOYMENTS = 20;
  private static final int REPLICAS = 5;
  private static final int CONFIG_MAPS = 200;

  /** The objects that no controller changes. */
  private static final String UNCHANGING = "configmaps,secrets,services,roles,clusterroles";

  private final Narrator narrator = new Narrator(System.out);
  private int scaled = 1;

  @Override
  public Integer call() {
    KubernetesPrograms programs = KubernetesPrograms.find();
    ServerProgram balsa = ServerProgram.balsa();
    ServerProgram etcd = ServerProgram.etcd();
    Path dir = Trees.temporary("balsa-kubernetes-");
    narrator.say("Moving Kubernetes from etcd to Balsa; logs are in " + dir);
    ControlPlaneSpec spec = ControlPlaneSpec.onFreePorts(dir, 0, List.of());
    boolean passed;
    try (ControlPlane plane = ControlPlane.start(spec, programs, etcd, narrator)) {
      createObjects(plane);
      TreeSet<String> usual = new TreeSet<>();
      for (int i = 0; i < RESTARTS; i++) {
        usual.addAll(
            errorsDuring(plane, "restart", () -> plane.restartApiServer(plane.store(), () -> {})));
      }
      Cluster target =
          ControlPlaneSpec.onFreePorts(dir.resolve("balsa"), 0, List.of())
              .store(balsa, plane.keys());
      startStandby(plane, target, balsa);
      String before = objects(plane);
      TreeSet<String> errors;
      try (FinishingMigration migration = finish(plane, target, balsa)) {
        errors =
            errorsDuring(
                plane, "migration", () -> plane.restartApiServer(target, migration::confirm));
        plane.stopFirstStore();
        migration.awaitEnd();
      }
      String after = objects(plane);
      errors.removeAll(usual);
      for (int i = 0; i < RESTARTS && !errors.isEmpty(); i++) {
        errors.removeAll(
            errorsDuring(plane, "restart", () -> plane.restartApiServer(target, () -> {})));
      }
      errors.forEach(
          error -> narrator.failure("error that a restart alone doesn't cause: " + error));
      boolean isEqual = after.equals(before);
      narrator.step(
          "objects",
          isEqual ? "%,d have the same uid and resourceVersion" : "%,d, some of which have CHANGED",
          before.lines().count());
      passed = isEqual && errors.isEmpty();
    }
    if (passed) {
      Trees.delete(dir);
    }
    narrator.say(passed ? "PASSED" : "FAILED");
    return passed ? 0 : 1;
  }

  private void createObjects(ControlPlane plane) {
    StringBuilder objects = new StringBuilder();
    for (int i = 0; i < CONFIG_MAPS; i++) {
      objects.append(
          "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: map-%1$d}, data: {number: '%1$d'}}\n"
              .formatted(i));
    }
    for (int i = 0; i < DEPLOYMENTS; i++) {
      objects.append(
          """
          ---
          apiVersion: apps/v1
          kind: Deployment
          metadata: {name: app-%1$d}
          spec:
            replicas: %2$d
            selector: {matchLabels: {app: app-%1$d}}
            template:
              metadata: {labels: {app: app-%1$d}}
              spec: {containers: [{name: app, image: app}]}
          ---
          apiVersion: v1
          kind: Service
          metadata: {name: app-%1$d}
          spec: {selector: {app: app-%1$d}, ports: [{port: 80}]}
          """
              .formatted(i, REPLICAS));
    }
    plane.kubectl().apply(objects.toString());
    plane.kubectl().run("create", "deployment", "scaled", "--image=app");
    Await.until(
        "all pods exist",
        Kubectl.CONTROLLER_DEADLINE,
        () -> pods(plane) == DEPLOYMENTS * REPLICAS + scaled);
    narrator.step(
        "objects",
        "%d config maps, %d deployments and services, %d pods",
        CONFIG_MAPS,
        DEPLOYMENTS,
        pods(plane));
  }

  private static long pods(ControlPlane plane) {
    return plane.kubectl().run("get", "pods", "--output=name").lines().count();
  }

  private static String objects(ControlPlane plane) {
    return plane
        .kubectl()
        .run(
            "get",
            UNCHANGING,
            "--all-namespaces",
            "--output=jsonpath={range .items[*]}{.kind} {.metadata.namespace}/{.metadata.name}"
                + " {.metadata.uid} {.metadata.resourceVersion}{\"\\n\"}{end}");
  }

  /** Returns the kinds of errors that the controllers log during an action and until they work again. */
  private TreeSet<String> errorsDuring(ControlPlane plane, String name, Runnable action) {
    Map<String, Integer> logged = new LinkedHashMap<>();
    Map<String, Integer> restarts = new LinkedHashMap<>();
    for (String controller : CONTROLLERS) {
      logged.put(controller, LogErrors.lines(plane.spec().logFile(controller)));
      restarts.put(controller, plane.program(controller).restarts());
    }
    long start = System.nanoTime();
    action.run();
    long interruption = (System.nanoTime() - start) / 1_000_000;
    plane.kubectl().scale("deployment/scaled", ++scaled);
    Await.pause(CALM);
    TreeSet<String> errors = new TreeSet<>();
    for (String controller : CONTROLLERS) {
      LogErrors.since(plane.spec().logFile(controller), logged.getOrDefault(controller, 0))
          .forEach(error -> errors.add(controller + " " + error));
      if (plane.program(controller).restarts() > restarts.getOrDefault(controller, 0)) {
        errors.add(controller + " exited");
      }
    }
    narrator.step(
        name,
        "the API server was away for %,d ms; the controllers logged %d kinds of errors",
        interruption,
        errors.size());
    return errors;
  }

  private void startStandby(ControlPlane plane, Cluster target, ServerProgram balsa) {
    Path snapshot = plane.spec().dir().resolve("snapshot.db");
    List<String> save = new ArrayList<>(List.of("snapshot", "save", snapshot.toString()));
    save.add("--endpoints=" + plane.store().clientUrls());
    save.addAll(plane.storeCertificates());
    var _ = Programs.run(balsa.tool(), save);
    target.restore(balsa.tool(), snapshot, "--standby");
    plane.startOtherStore(target);
    narrator.step("standby", "restored three members of Balsa from a snapshot and started them");
  }

  /**
   * Starts the promotion of the target cluster, and returns when it only awaits confirmation. The API server then has to stop for
   * just a moment.
   */
  private FinishingMigration finish(ControlPlane plane, Cluster target, ServerProgram balsa) {
    List<String> options = new ArrayList<>();
    options.add("--from-cluster=" + plane.store().clientUrls());
    options.add("--endpoints=" + target.clientUrls());
    options.addAll(plane.storeCertificates());
    return FinishingMigration.start(
        balsa.tool(), options, line -> narrator.step("balsactl", "%s", line));
  }
}
