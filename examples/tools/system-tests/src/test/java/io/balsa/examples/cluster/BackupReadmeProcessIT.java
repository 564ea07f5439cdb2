package io.balsa.examples.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.process.Finished;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of README.md and docs/store/backup.md with other ports and directories. The examples of backups start ten or
 * twenty JVMs each; {@code BackupCommandTest} and {@code SnapshotRestoreTest} check the same behaviour in every build.
 */
@Timeout(240)
@Tag("slow")
class BackupReadmeProcessIT {
  @TempDir private Path dir;

  private final Path bin = Trees.repository().resolve("examples/bin");

  @AfterEach
  void takeDown() throws Exception {
    if (Files.exists(dir.resolve("cluster/n1"))) {
      sh(bin + "/cluster down --purge --dir=" + dir.resolve("cluster"));
    }
  }

  @Test
  @Tag("long")
  void lostClusterIsRestoredFromArchive() throws Exception {
    assertThat(withArchive("verify", "restore"))
        .contains("LAST REVISION", " ok\n", "ends at revision 2.")
        .endsWith("greeting\nhello\n");
  }

  @Test
  @Tag("long")
  void rehearsalAndChangeOfKey() throws Exception {
    assertThat(withArchive("verify", "rehearsal", "restore", "new-key"))
        .contains("This cluster owns the encrypted archive")
        .containsSubsequence("greeting\nhello\n", "greeting\nhello\n")
        .endsWith(" ok\n");
  }

  /** Runs examples of the page after its first write is archived. */
  private String withArchive(String... examples) throws Exception {
    int port = freeBasePort();
    String page = "docs/store/backup-setup.md";
    StringBuilder script = new StringBuilder(commands(page, "archive", port));
    script.append(
        "until "
            + bin
            + "/balsactl backup restore --from $archive --revision=2 --dry-run; do :; done\n");
    for (String example : examples) {
      script.append(
          commands(
              example.equals("new-key") ? "docs/store/archive-owner.md" : page, example, port));
    }
    return sh(script.toString());
  }

  @Test
  @Tag("long")
  void backupIsRestoredToNewCluster() throws Exception {
    int port = freeBasePort();
    String commands = commands("docs/store/restore.md", "backup", port);
    int restore = commands.indexOf("for n in");
    String before = commands.substring(0, restore);
    String after = commands.substring(restore);

    String saved = sh(before);
    assertThat(saved).contains("to backup.db", "REVISION", "is undamaged");
    assertThat(dir.resolve("backup.db")).isRegularFile();

    String restored = sh(after);
    assertThat(restored).contains("for member n3").contains("begins at a higher one");
    assertThat(sh(bin + "/cluster status --json --dir=" + dir.resolve("cluster")))
        .doesNotContain("\"healthy\": false");
  }

  @Test
  void writeSurvivesItsMember() throws Exception {
    assertThat(sh(commands("README.md", "store", freeBasePort()))).contains("greeting\nhello\n");
  }

  @Test
  void counterIsReplicatedAndSurvivesARestart() throws Exception {
    int port = freeBasePort();
    String program = example("README.md", "three-servers");
    for (int node = 0; node < 3; node++) {
      program = program.replace(":" + (7001 + node), ":" + (port + 10 * node));
    }
    Files.writeString(dir.resolve("Tickets.java"), program);
    String run =
        System.getProperty("java.home")
            + "/bin/"
            + example("README.md", "run-three-servers").replace("examples/", bin + "/../");

    assertThat(sh((run + run).replace("| grep '^ticket'", ""))) // The pipe would hide a failure.
        .contains("ticket 1\n", "ticket 2\n");
  }

  @Test
  @Tag("long")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "links need all addresses of 127/8")
  void checkerAcceptsTheHistoryUnderFaults() throws Exception {
    assertThat(sh(example("README.md", "chaos").replace("./examples/", bin + "/../")))
        .containsPattern("linearizability +[1-9][\\d,]* +valid")
        .endsWith("PASSED\n");
  }

  /** Returns the block of code after the marker. */
  private static String example(String page, String name) throws IOException {
    String text = Files.readString(Trees.repository().resolve(page));
    String marker = "<!-- example:" + name + " -->\n```";
    assertThat(text).contains(marker);
    int begin = text.indexOf('\n', text.indexOf(marker) + marker.length()) + 1;
    return text.substring(begin, text.indexOf("```", begin));
  }

  private String commands(String page, String name, int port) throws IOException {
    String cluster = " --dir=" + dir.resolve("cluster");
    return example(page, name)
        .replace("cluster kill", "cluster kill" + cluster)
        .replace("127.0.0.1:2389", "127.0.0.1:" + (port + 10))
        .replaceAll("cluster up(?! 1 )", "cluster up --base-port=" + port + cluster)
        .replaceAll("cluster down(?! --purge --dir)", "cluster down" + cluster)
        .replace("2409", Integer.toString(port + 30))
        .replace("2410", Integer.toString(port + 31))
        .replace(".balsa/cluster", dir.resolve("cluster").toString())
        .replace("./examples/bin", bin.toString())
        .replace("127.0.0.1:2379", "127.0.0.1:" + port)
        .replace("127.0.0.1:2380", "127.0.0.1:" + (port + 1))
        .replace("127.0.0.1:2390", "127.0.0.1:" + (port + 11))
        .replace("127.0.0.1:2400", "127.0.0.1:" + (port + 21))
        .replace("2370 + ", (port - 9) + " + ");
  }

  private String sh(String commands) throws Exception {
    Finished finished =
        Finished.run(
            List.of("sh", "-e", "-c", "cd " + dir + "\n" + commands),
            "",
            Map.of("BALSA_BUILD", "never", "JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1"),
            Duration.ofMinutes(3));
    assertThat(finished.exitCode()).as("%s%n%s", commands, finished).isZero();
    return finished.out();
  }

  private static int freeBasePort() {
    return FreePorts.take(4 * Cluster.PORT_STEP).get(0);
  }
}
