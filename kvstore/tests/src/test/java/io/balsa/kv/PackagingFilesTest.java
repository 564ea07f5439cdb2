package io.balsa.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.balsa.kv.rpc.ServerVersion;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** The files in {@code packaging} for containers. */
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

  @ParameterizedTest
  @ValueSource(strings = {"plain", "tls"})
  void onlyMembersReachThePeerPort(String variant) throws IOException {
    JsonObject pods = specOf("StatefulSet", variant).getAsJsonObject("selector");
    JsonObject policy = specOf("NetworkPolicy", variant);
    assertThat(policy.get("podSelector")).isEqualTo(pods);

    BitSet ofMembers = new BitSet();
    BitSet ofEveryone = new BitSet();
    for (JsonElement element : policy.getAsJsonArray("ingress")) {
      JsonObject rule = element.getAsJsonObject();
      if (rule.has("from")) {
        assertThat(rule.get("from")).hasToString("[{\"podSelector\":" + pods + "}]");
      }
      for (JsonElement ports : rule.getAsJsonArray("ports")) {
        JsonObject range = ports.getAsJsonObject();
        int last = range.get(range.has("endPort") ? "endPort" : "port").getAsInt();
        (rule.has("from") ? ofMembers : ofEveryone).set(range.get("port").getAsInt(), last + 1);
      }
    }

    assertThat(ofMembers.stream()).containsExactly(2380);
    assertThat(IntStream.rangeClosed(1, 65_535).filter(port -> !ofEveryone.get(port)))
        .containsExactly(2380);
  }

  /** The pod has data, and its container starts twice. */
  @ParameterizedTest
  @EnabledOnOs(OS.LINUX)
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          db-0 | lost | latest                | restore; start; start
          db-0 | lost | --time=10m            | restore --time=10m; start; start
          db-1 | lost | latest                | start; start
          db-1 | lost | db-1 --bump-revision=7 | restore data --bump-revision=7; start; start
          db-1 | lost | db-1/former-1         | restore data/former-1; start; start
          db-0 | lost | db-1                  | start; start
          db-0 | 5c1f | latest                | start; start
          db-0 | ''   | latest                | ''
          db-0 | none | latest                | ''
          """)
  void podRestoresOnlyOnceAndOnlyALostCluster(
      String pod, String recorded, String source, String expected, @TempDir Path dir)
      throws IOException, InterruptedException {
    Files.createDirectories(dir.resolve("data/member"));
    Files.writeString(dir.resolve("balsa"), "#!/bin/sh\necho start\n");
    assertThat(dir.resolve("balsa").toFile().setExecutable(true)).isTrue();
    String script =
        "balsactl() { all=$*; echo \"${all%% --name=*}\"; }\n"
            + Files.readString(Path.of("../packaging/helm/balsa/files/restore.sh"));
    ProcessBuilder container =
        new ProcessBuilder("sh", "-ec", script)
            .directory(dir.toFile())
            .redirectError(Redirect.DISCARD);
    container.environment().merge("PATH", dir.toString(), (usual, own) -> own + ":" + usual);
    container
        .environment()
        .putAll(
            Map.of(
                "ETCD_NAME", pod,
                "ETCD_BALSA_STATEFUL_SET", "db",
                "ETCD_DATA_DIR", "data",
                "RECORDED_CLUSTER", recorded,
                "RESTORE_OPTIONS", source));

    List<String> calls = new ArrayList<>();
    for (int start = 0; start < 2; start++) {
      Process process = container.start();
      calls.addAll(process.inputReader(StandardCharsets.UTF_8).readAllLines());
      process.waitFor();
    }

    assertThat(String.join("; ", calls)).isEqualTo(expected);
  }

  private static JsonObject specOf(String kind, String variant) throws IOException {
    String manifests = Files.readString(Path.of("../packaging/kubernetes", variant, "balsa.yaml"));
    return Streams.stream(new Load(LoadSettings.builder().build()).loadAllFromString(manifests))
        .filter(Objects::nonNull)
        .map(object -> new Gson().toJsonTree(object).getAsJsonObject())
        .filter(object -> object.get("kind").getAsString().equals(kind))
        .findFirst()
        .orElseThrow()
        .getAsJsonObject("spec");
  }

  private static String versionOfBuild() throws IOException {
    Matcher version = VERSION.matcher(Files.readString(Path.of("pom.xml")));
    assertThat(version.find()).isTrue();
    return version.group(1);
  }
}
