package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.cluster.ClusterMain;
import io.balsa.kv.ctl.BalsaCtl;
import io.balsa.kv.server.config.Flags;
import io.balsa.raft.server.AdminCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;

/** The parsers of Balsa's programs accept the command lines on the pages for users, in blocks and within sentences. */
class CommandLinesTest {
  /** A program and its arguments. The tutorial defines {@code admin}, which passes the endpoints to {@code AdminCommand}. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "(?m)(?:^ *|bin/|-- |[;&|] |\\(|server\\.)(balsactl|balsa|cluster|raft-admin|AdminCommand|admin) ([^\\n#;&|<>)]+)");

  private static final Pattern WORD = Pattern.compile("(?:'[^']*'|\"[^\"]*\"|\\S)+");

  /** The problem of each command line that was parsed, or an empty string. Many pages mention the same commands. */
  private final Map<String, String> results = new TreeMap<>();

  @Test
  void parsersAcceptEveryCommandLine() throws IOException {
    List<String> problems = new ArrayList<>();
    for (Page page : Page.all()) {
      Stream.concat(
              page.blocks()
                  .filter(block -> block.language().equals("sh"))
                  .flatMap(block -> problems(block.code(), true)),
              page.spans().flatMap(span -> problems(span, false)))
          .forEach(problem -> problems.add(page.path() + ": " + problem));
    }
    assertThat(problems).isEmpty();
    assertThat(results).hasSizeGreaterThan(100);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kubectl exec balsa-0 -- balsactl member lst",
        "balsactl get --prefx",
        "balsa --name=n1 \\\n --datadir=x",
        "./examples/bin/cluster down --prune",
        "cluster up -- --balsa-backup=off",
        "admin await-redy",
        "examples/bin/raft-admin a:7000 add-host n4"
      })
  void typoIsFound(String line) {
    assertThat(problems(line, false)).hasSize(1);
  }

  /** @param isComplete false for a command within a sentence, which may omit required arguments */
  private Stream<String> problems(String code, boolean isComplete) {
    String filledIn =
        code.replace("\\\n", " ")
            .replaceAll("\\$\\(\\(.*?\\)\\)|\\b(N|ID|RATE|REVISION)\\b", "1")
            .replace("\"$@\"", "status")
            .replaceAll(" (…|\\.\\.\\.|\\$moment)", "");
    return COMMAND
        .matcher(filledIn)
        .results()
        .map(line -> results.computeIfAbsent(isComplete + line.group(), key -> problem(line, isComplete)))
        .filter(problem -> !problem.isEmpty());
  }

  private static String problem(MatchResult line, boolean isComplete) {
    List<String> args =
        WORD.matcher(line.group(2)).results().map(word -> word.group().replaceAll("['\"]", "")).toList();
    try {
      switch (line.group(1)) {
        case "balsactl" -> BalsaCtl.checkSyntax(args);
        case "balsa" -> parseFlags(args);
        case "cluster" -> parseCluster(args);
        default -> parseAdmin(args, !line.group(1).equals("admin"));
      }
      return "";
    } catch (RuntimeException e) {
      boolean isOnlyIncomplete =
          e instanceof MissingParameterException missing
              && missing.getCommandLine().getUnmatchedArguments().isEmpty();
      return isOnlyIncomplete && !isComplete ? "" : line.group() + ": " + e.getMessage();
    }
  }

  private static void parseFlags(List<String> args) {
    var unused = Flags.parse(args, new TreeMap<>());
  }

  private static void parseCluster(List<String> args) {
    String[] own = args.stream().takeWhile(arg -> !arg.equals("--")).toArray(String[]::new);
    new CommandLine(ClusterMain.class).parseArgs(own);
    parseFlags(args.stream().skip(own.length + 1L).toList());
  }

  /** Runs the command against a closed port, and without the pages' certificates. Only wrong usage has the exit code 2. */
  private static void parseAdmin(List<String> args, boolean hasEndpoints) {
    List<String> line = new ArrayList<>(List.of("127.0.0.1:1", "--timeout=0"));
    args.stream().filter(arg -> !arg.startsWith("--")).skip(hasEndpoints ? 1 : 0).forEach(line::add);
    args.stream().filter(arg -> arg.matches("--(?!(timeout|cert|key|cacert)=).*")).forEach(line::add);
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, StandardCharsets.UTF_8);
    if (AdminCommand.run(line, out, out) == 2) {
      throw new IllegalArgumentException(text.toString(StandardCharsets.UTF_8));
    }
  }
}
