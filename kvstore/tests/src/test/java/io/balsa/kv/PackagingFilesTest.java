package io.balsa.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.rpc.ServerVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The files in {@code packaging} that name the container image. */
final class PackagingFilesTest {
  private static final Pattern VERSION = Pattern.compile("<version>([^<]+)</version>");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "compose.yaml",
        "helm/balsa/Chart.yaml",
        "kubernetes/plain/kustomization.yaml",
        "kubernetes/plain/balsa.yaml",
        "kubernetes/tls/kustomization.yaml",
        "kubernetes/tls/balsa.yaml"
      })
  void imageHasVersionOfBuild(String file) throws IOException {
    assertThat(Files.readString(Path.of("../packaging", file))).contains(versionOfBuild());
  }

  @Test
  void programsReportVersionOfBuild() throws IOException {
    assertThat(ServerVersion.BALSA).isEqualTo(versionOfBuild());
  }

  private static String versionOfBuild() throws IOException {
    Matcher version = VERSION.matcher(Files.readString(Path.of("pom.xml")));
    assertThat(version.find()).isTrue();
    return version.group(1);
  }
}
