package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.embedded.EmbeddedStore;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.server.TestClusters;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code balsactl} under the names {@code etcdctl} and {@code etcdutl}. */
@Timeout(120)
@Tag("slow")
final class EtcdToolsTest {
  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource({
    "3.4, snapshot status DIR/db",
    "3.7, snapshot status DIR/db -w json",
    "3.7, -w fields --timeout 1s snapshot status DIR/db",
    "3.7, --write-out=table snapshot status DIR/db",
    "3.7, snapshot status DIR/missing",
    "3.7, snapshot status",
    "3.4, hashkv DIR/db -w json",
    "3.7, hashkv DIR/db -w fields",
    "3.7, hashkv DIR/db --rev 99999",
    "3.7, --data-dir DIR/new snapshot restore DIR/db --initial-memory-map-size 0",
    "3.7, snapshot restore DIR/db --data-dir DIR",
    "3.7, snapshot restore DIR/db --data-dir DIR/new --bump-revision 5",
    "3.7, defrag --data-dir DIR/missing",
    "3.7, defrag",
    "3.7, get key"
  })
  void outputAndExitCodeAreThoseOfEtcdutl(String version, String arguments) throws Exception {
    TestClusters.assumeRecentEtcd();
    String command = "etcdutl " + arguments;
    Process real =
        new ProcessBuilder(words(command, withSnapshot("etcd", version)))
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();

    Ctl ours = run(words(command, withSnapshot("balsa", version)));

    assertThat(ours.out())
        .as("%s", ours)
        .isEqualTo(new String(real.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    assertThat(ours.exitCode()).as("%s", ours).isEqualTo(real.waitFor());
  }

  @Test
  void backupHasFormatOfEtcdAndItsRestoreBeginsANewHistory() throws IOException {
    try (EmbeddedStore store = EmbeddedStore.start()) {
      String etcdctl = "etcdctl --command-timeout 60s --endpoints " + store.endpoints().get(0);
      assertThat(run(etcdctl + " put key value").out()).isEqualTo("OK\n");
      assertThat(run(etcdctl + " endpoint health").out()).contains(" is healthy: ");
      assertThat(run(etcdctl + " snapshot save DIR/db").out())
          .isEqualTo("Snapshot saved at %s/db\nServer version 3.7.0\n", dir);
      assertThat(BboltFile.isBbolt(dir.resolve("db"))).isTrue();
      assertThat(run(etcdctl + " snapshot restore DIR/db --data-dir DIR/new").err())
          .contains("ends at revision 2. The new cluster begins at a higher one");
    }
  }

  @Test
  void versionIsThatOfEtcd() {
    assertThat(run("etcdctl --cacert ca --debug version").out())
        .isEqualTo("etcdctl version: %s\nAPI version: 3.7\n", ServerVersion.ETCD);
  }

  @Test
  void unnecessaryCommandsExplainThemselves() throws IOException {
    Files.createDirectory(dir.resolve("member"));
    Ctl defrag = run("etcdutl defrag --data-dir DIR");
    assertThat(defrag.exitCode()).isZero();
    assertThat(defrag.err()).contains("reclaims free space while it runs");

    for (String command : List.of("migrate --target-version 3.6", "backup --backup-dir DIR")) {
      Ctl refused = run("etcdutl " + command + " --data-dir DIR");
      assertThat(refused.exitCode()).isOne();
      assertThat(refused.err()).startsWith("Error: ").contains("etcdctl snapshot save");
    }
  }

  private Path withSnapshot(String name, String version) throws IOException {
    Path own = Files.createDirectory(dir.resolve(name));
    Path packed = Path.of("../engine/src/test/resources/etcd/snapshot-" + version + ".db.gz");
    try (InputStream in = new GZIPInputStream(Files.newInputStream(packed))) {
      Files.copy(in, own.resolve("db"));
    }
    return own;
  }

  private static List<String> words(String command, Path dir) {
    return List.of(command.replace("DIR", dir.toString()).split(" "));
  }

  private Ctl run(String command) {
    return run(words(command, dir));
  }

  private static Ctl run(List<String> words) {
    return Ctl.run(
        InputStream.nullInputStream(),
        Map.of("BALSA_PROGRAM", words.get(0)),
        words.subList(1, words.size()));
  }
}
