package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command line of {@code examples/bin/kubernetes}. Exit codes: 1 for an error, 2 for wrong usage, 130 for Ctrl-C. */
@Command(
    name = "kubernetes",
    description = {
      "Runs a Kubernetes control plane that stores its state in a Balsa cluster, until Ctrl-C.",
      "All programs run on this machine and listen on the loopback interface only."
    },
    customSynopsis = {
      "kubernetes [--nodes=N] [--members=N] [--port=P] [--dir=DIR] [--fresh] [-- API SERVER FLAGS]",
      "       kubernetes faults",
      "       kubernetes migrate",
      "       kubernetes swap",
      "       kubernetes undo",
      "       kubernetes upgrade"
    },
    mixinStandardHelpOptions = true,
    version = "Balsa 0.1.0-SNAPSHOT",
    subcommands = {
      FaultsCommand.class,
      MigrateCommand.class,
      SwapCommand.class,
      UndoCommand.class,
      UpgradeCommand.class
    },
    footer = {
      "",
      "Needs kube-apiserver, kube-controller-manager, kube-scheduler and kubectl, and kwok for"
          + " --nodes,",
      "in the directory KUBEBUILDER_ASSETS or on the PATH.",
      "Set BALSA_SERVER to run another server as the store, such as etcd."
    })
public final class KubernetesMain implements Callable<Integer> {
  private static final int MEMBERS_MAX = 9;
  private static final int PORT_MAX = 65_000;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Simulate N nodes with kwok, so that pods run (default: 0).")
  private int nodes;

  @Option(
      names = "--members",
      paramLabel = "N",
      description = "The number of Balsa's members, 1 to 9 (default: 3).")
  private int members = ControlPlaneSpec.MEMBERS;

  @Option(
      names = "--port",
      paramLabel = "P",
      description = {
        "The API server's port (default: 6443). The other programs use",
        "the ports after it; the members use P+10 to P+12, P+20 to P+22, ..."
      })
  private int port = 6443;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = {
        "The directory of data, keys and logs (default: .balsa/kubernetes).",
        "The next run continues with the data."
      })
  private @Nullable Path directory;

  @Option(names = "--fresh", description = "Delete the data of earlier runs first.")
  private boolean fresh;

  @Parameters(paramLabel = "FLAGS", hidden = true)
  private List<String> apiServerFlags = new ArrayList<>();

  @Spec private CommandSpec command = CommandSpec.create();

  private KubernetesMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new KubernetesMain(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    validate();
    KubernetesPrograms programs = KubernetesPrograms.find();
    ControlPlaneSpec spec =
        new ControlPlaneSpec(dir(), port, members, nodes, apiServerFlags, List.of());
    Narrator narrator = new Narrator(System.out);
    try (var _ =
        Trees.lock(spec.dir(), "lock", "another control plane is running in " + spec.dir())) {
      ControlPlane.requireFreePorts(spec);
      if (fresh) {
        Trees.delete(spec.storeDir());
      }
      narrator.say(
          "Kubernetes on a cluster of " + members + (members == 1 ? " member" : " members"));
      run(ControlPlane.start(spec, programs, ServerProgram.balsa(), narrator));
    }
    return 0;
  }

  private static void run(ControlPlane plane) throws InterruptedException {
    System.out.printf(
        "%nexport KUBECONFIG=%s%n%nLogs are in %s. Press Ctrl-C to stop.%n",
        plane.spec().kubeconfig(), plane.spec().dir());
    // Ctrl-C ends the JVM, whose shutdown hook stops the programs.
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> System.out.println("Stopping all programs")));
    new CountDownLatch(1).await();
  }

  private void validate() {
    if (members < 1 || members > MEMBERS_MAX) {
      throw usage("--members must be 1 to " + MEMBERS_MAX + ", not " + members);
    }
    if (nodes < 0) {
      throw usage("--nodes must not be negative");
    }
    if (port < 1 || port > PORT_MAX) {
      throw usage("--port must be 1 to " + PORT_MAX + ", not " + port);
    }
    apiServerFlags.stream()
        .filter(flag -> !flag.startsWith("--"))
        .findFirst()
        .ifPresent(word -> {
          throw usage("unknown argument: " + word);
        });
  }

  private ParameterException usage(String message) {
    return new ParameterException(command.commandLine(), message);
  }

  private Path dir() {
    Path dir =
        directory == null ? Trees.repository().resolve(".balsa").resolve("kubernetes") : directory;
    return dir.toAbsolutePath().normalize();
  }
}
