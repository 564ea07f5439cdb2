package io.balsa.examples.kubernetes;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;

/** {@code kubernetes undo}: deletes a namespace, brings it back with {@code balsactl undo}, and checks that Kubernetes continues. */
@Command(
    name = "undo",
    description =
        """
        Deletes a namespace and brings it back with balsactl undo: from the store's history, and then from the archive. \
        The scheduler keeps running. Fails if an object is missing, if a watcher or the scheduler misses one, if the \
        controllers don't continue, or if balsactl audit doesn't name the certificate. \
        Deletes all its files at the end, unless it fails.\
        """,
    mixinStandardHelpOptions = true)
final class UndoCommand implements Callable<Integer> {
  /** How long to wait, so that Kubernetes' garbage collector has time to delete restored objects again. */
  private static final Duration CALM = Duration.ofSeconds(10);

  private static final int CARTS = 150;
  private static final String CARTS_PATH = "/apis/example.com/v1/namespaces/shop/carts";

  private static final String DEFINITION =
      """
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: carts.example.com}
      spec:
        group: example.com
        scope: Namespaced
        names: {plural: carts, kind: Cart}
        versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
      """;

  private final Narrator narrator = new Narrator(System.out);
  private int replicas = 2;

  @Override
  public Integer call() {
    KubernetesPrograms programs = KubernetesPrograms.find();
    Path dir = Trees.temporary("balsa-undo-");
    narrator.say("Bringing back a deleted namespace; logs are in " + dir);
    String archive = dir.resolve("archive").toUri().toString();
    var spec =
        ControlPlaneSpec.onFreePorts(dir, 0, List.of())
            .withStoreFlags("--balsa-backup-url=" + archive);
    try (ControlPlane plane = ControlPlane.start(spec, programs, ServerProgram.balsa(), narrator)) {
      createObjects(plane);
      deleteAndUndo(plane, Optional.empty());
      deleteAndUndo(plane, Optional.of(archive));
      String audit =
          Programs.run(
              ServerProgram.balsa().tool(),
              List.of("audit", "--from=" + archive, "--prefix=/registry/namespaces/shop"));
      List<String> deletions = audit.lines().filter(line -> line.contains("delete")).toList();
      deletions.forEach(line -> narrator.step("audit", "%s", line));
      if (deletions.stream().filter(line -> line.contains(StoreUsers.API_SERVER)).count() != 2) {
        throw new HarnessException("the audit doesn't name the certificate twice:\n" + audit);
      }
    }
    Trees.delete(dir);
    narrator.say("PASSED");
    return 0;
  }

  private void createObjects(ControlPlane plane) {
    plane.kubectl().apply(DEFINITION);
    kubectl(plane, "create namespace shop");
    kubectl(plane, "create secret generic password --from-literal=password=secret");
    kubectl(plane, "create deployment web --image=web");
    kubectl(plane, "expose deployment web --port=80");
    kubectl(plane, "create deployment database --image=database");
    kubectl(plane, "wait crd/carts.example.com --for=condition=Established");
    String cart =
        "---\n{apiVersion: example.com/v1, kind: Cart, metadata: {name: c%d, namespace: shop}}\n";
    plane
        .kubectl()
        .apply(IntStream.range(0, CARTS).mapToObj(cart::formatted).collect(Collectors.joining()));
    addPod(plane);
  }

