package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.ctl.BalsaCtl;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.ctl.output.QuotedText;
import io.balsa.kv.testkit.cluster.Cluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands of {@code balsactl} that etcdctl doesn't have, and those that run for a while. See {@link BalsactlOutputTest}. */
@Timeout(60)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
final class BalsactlTest {
  private static Cluster cluster;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = TestClusters.start(dir, 1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static String endpoint() {
    return "--endpoints=" + cluster.member(0).clientUrl();
  }

  private static Ctl ctl(String command) {
    List<String> arguments = new ArrayList<>(List.of(endpoint()));
    arguments.addAll(QuotedText.words(command));
    return Ctl.run(arguments.toArray(String[]::new));
  }

  /** Runs the examples in docs/reference/balsactl.md first, because they name revisions. */
  @Test
  @Order(1)
  void documentedExamplesWork() throws IOException {
    String page = Files.readString(Path.of("../../docs/reference/balsactl.md"));
    String begin = "<!-- example:balsactl -->\n```sh\n";
    int start = page.indexOf(begin) + begin.length();
    List<String> commands = page.substring(start, page.indexOf("```", start)).lines().toList();
    assertThat(commands).hasSizeGreaterThan(5);
    for (String command : commands) {
      Ctl result = ctl(command.replaceFirst("^balsactl ", ""));
      assertThat(result.exitCode()).as("%s: %s", command, result).isZero();
      assertThat(result.out()).isNotEmpty();
      if (command.matches(".* (diff|tree).*")) {
        assertThat(page).contains("```\n" + result.out() + "```");
      }
    }
  }

  private static long revision() {
    return ctl("get none -w json").json().getAsJsonObject("header").get("revision").getAsLong();
  }

  @Test
  void variablesSetOptionsAndCommandLineOverridesThem() {
    ctl("put /env v");
    Map<String, String> environment =
        Map.of("ETCDCTL_ENDPOINTS", cluster.member(0).clientUrl(), "ETCDCTL_HEX", "true");
    InputStream in = InputStream.nullInputStream();
    assertThat(Ctl.run(in, environment, List.of("get", "/env", "--print-value-only")).out())
        .isEqualTo("\\x76\n");
    assertThat(Ctl.run(in, environment, List.of("get", "/env", "--hex=false")).out())
        .isEqualTo("/env\nv\n");
  }

  @Test
  void administratorWhoBlocksTheirOwnAddressCanUndoIt() {
    assertThat(ctl("limit set 127.0.0.1 0").exitCode()).isZero();
    try {
      assertThat(ctl("put /blocked v").err()).contains("too many requests");
      assertThat(ctl("limit list").out()).containsPattern("127.0.0.1 +blocked");
    } finally {
      assertThat(ctl("limit remove 127.0.0.1").exitCode()).isZero();
    }
    assertThat(ctl("put /blocked v").exitCode()).isZero();
    assertThat(ctl("limit remove 127.0.0.1").err()).contains("has no limit");
    assertThat(ctl("limit set * 0").err()).contains("would block all clients");
    assertThat(ctl("limit set team-* 1").err()).contains("no wildcards");
  }

  @Test
  void quotaIsSetAndRemoved() {
    assertThat(ctl("quota set /small/ 10B").exitCode()).isZero();
    assertThat(ctl("put /small/a large").err()).contains("quota of key prefix exceeded");
    assertThat(ctl("quota list").out()).containsPattern("/small/ +0 bytes +10 bytes");
    assertThat(ctl("quota remove /small/").exitCode()).isZero();
    assertThat(ctl("put /small/a large").exitCode()).isZero();
    assertThat(ctl("quota set /small/ 10B").err()).contains("already uses 13 bytes");
    assertThat(ctl("quota set /small/ 13B").err()).isEmpty();
    assertThat(ctl("quota remove /small/").exitCode()).isZero();
    assertThat(ctl("quota set /small/ 1GB").err()).contains("KiB, MiB or GiB");
    assertThat(ctl("quota set /small/* 1B").err()).contains("no wildcards");
  }

  @Test
  void memberInAnApplicationKeepsItsLogLevel() {
    Ctl refused = ctl("log-level debug");
    assertThat(refused.exitCode()).isOne();
    assertThat(refused.out()).contains("its application");
  }

  @Test
  void endpointsMayBeQuotedAsInCsv() {
    String url = cluster.member(0).clientUrl();
    String list = '"' + url + "\",\"" + url + "\"," + url;
    List<String> health = List.of("endpoint", "health");
    Ctl byVariable =
        Ctl.run(InputStream.nullInputStream(), Map.of("ETCDCTL_ENDPOINTS", list), health);
    Ctl byOption = Ctl.run("--endpoints=" + list, "endpoint", "health");

    for (Ctl result : List.of(byVariable, byOption)) {
      assertThat(result.exitCode()).as("%s", result).isZero();
      assertThat(result.out().lines())
          .hasSize(3)
          .allMatch(line -> line.startsWith(url + " is healthy"));
    }
  }

  @Test
  void unreachableEndpointIsSkippedAndReported() {
    ctl("put /some v");
    String dead = "127.0.0.1:1";
    assertThat(
            Ctl.expectSuccess(
                    "get",
                    "/some",
                    "--endpoints=" + dead + "," + cluster.member(0).clientUrl().substring(7))
                .out())
        .isEqualTo("/some\nv\n");
    Ctl.expectFailure("Connection refused", "get", "/some", "--endpoints=" + dead);
  }

  @Test
  void watchFollowsChangesAndReportsProgress() throws Exception {
    ctl("put /w/0 zero");
    long revision = revision();
    StringWriter out = new StringWriter();
    try (PipedOutputStream input = new PipedOutputStream()) {
      Thread watch = Ctl.start(new PipedInputStream(input), out, endpoint(), "watch", "-i");
      write(input, "watch /w/ --prefix --prev-kv --rev=" + revision);
      cluster.await(() -> out.toString().equals("PUT\n/w/0\nzero\n"));
      ctl("put /w/1 one");
      ctl("del /w/0");
      cluster.await(() -> out.toString().endsWith("PUT\n/w/1\none\nDELETE\n/w/0\nzero\n/w/0\n\n"));
      write(input, "progress");
      cluster.await(() -> out.toString().contains("progress notify: " + revision()));
      input.close();
      watch.join();
      assertThat(out.toString()).endsWith("balsactl: the input has ended\n");
    }
  }

  private static void write(PipedOutputStream input, String line) throws IOException {
    input.write((line + "\n").getBytes(StandardCharsets.UTF_8));
    input.flush();
  }

  @Test
  void watchRunsProgramUntilItFails(@TempDir Path dir) throws Exception {
    ctl("put /run 'a value'");
    Path file = dir.resolve("out");
    String program =
        "echo $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY \"$ETCD_WATCH_VALUE\" >" + file + "; exit 3";
    Ctl result = Ctl.run(endpoint(), "watch", "/run", "--rev=2", "--", "sh", "-c", program);
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.err()).contains("exit status 3");
    assertThat(file).hasContent("\"PUT\" \"/run\" \"a value\"");
  }

