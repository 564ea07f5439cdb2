package io.balsa.kv.server;

import com.google.gson.JsonObject;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.ctl.output.QuotedText;
import io.balsa.kv.server.EtcdctlProcess.Output;
import io.balsa.kv.server.EtcdctlScript.Step;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.test.Prerequisite;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the same commands with balsactl and with etcdctl, and compares the output and the exit codes. The script contains the
 * output of etcdctl 3.7, which is the reference if that version isn't on the PATH. Error messages may differ.
 * {@code -Detcdctl.rewrite=true} updates the script.
 */
@Timeout(120)
@Tag("slow")
final class BalsactlOutputTest {
  private static final Path SCRIPT = Path.of("src/test/resources/balsactl/commands.txt");
  private static final List<String> FORMATS = List.of("simple", "json", "fields", "table");

  @TempDir private Path dir;

  /** balsactl or etcdctl. */
  private interface Tool {
    Output run(List<String> arguments, List<String> input) throws Exception;
  }

  @Test
  void outputMatchesEtcdctl() throws Exception {
    List<Step> steps = EtcdctlTest.read(SCRIPT);
    List<List<String>> ours = run(steps, "ours", BalsactlOutputTest::balsactl);
    List<List<String>> theirs =
        Prerequisite.ETCD.isAvailable(TestClusters.hasRecentEtcd())
            ? run(steps, "theirs", this::etcdctl)
            : steps.stream().map(Step::etcdOutput).toList();
    EtcdctlTest.compare(SCRIPT, steps, theirs, ours);
  }

  private static Output balsactl(List<String> arguments, List<String> input) {
    String lines = String.join("", input.stream().map(line -> line + "\n").toList());
    Ctl result =
        Ctl.run(
            new ByteArrayInputStream(lines.getBytes(StandardCharsets.UTF_8)), Map.of(), arguments);
    return new Output(result.out(), result.err(), result.exitCode());
  }

  private Output etcdctl(List<String> arguments, List<String> input) throws Exception {
    try (EtcdctlProcess process = new EtcdctlProcess(dir, arguments)) {
      process.write(input, true);
      return process.awaitEnd();
    }
  }

  private List<List<String>> run(List<Step> steps, String name, Tool tool) throws Exception {
    try (Cluster cluster = TestClusters.start(dir.resolve(name), 1)) {
      String endpoint = "--endpoints=127.0.0.1:" + cluster.member(0).clientPort();
      EtcdctlVariables variables = new EtcdctlVariables();
      JsonObject header =
          Ctl.expectSuccess(endpoint, "member", "list", "-w=json").json().getAsJsonObject("header");
      variables.defineId("cluster", header.get("cluster_id").getAsBigInteger().longValue());
      variables.defineId("id1", header.get("member_id").getAsBigInteger().longValue());
      variables.define("client1", "127.0.0.1:" + cluster.member(0).clientPort());
      variables.define("peer1", "127.0.0.1:" + cluster.member(0).peerPort());
      List<List<String>> output = new ArrayList<>();
      for (Step step : steps) {
        output.add(step.isComment() ? List.of() : run(step, endpoint, variables, tool));
      }
      return output;
    }
  }

  private static List<String> run(Step step, String endpoint, EtcdctlVariables variables, Tool tool)
      throws Exception {
    String line = step.command().substring(2);
    List<String> lines = new ArrayList<>();
    boolean hasAllFormats = line.startsWith("-w * ");
    for (String format : hasAllFormats ? FORMATS : List.of("")) {
      List<String> arguments = new ArrayList<>(List.of(endpoint));
      if (hasAllFormats) {
        arguments.addAll(List.of("-w", format));
        lines.add("  " + format);
      }
      QuotedText.words(hasAllFormats ? line.substring("-w * ".length()) : line)
          .forEach(word -> arguments.add(variables.fill(word)));
      Output result = tool.run(arguments, step.input());
      mask(variables.mask(result.out()))
          .replace("\0", "\\0")
          .lines()
          .forEach(text -> lines.add("  | " + text));
      if (result.exit() != 0) {
        lines.add("  = " + result.exit());
      }
    }
    return lines;
  }

  /** Masks the output that differs between runs, including the padding of short ids and the numbers in tables. */
  private static String mask(String output) {
    return EtcdctlOutputMask.all(output)
        .replaceAll(" +(?=\\{(cluster|id\\d)})", " ")
        .replaceAll("(?<=│ )\\d+(?= │)", "N");
  }
}