  private void deleteAndUndo(ControlPlane plane, Optional<String> archive) {
    List<String> objects = objects(plane);
    List<String> undo =
        new ArrayList<>(
            List.of("undo", "--kubernetes-namespace=shop", "--to=" + Instant.now(), "--yes"));
    kubectl(plane, "delete namespace shop --timeout=3m");
    narrator.step("delete", "%d of %d objects remain", objects(plane).size(), objects.size());
    if (archive.isPresent()) {
      long revision = plane.store().member(0).client().status().getHeader().getRevision();
      narrator.step("compact", "%s", balsactl(plane, "compaction", Long.toString(revision)));
      undo.add("--from=" + archive.get());
    }
    String version =
        metadata(
            JsonParser.parseString(plane.kubectl().run("get", "--raw", CARTS_PATH)),
            "resourceVersion");
    Runnable run =
        () ->
            balsactl(plane, undo.toArray(String[]::new))
                .lines()
                .filter(line -> !line.startsWith("+"))
                .forEach(line -> narrator.step("undo", "%s", line));
    plane.restartControllerManager(run);
    checkWatcher(plane, version);
    addPod(plane);
    checkScheduler(plane);
    Await.pause(CALM);
    List<String> missing = new ArrayList<>(objects);
    missing.removeAll(objects(plane));
    if (!missing.isEmpty()) {
      throw new HarnessException("missing or changed after the undo: " + missing);
    }
    narrator.step("check", "all %d objects have their old uid and data", objects.size());
  }

  /** Resumes a watch after each event, from the last resource version, as an informer does after a disconnection. */
  private void checkWatcher(ControlPlane plane, String versionBeforeUndo) {
    Set<String> seen = new HashSet<>();
    String version = versionBeforeUndo;
    while (seen.size() < CARTS) {
      Optional<JsonObject> event =
          plane
              .api()
              .firstEvent(CARTS_PATH, version)
              .map(line -> JsonParser.parseString(line).getAsJsonObject());
      if (event.isEmpty() || !new JsonPrimitive("ADDED").equals(event.get().get("type"))) {
        throw new HarnessException(
            "a watcher learned of %d of %d objects: %s"
                .formatted(
                    seen.size(),
                    CARTS,
                    event.map(JsonObject::toString).orElse("the watch has ended")));
      }
      JsonElement cart = event.get().get("object");
      seen.add(metadata(cart, "name"));
      version = metadata(cart, "resourceVersion");
    }
    narrator.step(
        "watch", "a watcher that resumes after each event learned of all %d carts", CARTS);
  }

  private static String metadata(JsonElement object, String field) {
    return object.getAsJsonObject().getAsJsonObject("metadata").get(field).getAsString();
  }

  /**
   * Checks that the scheduler knows all pods without a restart. There are no nodes, so its metric of pending pods counts each pod
   * that it knows.
   */
  private void checkScheduler(ControlPlane plane) {
    long pods = kubectl(plane, "get pods --output=name").lines().count();
    String metrics = ControlPlane.localUrl(plane.spec().schedulerPort()) + "/metrics";
    Await.until(
        "the scheduler knows all " + pods + " pods",
        Kubectl.CONTROLLER_DEADLINE,
        () -> pendingPods(plane.api().get(metrics)) == pods);
    if (plane.program(KubernetesPrograms.SCHEDULER).restarts() > 0) {
      throw new HarnessException("the scheduler has restarted, so it has listed the pods again");
    }
    narrator.step("scheduler", "knows all %d pods without a restart", pods);
  }

  private static long pendingPods(String metrics) {
    return metrics
        .lines()
        .filter(line -> line.startsWith("scheduler_pending_pods{"))
        .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  /** Scales the deployment up by one pod and waits for it, which shows that the controllers work in the namespace. */
  private void addPod(ControlPlane plane) {
    replicas++;
    kubectl(plane, "scale deployment/web --replicas=" + replicas);
    kubectl(
        plane, "wait deployment/web --timeout=3m --for=jsonpath={.status.replicas}=" + replicas);
  }

  private static List<String> objects(ControlPlane plane) {
    String get =
        "get deployments,replicasets,pods,services,secrets,serviceaccounts,carts --no-headers"
            + " --output=custom-columns=:.kind,:.metadata.name,:.metadata.uid,:.data";
    return kubectl(plane, get).replaceAll(" +", " ").lines().toList();
  }

  private static String kubectl(ControlPlane plane, String command) {
    return plane.kubectl().run((command + " --namespace=shop").split(" ", -1));
  }

  private static String balsactl(ControlPlane plane, String... command) {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(List.of("--endpoints=" + plane.store().clientUrls(), "--command-timeout=1m"));
    arguments.addAll(plane.storeCertificates());
    return Programs.run(ServerProgram.balsa().tool(), arguments).strip();
  }
}
