package io.balsa.examples.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.testkit.process.HarnessException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Finding the programs of Kubernetes. */
class KubernetesProgramsTest {

  @Test
  void explainsHowToInstallMissingPrograms() {
    assertThatThrownBy(() -> KubernetesPrograms.find(name -> installed(name, "kubectl")))
        .isInstanceOf(HarnessException.class)
        .hasMessageStartingWith(
            "can't find kube-apiserver, kube-controller-manager, kube-scheduler in"
                + " $KUBEBUILDER_ASSETS or on the PATH")
        .hasMessageContaining("for p in kube-apiserver kube-controller-manager kube-scheduler; do");
  }

  @Test
  void kwokIsOptional() {
    KubernetesPrograms programs =
        KubernetesPrograms.find(
            name -> name.equals("kwok") ? Optional.empty() : installed(name, name));

    assertThat(programs.get("kubectl")).isEqualTo(Path.of("/bin/kubectl"));
    assertThatThrownBy(() -> programs.get("kwok"))
        .isInstanceOf(HarnessException.class)
        .hasMessageContaining("https://kwok.sigs.k8s.io");
  }

  private static Optional<Path> installed(String name, String installed) {
    return Optional.of(Path.of("/bin", name)).filter(path -> name.equals(installed));
  }
}
