package io.balsa.examples.kubernetes;

import io.balsa.examples.demo.Narrator;
import io.balsa.examples.process.Await;
import io.balsa.examples.process.Installation;
import io.balsa.examples.process.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** {@code kubernetes faults}. */
@Command(
    name = "faults",
    description = {
      "Measures how long a control plane is interrupted while members of its store fail.",
      "Takes two minutes. Deletes all its files at the end."
    },
    mixinStandardHelpOptions = true)
final class FaultsCommand implements Callable<Integer> {
  private static final Duration PAUSE = Duration.ofSeconds(15);
  private static final Duration CALM = Duration.ofSeconds(5);
  private static final String DEPLOYMENT = "deployment/web";

  private int replicas = 1;

  @Override
  public Integer call() {
    KubernetesPrograms programs = KubernetesPrograms.find();
    Installation home = Installation.find();
    Path dir = Trees.temporary("balsa-kubernetes-");
    Narrator narrator = new Narrator(System.out, Boolean.getBoolean("balsa.terminal"));
    narrator.say("Kubernetes on three processes of " + home.server());
    ControlPlaneSpec spec = ControlPlaneSpec.onFreePorts(dir, 0, List.of());
    try (ControlPlane plane = ControlPlane.start(spec, programs, home, narrator)) {
      plane.kubectl().run("create", "deployment", "web", "--image=web");
      measure(plane, narrator, "no fault", () -> {});
      measure(plane, narrator, "kill -9 of the leader", () -> StoreFaults.killLeader(plane));
      measure(plane, narrator, "rolling restart", () -> StoreFaults.restartAll(plane));
      measure(
          plane,
          narrator,
          "leader paused for " + PAUSE.toSeconds() + " s",
          () -> StoreFaults.pauseLeader(plane, PAUSE));
    } finally {
      Trees.delete(dir);
    }
    return 0;
  }

  private void measure(ControlPlane plane, Narrator narrator, String name, Runnable fault) {
    int restartsBefore = controllerRestarts(plane);
    WriteLoad load = WriteLoad.start(plane);
    Await.pause(CALM);
    fault.run();
    Await.pause(CALM);
    WriteLoad.Result result = load.stop();
    Duration reaction = controllerReaction(plane);
    narrator.step("fault", "%s: %s", name, result);
    narrator.step(
        "",
        "controllers: %d restarts; scaled a deployment within %,d ms",
        controllerRestarts(plane) - restartsBefore,
        reaction.toMillis());
  }

  private static int controllerRestarts(ControlPlane plane) {
    return Stream.of(KubernetesPrograms.CONTROLLER_MANAGER, KubernetesPrograms.SCHEDULER)
        .mapToInt(name -> plane.program(name).restarts())
        .sum();
  }

  /** Returns the time until the controllers have created another pod for the deployment. */
  private Duration controllerReaction(ControlPlane plane) {
    long start = System.nanoTime();
    plane.kubectl().scale(DEPLOYMENT, ++replicas);
    return Duration.ofNanos(System.nanoTime() - start);
  }
}