  @Test
  void failedProgramAlsoEndsAnInteractiveWatch() throws Exception {
    ctl("put /run value");
    try (PipedOutputStream input = new PipedOutputStream();
        PipedInputStream in = new PipedInputStream(input)) {
      input.write("watch /run --rev=1 -- false\n".getBytes(StandardCharsets.UTF_8));
      Ctl result = Ctl.run(in, Map.of(), List.of(endpoint(), "watch", "--interactive"));
      assertThat(result.exitCode()).isEqualTo(1);
      assertThat(result.err()).contains("exit status 1");
    }
  }

  @Test
  void lockOutlastsASignalUntilItsProgramEnds(@TempDir Path dir) throws Exception {
    Path running = dir.resolve("running");
    Process holder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                BalsaCtl.class.getName(),
                endpoint(),
                "--command-timeout=30s",
                "lock",
                "held",
                "--",
                "sh",
                "-c",
                "touch $0; while [ -e $0 ]; do sleep 0.1; done; exit 7",
                running.toString())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      cluster.await(() -> Files.exists(running));
      assertThat(holder.toHandle().destroy()).isTrue();
      assertThat(holder.waitFor(Duration.ofMillis(500))).isFalse();
      assertThat(ctl("get held/ --prefix").out()).isNotEmpty();
      Files.delete(running);
      assertThat(holder.waitFor()).isEqualTo(7);
      assertThat(ctl("get held/ --prefix").out()).isEmpty();
    } finally {
      holder.destroyForcibly();
    }
  }

  @Test
  void lockHoldsKeyWhileProgramRuns(@TempDir Path dir) {
    Path file = dir.resolve("out");
    String program = "echo $ETCD_LOCK_KEY >" + file + "; exit 7";
    assertThat(Ctl.run(endpoint(), "lock", "l", "--", "sh", "-c", program).exitCode()).isEqualTo(7);
    assertThat(file).content().matches("l/[0-9a-f]+\n");
    assertThat(ctl("get l/ --prefix").out()).as("released locks").isEmpty();
  }

  @Test
  void electionHasLeaderUntilItIsInterrupted() throws Exception {
    StringWriter out = new StringWriter();
    Thread leader = Ctl.start(InputStream.nullInputStream(), out, endpoint(), "elect", "e", "me");
    cluster.await(() -> out.toString().matches("e/[0-9a-f]+\nme\n"));
    assertThat(ctl("get e/ --prefix --print-value-only").out()).isEqualTo("me\n");
    leader.interrupt();
    leader.join();
    assertThat(ctl("get e/ --prefix").out()).isEmpty();
  }

  @Test
  void mirrorCopiesKeysAndChanges() throws Exception {
    ctl("put /from/1 one");
    StringWriter out = new StringWriter();
    Thread mirror =
        Ctl.start(
            InputStream.nullInputStream(),
            out,
            endpoint(),
            "make-mirror",
            "--prefix=/from/",
            "--dest-prefix=/to/",
            cluster.member(0).clientUrl());
    cluster.await(() -> ctl("get /to/ --prefix").out().equals("/to/1\none\n"));
    ctl("put /from/2 two");
    ctl("del /from/1");
    cluster.await(() -> ctl("get /to/ --prefix").out().equals("/to/2\ntwo\n"));
    mirror.interrupt();
    mirror.join();
  }

  @Test
  void checkMeasuresAndDeletesItsKeys() {
    Ctl check = ctl("check perf --duration=1s --auto-compact");
    assertThat(check.out())
        .contains("Throughput", "Slowest request took", "Stddev", "Compacted with revision");
    assertThat(ctl("get /etcdctl-check --prefix --keys-only").out()).isEmpty();
  }

  @Test
  void completionCoversCommandsAndOptions(@TempDir Path dir) throws Exception {
    Path script =
        Files.writeString(dir.resolve("bash"), Ctl.expectSuccess("completion", "bash").out());
    Process bash =
        new ProcessBuilder(
                "bash",
                "-c",
                ". "
                    + script
                    + "; COMP_WORDS=(balsactl get --keys); COMP_CWORD=2; _complete_balsactl; echo ${COMPREPLY[@]}")
            .redirectErrorStream(true)
            .start();
    assertThat(new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("--keys-only");
    assertThat(Ctl.expectSuccess("completion", "fish").out())
        .contains("-a move-leader -d 'Transfers the leadership to another member.'")
        .contains(
            "-n '__fish_seen_subcommand_from member; and __fish_seen_subcommand_from add' -l learner");
  }

  @Test
  void transactionKeepsBinaryValues() {
    Ctl result =
        Ctl.run(
            new ByteArrayInputStream("\nput /bin \"\\xff\"\n\n\n".getBytes(StandardCharsets.UTF_8)),
            Map.of(),
            List.of(endpoint(), "txn"));
    assertThat(result.out()).isEqualTo("SUCCESS\n\nOK\n");
    assertThat(ctl("get /bin --hex --print-value-only").out()).isEqualTo("\\xff\n");
  }
}
