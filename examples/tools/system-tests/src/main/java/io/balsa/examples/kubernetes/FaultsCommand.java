package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** {@code kubernetes faults}: measures how long a control plane is interrupted while members of its store fail. */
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
  private static final Duration WRITE_PERIOD = Duration.ofMillis(50);
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);
  private static final int WRITERS = (int) WRITE_TIMEOUT.dividedBy(WRITE_PERIOD) + 1;
  private static final int OBJECTS = 40;

  private int replicas = 1;

  @Override
  public Integer call() {
    KubernetesPrograms programs = KubernetesPrograms.find();
    ServerProgram home = ServerProgram.balsa();
    Path dir = Trees.temporary("balsa-kubernetes-");
    Narrator narrator = new Narrator(System.out);
    narrator.say("Kubernetes on three processes of " + home.executable());
    ControlPlaneSpec spec = ControlPlaneSpec.onFreePorts(dir, 0, List.of());
    try (ControlPlane plane = ControlPlane.start(spec, programs, home, narrator)) {
      plane.kubectl().run("create", "deployment", "web", "--image=web");
      String object = "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: load-%d}\n";
      Stream<String> objects = IntStream.range(0, OBJECTS).mapToObj(object::formatted);
      plane.kubectl().apply(objects.collect(Collectors.joining()));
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
    String result = writeDuring(fault, plane.api());
    Duration reaction = controllerReaction(plane);
    narrator.step("fault", "%s: %s", name, result);
    narrator.step(
        "",
        "controllers: %d restarts; scaled a deployment within %,d ms",
        controllerRestarts(plane) - restartsBefore,
        reaction.toMillis());
  }

  /** Changes small objects at a fixed rate before, during and after the fault. Returns what the clients observed. */
  private static String writeDuring(Runnable fault, ApiClient api) {
    String path = "/api/v1/namespaces/default/configmaps/load-";
    WriteLoad.Write patch =
        (writer, number) ->
            api.patch(
                path + number % OBJECTS,
                Map.of("data", Map.of("write", String.valueOf(number))),
                WRITE_TIMEOUT);
    long start = System.nanoTime();
    try (WriteLoad load = WriteLoad.openLoop(WRITERS, WRITE_PERIOD, patch)) {
      Await.pause(CALM);
      fault.run();
      Await.pause(CALM);
      long end = System.nanoTime();
      load.stop();
      List<WriteLoad.Attempt> writes = load.attempts();
      LongStream nanos =
          writes.stream()
              .filter(WriteLoad.Attempt::isAcknowledged)
              .mapToLong(write -> write.end() - write.start());
      return String.format(
          Locale.ROOT,
          "no successful write for %,d ms; slowest write %,d ms; %s",
          WriteLoad.longestGap(writes, start, end).toMillis(),
          nanos.max().orElse(0) / 1_000_000,
          load.failures().isEmpty()
              ? "none of " + writes.size() + " failed"
              : "failed of " + writes.size() + ": " + load.failures());
    }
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
