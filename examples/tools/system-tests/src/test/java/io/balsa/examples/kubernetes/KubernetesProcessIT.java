package io.balsa.examples.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.test.Prerequisite;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Kubernetes' API server and controllers work with Balsa as their store, over mutual TLS. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class KubernetesProcessIT {
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  @TempDir private static Path dir;
  @AutoClose private ControlPlane plane;

  @BeforeAll
  void start() {
    Prerequisite.KUBERNETES.assume(isInstalled());
    plane =
        ControlPlane.start(
            ControlPlaneSpec.onFreePorts(dir, 0, List.of("--event-ttl=3s")),
            KubernetesPrograms.find(),
            ServerProgram.balsa(),
            new Narrator(System.out));
  }

  private static boolean isInstalled() {
    try {
      return !KubernetesPrograms.find().paths().isEmpty();
    } catch (HarnessException e) {
      return false;
    }
  }

  @Test
  void deploymentCreatesPodsUntilItsNamespaceIsDeleted() {
    kubectl("create", "namespace", "shop");
    kubectl("create", "deployment", "web", "--image=web", "--replicas=3", "--namespace=shop");
    kubectl(
        "wait",
        "deployment/web",
        "--for=jsonpath={.status.replicas}=3",
        "--namespace=shop",
        "--timeout=1m");
    assertThat(kubectl("get", "pods", "--output=name", "--namespace=shop").lines()).hasSize(3);

    kubectl("delete", "namespace", "shop", "--timeout=1m");

    assertThatThrownBy(() -> kubectl("get", "namespace", "shop")).hasMessageContaining("NotFound");
  }

  @Test
  void customResourcesAreAppliedAndDeletedWithTheirDefinition() {
    plane
        .kubectl()
        .apply(
            """
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: boats.example.com}
            spec:
              group: example.com
              names: {kind: Boat, plural: boats}
              scope: Namespaced
              versions:
              - name: v1
                served: true
                storage: true
                schema:
                  openAPIV3Schema:
                    type: object
                    properties:
                      spec: {type: object, properties: {sails: {type: integer}}}
            """);
    kubectl("wait", "crd/boats.example.com", "--for=condition=Established", "--timeout=1m");
    applyBoat(2, "shipyard");

    assertThatThrownBy(() -> applyBoat(3, "owner")).hasMessageContaining("conflict");
    assertThat(kubectl("get", "boats", "--output=jsonpath={.items[*].spec.sails}")).isEqualTo("2");

    kubectl("delete", "crd", "boats.example.com", "--timeout=1m");
  }

  private void applyBoat(int sails, String manager) {
    String boat =
        """
        apiVersion: example.com/v1
        kind: Boat
        metadata: {name: balsa}
        spec: {sails: %d}
        """
            .formatted(sails);
    plane
        .kubectl()
        .runWithInput(boat, "apply", "--server-side", "--field-manager=" + manager, "-f", "-");
  }

  @Test
  void watcherSeesChange() {
    kubectl("create", "configmap", "watched", "--from-literal=colour=red");
    CompletableFuture<String> watcher =
        CompletableFuture.supplyAsync(() ->
            kubectl(
                "wait", "configmap/watched", "--for=jsonpath={.data.colour}=blue", "--timeout=1m"));

    kubectl("patch", "configmap", "watched", "--patch={\"data\":{\"colour\":\"blue\"}}");

    assertThat(watcher.join()).contains("condition met");
  }

  @Test
  void eventExpires() {
    plane
        .kubectl()
        .runWithInput(
            """
            apiVersion: v1
            kind: Event
            metadata: {name: short-lived, namespace: default}
            involvedObject: {kind: Namespace, name: default, namespace: default}
            """,
            "create",
            "-f",
            "-");

    await(
        "the event has expired",
        () -> !kubectl("get", "events", "--output=name").contains("short-lived"));
  }

  @Test
  void controllersRenewTheirLeases() {
    for (String name :
        List.of(KubernetesPrograms.CONTROLLER_MANAGER, KubernetesPrograms.SCHEDULER)) {
      String first = renewTime(name);
      await(name + " has renewed its lease", () -> !renewTime(name).equals(first));
    }
  }

  private String renewTime(String lease) {
    return kubectl(
        "get",
        "lease",
        lease,
        "--namespace=kube-system",
        "--ignore-not-found",
        "--output=jsonpath={.spec.renewTime}");
  }

  @Test
  void controllersContinueWhenStoreLeaderIsKilled() {
    kubectl("create", "deployment", "resilient", "--image=web");

    StoreFaults.killLeader(plane);
    kubectl("scale", "deployment/resilient", "--replicas=2");

    kubectl("wait", "deployment/resilient", "--for=jsonpath={.status.replicas}=2", "--timeout=1m");
    assertThat(plane.program(KubernetesPrograms.CONTROLLER_MANAGER).restarts()).isZero();
  }

  private static void await(String description, BooleanSupplier condition) {
    Await.until(description, DEADLINE, condition);
  }

  private String kubectl(String... arguments) {
    return plane.kubectl().run(arguments);
  }
}
