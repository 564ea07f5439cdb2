package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Programs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code kubectl} as the administrator of a control plane. Thread-safe. */
final class Kubectl {
  static final Duration CONTROLLER_DEADLINE = Duration.ofMinutes(2);

  private final Path program;
  private final ControlPlaneSpec spec;

  Kubectl(Path program, ControlPlaneSpec spec) {
    this.program = program;
    this.spec = spec;
  }

  /**
   * Runs a command and returns its output.
   *
   * @throws HarnessException with the output if the command fails
   */
  String run(String... arguments) {
    return runWithInput("", arguments);
  }

  /** Creates or changes the objects in a manifest by server-side apply. */
  String apply(String manifest) {
    return runWithInput(manifest, "apply", "--server-side", "-f", "-");
  }

  /** Changes the number of a deployment's replicas, and waits until the controllers have created the pods. */
  void scale(String deployment, int replicas) {
    run("scale", deployment, "--replicas=" + replicas);
    Await.until(
        "the controllers have scaled " + deployment + " to " + replicas,
        CONTROLLER_DEADLINE,
        () ->
            run("get", deployment, "--output=jsonpath={.status.replicas}")
                .equals(Integer.toString(replicas)));
  }

  /** Like {@link #run}, with a text for the standard input. */
  String runWithInput(String input, String... arguments) {
    List<String> command = new ArrayList<>(List.of(program.toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("KUBECONFIG", spec.kubeconfig().toString());
    builder.environment().put("KUBECACHEDIR", spec.dir().resolve("kubectl-cache").toString());
    return Programs.run(builder, input).strip();
  }
}
