package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The installed programs of Kubernetes, by name. Immutable. */
record KubernetesPrograms(Map<String, Path> paths) {
  static final String API_SERVER = "kube-apiserver";
  static final String CONTROLLER_MANAGER = "kube-controller-manager";
  static final String SCHEDULER = "kube-scheduler";
  static final String KUBECTL = "kubectl";
  static final String KWOK = "kwok";

  /** The newest version that was tested. */
  private static final String VERSION = "v1.37.3";

  private static final String ASSETS_VARIABLE = "KUBEBUILDER_ASSETS";
  private static final List<String> REQUIRED =
      List.of(API_SERVER, CONTROLLER_MANAGER, SCHEDULER, KUBECTL);

  KubernetesPrograms {
    paths = Map.copyOf(paths);
  }

  /**
   * Finds the programs in the directory {@code KUBEBUILDER_ASSETS}, or else on the PATH.
   *
   * @throws HarnessException if a required program is missing; the message explains how to install it
   */
  static KubernetesPrograms find() {
    return find(KubernetesPrograms::locate);
  }

  static KubernetesPrograms find(Function<String, Optional<Path>> locate) {
    List<String> missing = REQUIRED.stream().filter(name -> locate.apply(name).isEmpty()).toList();
    if (!missing.isEmpty()) {
      throw new HarnessException(instructions(missing));
    }
    Map<String, Path> paths = new LinkedHashMap<>();
    REQUIRED.forEach(name -> locate.apply(name).ifPresent(path -> paths.put(name, path)));
    locate.apply(KWOK).ifPresent(path -> paths.put(KWOK, path));
    return new KubernetesPrograms(paths);
  }

  /** Like {@link #find()}, for the API server alone. */
  static KubernetesPrograms findApiServer() {
    Path path =
        locate(API_SERVER)
            .orElseThrow(() -> new HarnessException(instructions(List.of(API_SERVER))));
    return new KubernetesPrograms(Map.of(API_SERVER, path));
  }

  private static Optional<Path> locate(String name) {
    return Optional.ofNullable(System.getenv(ASSETS_VARIABLE))
        .filter(dir -> !dir.isEmpty())
        .map(dir -> Path.of(dir, name).toAbsolutePath())
        .filter(Files::isExecutable)
        .or(() -> Programs.onPath(name));
  }

  private static String instructions(List<String> missing) {
    return String.join(
        System.lineSeparator(),
        "can't find " + String.join(", ", missing) + " in $" + ASSETS_VARIABLE + " or on the PATH.",
        "Download the programs of a Kubernetes release, for example on Linux:",
        "",
        "  mkdir -p ~/kubernetes && cd ~/kubernetes",
        "  for p in " + String.join(" ", missing) + "; do",
        "    curl -fLO https://dl.k8s.io/"
            + VERSION
            + "/bin/linux/"
            + architecture()
            + "/$p && chmod +x $p",
        "  done",
        "  export " + ASSETS_VARIABLE + "=~/kubernetes");
  }

  private static String architecture() {
    return System.getProperty("os.arch").equals("aarch64") ? "arm64" : "amd64";
  }

  /** @throws HarnessException if the program isn't installed */
  Path get(String name) {
    return Optional.ofNullable(paths.get(name))
        .orElseThrow(() ->
            new HarnessException(
                name
                    + " isn't in $"
                    + ASSETS_VARIABLE
                    + " or on the PATH: see https://kwok.sigs.k8s.io"));
  }
}
