package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.cluster.ClusterMain;
import io.balsa.kv.ctl.BalsaCtl;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.server.AdminCommand;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.commons.support.ReflectionSupport;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;

/** The parsers of Balsa's programs accept the command lines on the pages for users, in blocks and within sentences. */
class CommandLinesTest {
  /** A program and its arguments. The tutorial defines {@code admin}, which passes the endpoints to {@code AdminCommand}. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "(?m)(?:^ *|bin/|-- |[;&|] |\\(|server\\.)(balsactl|balsa|cluster|raft-admin|AdminCommand|admin) ([^\\n#;&|<>)]+)");

  private static final Pattern WORD = Pattern.compile("(?:'[^']*'|\"[^\"]*\"|\\S)+");

  /** Cached, because creating a parser takes much longer than using it. */
  private static final Map<String, CommandLine> PARSERS = new HashMap<>();

  @Test
  void parsersAcceptEveryCommandLine() throws IOException {
    List<String> problems = new ArrayList<>();
    int count = 0;
    for (Page page : Page.all()) {
      Stream<String> blocks =
          page.blocks().filter(block -> block.language().equals("sh")).map(Page.Block::code);
      for (MatchResult line :
          Stream.concat(blocks, page.spans()).flatMap(CommandLinesTest::commands).toList()) {
        problem(line)
            .ifPresent(text -> problems.add(page.path() + ": " + line.group() + ": " + text));
        count++;
      }
    }
    assertThat(problems).isEmpty();
    assertThat(count).isGreaterThan(200);
  }

  /** Users' scripts contain the commands of earlier pages; see {@code examples/pinned/README.md}. */
  @Test
  void parsersAcceptThePinnedCommandLines() throws IOException {
    Path pinned = Trees.repository().resolve("examples/pinned/src/test/resources/commands.txt");
    assertThat(Files.readAllLines(pinned))
        .isNotEmpty()
        .allSatisfy(
            line -> assertThat(problem(commands(line).findFirst().orElseThrow())).isEmpty());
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
        "examples/bin/raft-admin a:7000 status --jsno"
      })
  void typoIsFound(String line) {
    assertThat(commands(line).findFirst().flatMap(CommandLinesTest::problem)).isPresent();
  }

  private static Stream<MatchResult> commands(String code) {
    String filledIn =
        code.replace("\\\n", " ")
            .replaceAll("\\$\\(\\(.*?\\)\\)|\\b(N|ID|RATE|REVISION)\\b", "1")
            .replace("\"$@\"", "status")
            .replaceAll(" (…|\\.\\.\\.|\\$moment)", "");
    return COMMAND.matcher(filledIn).results();
  }

  private static Optional<String> problem(MatchResult line) {
    List<String> args =
        WORD.matcher(line.group(2))
            .results()
            .map(word -> word.group().replaceAll("['\"]", ""))
            .toList();
    try {
      switch (line.group(1)) {
        case "balsactl" -> parse("balsactl " + args.get(0), () -> balsactl(args.get(0)), args);
        case "balsa" -> parseFlags(args);
        case "cluster" -> {
          List<String> own = args.stream().takeWhile(arg -> !arg.equals("--")).toList();
          parse("cluster", () -> new CommandLine(ClusterMain.class), own);
          parseFlags(args.stream().skip(own.size() + 1L).toList());
        }
        case "admin" ->
            parse(
                "admin",
                CommandLinesTest::admin,
                Stream.concat(Stream.of("a:7000"), args.stream()).toList());
        default -> parse("admin", CommandLinesTest::admin, args);
      }
      return Optional.empty();
    } catch (RuntimeException e) {
      return Optional.of(e.toString());
    }
  }

  /** Required arguments may be missing: a sentence omits them, or the environment has them. */
  private static void parse(String name, Supplier<CommandLine> parser, List<String> args) {
    try {
      PARSERS.computeIfAbsent(name, key -> parser.get()).parseArgs(args.toArray(String[]::new));
    } catch (MissingParameterException e) {
      if (!e.getCommandLine().getUnmatchedArguments().isEmpty()) {
        throw new CommandLine.UnmatchedArgumentException(
            e.getCommandLine(), e.getCommandLine().getUnmatchedArguments());
      }
    }
  }

  private static void parseFlags(List<String> args) {
    var _ = Flags.parse(args, new TreeMap<>());
  }

  private static CommandLine balsactl(String command) {
    return parserOf(
        BalsaCtl.class, new Invocation(InputStream.nullInputStream(), Map.of()), command);
  }

  private static CommandLine admin() {
    return parserOf(AdminCommand.class, System.out, System.err, (Runnable) () -> {});
  }

  /** Calls the private method that creates a program's parser. Its public methods would also execute the command. */
  private static CommandLine parserOf(Class<?> program, Object... args) {
    var factory =
        Stream.of(program.getDeclaredMethods())
            .filter(method -> method.getReturnType() == CommandLine.class)
            .findFirst()
            .orElseThrow();
    return (CommandLine)
        Objects.requireNonNull(ReflectionSupport.invokeMethod(factory, null, args));
  }
}
