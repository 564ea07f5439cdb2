package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.server.EtcdctlProcess.Output;
import io.balsa.kv.server.EtcdctlScript.Step;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs the commands of a script against one cluster, either Balsa or etcd. Not thread-safe. */
final class EtcdctlRunner implements AutoCloseable {
  private static final List<String> FORMATS = List.of("simple", "json", "fields", "table");

  /** Exceeds the quota of the script that fills the store. */
  private static final int FILLER_BYTES = 1_200_000;

  private static final Pattern WORD = Pattern.compile("'([^']*)'|\"([^\"]*)\"|(\\S+)");
  private static final Pattern BACKGROUND_START = Pattern.compile("(.*) &(\\w+)");
  private static final Pattern BACKGROUND_CONTROL = Pattern.compile("(\\w+): (\\w+) ?(.*)");
  private static final Pattern MEMBER =
      Pattern.compile("(\\w+), started, (\\w+), http://(\\S+), http://(\\S+), false");

  private final Path directory;
  private final EtcdctlVariables variables = new EtcdctlVariables();
  private final Map<String, EtcdctlProcess> background = new HashMap<>();

  /** Waits until all members have started, defines their names, and transfers leadership to the first member. */
  EtcdctlRunner(Path directory, int size, String endpoint) throws Exception {
    this.directory = directory;
    List<MatchResult> members = List.of();
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (members.size() < size) {
      assertThat(System.nanoTime()).as("all members start within a minute").isLessThan(deadline);
      members = membersOf(endpoint);
    }
    for (int i = 1; i <= size; i++) {
      MatchResult member = members.get(i - 1);
      variables.defineId("id" + i, Long.parseUnsignedLong(member.group(1), 16));
      variables.define("name" + i, member.group(2));
      variables.define("peer" + i, member.group(3));
      variables.define("client" + i, member.group(4));
    }
    variables.define(
        "all", String.join(",", members.stream().map(member -> member.group(4)).toList()));
    variables.define("filler", "filler".repeat(FILLER_BYTES / 6));
    String json =
        EtcdctlProcess.run(directory, "--endpoints=" + endpoint, "member", "list", "-w=json").out();
    variables.defineId("cluster", Long.parseUnsignedLong(number("cluster_id", json)));
    while (!isFirstMemberLeader()) {
      assertThat(System.nanoTime())
          .as("the first member leads within a minute")
          .isLessThan(deadline);
      EtcdctlProcess.run(
          directory,
          "--endpoints=" + variables.value("all"),
          "move-leader",
          variables.value("id1"));
    }
  }

  private List<MatchResult> membersOf(String endpoint) throws Exception {
    String list = EtcdctlProcess.run(directory, "--endpoints=" + endpoint, "member", "list").out();
    return MEMBER
        .matcher(list)
        .results()
        .sorted(Comparator.comparing((MatchResult m) -> String.format("%16s", m.group(1))))
        .toList();
  }

  private boolean isFirstMemberLeader() throws Exception {
    Output status =
        EtcdctlProcess.run(
            directory, "--endpoints=" + variables.value("all"), "endpoint", "status", "-w=json");
    Matcher leaders = Pattern.compile("\"leader\":(\\d+)").matcher(status.out());
    long led = leaders.results().filter(m -> m.group(1).equals(variables.value("id1#"))).count();
    return led == variables.value("all").split(",").length;
  }

  private static String number(String field, String json) {
    Matcher matcher = Pattern.compile("\"" + field + "\":(\\d+)").matcher(json);
    assertThat(matcher.find()).as("%s in %s", field, json).isTrue();
    return matcher.group(1);
  }

  /** Defines a name that scripts can use for a value of this cluster. */
  void define(String name, String value) {
    variables.define(name, value);
  }

  /** Runs a command and returns its output in the format of scripts. */
  List<String> run(Step step) throws Exception {
    if (!step.command().startsWith("$ ")) {
      return controlBackground(step);
    }
    String line = step.command().substring(2);
    if (!line.startsWith("-w * ")) {
      return runOnce(line, step.input());
    }
    List<String> all = new ArrayList<>();
    for (String format : FORMATS) {
      all.add("  " + format);
      all.addAll(runOnce("-w " + format + line.substring("-w *".length()), step.input()));
    }
    return all;
  }

  private List<String> runOnce(String line, List<String> input) throws Exception {
    Matcher toBackground = BACKGROUND_START.matcher(line);
    Optional<String> name =
        toBackground.matches() ? Optional.of(toBackground.group(2)) : Optional.empty();
    List<String> arguments = new ArrayList<>();
    if (!line.contains("--endpoints")) {
      arguments.add("--endpoints=" + variables.value("client1"));
    }
    WORD.matcher(name.isPresent() ? toBackground.group(1) : line)
        .results()
        .map(EtcdctlRunner::unquoted)
        .map(variables::fill)
        .forEach(arguments::add);
    EtcdctlProcess process = new EtcdctlProcess(directory, arguments);
    background.put(name.orElse("foreground"), process);
    process.write(input.stream().map(variables::fill).toList(), name.isEmpty());
    return name.isPresent() ? List.of() : format(process.awaitEnd());
  }

  private static String unquoted(MatchResult word) {
    return Stream.of(1, 2, 3).map(word::group).filter(g -> g != null).findFirst().orElseThrow();
  }

  private List<String> controlBackground(Step step) throws Exception {
    Matcher matcher = BACKGROUND_CONTROL.matcher(step.command());
    assertThat(matcher.matches()).as("%s", step.command()).isTrue();
    EtcdctlProcess process = background.get(matcher.group(1));
    if (process == null) {
      throw new IllegalArgumentException("no such background command: " + step.command());
    }
    switch (matcher.group(2)) {
      case "has" -> variables.defineLeases(process.awaitLines(Integer.parseInt(matcher.group(3))));
      case "say" -> process.write(List.of(variables.fill(matcher.group(3))), false);
      case "stop" -> process.stop();
      case "end" -> process.write(List.of(), true);
      default -> throw new IllegalArgumentException(step.command());
    }
    boolean isEnd = matcher.group(2).matches("stop|end");
    return isEnd ? format(process.awaitEnd()) : List.of();
  }

  private List<String> format(Output output) {
    List<String> lines = new ArrayList<>();
    linesOf(output.out()).forEach(line -> lines.add("  | " + line));
    linesOf(output.err()).forEach(line -> lines.add("  ! " + line));
    if (output.exit() != 0) {
      lines.add("  = " + output.exit());
    }
    return lines;
  }

  private Stream<String> linesOf(String output) {
    return EtcdctlOutputMask.all(variables.mask(output)).replace("\0", "\\0").lines();
  }

  @Override
  public void close() {
    background.values().forEach(EtcdctlProcess::close);
  }
}
