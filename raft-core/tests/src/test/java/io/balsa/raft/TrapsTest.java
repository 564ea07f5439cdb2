package io.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.simulator.Coverage;
import io.balsa.raft.testkit.zoo.PlantedBug;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that the list of known implementation pitfalls in docs/internals/traps.md is complete, and that every test named in the
 * documents exists.
 */
final class TrapsTest {
  private static final Path DOCS = HouseRulesTest.ROOT.resolve("docs/internals");
  private static final Path TRAPS_LIST = DOCS.resolve("traps.md");
  private static final Path KIT = HouseRulesTest.ROOT.resolve("raft-core/testkit/src");

  private static final List<PlantedBug> BUGS = PlantedBug.all();

  /** The expected number of pitfalls in docs/internals/traps.md, by the letter with which their ids begin. */
  private static final Map<String, Integer> TRAPS =
      Map.of("V", 20, "L", 27, "R", 15, "M", 20, "S", 14, "D", 12, "T", 9);

  private static final Pattern ROW = Pattern.compile("^\\| ([A-Z]\\d+) \\| (.+) \\| (.+) \\|$");
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");
  private static final Pattern TEST = Pattern.compile("([A-Z]\\w*[a-z]\\w*)(?:#(\\w+))?");

  private static SortedMap<String, String> testsByTrap() throws IOException {
    SortedMap<String, String> found = new TreeMap<>();
    for (String line : Files.readAllLines(TRAPS_LIST)) {
      Matcher row = ROW.matcher(line);
      if (row.matches()) {
        assertThat(found.put(row.group(1), row.group(3)))
            .as("duplicate row %s", row.group(1))
            .isNull();
      }
    }
    return found;
  }

  private static List<String> code(String text) {
    return CODE.matcher(text).results().map(MatchResult::group).map(TrapsTest::unquoted).toList();
  }

  private static String unquoted(String code) {
    return code.substring(1, code.length() - 1);
  }

  @Test
  void everyTrapIsListed() throws IOException {
    Set<String> expected = new TreeSet<>();
    TRAPS.forEach((letter, count) -> {
      for (int number = 1; number <= count; number++) {
        expected.add(letter + number);
      }
    });
    assertThat(testsByTrap().keySet()).isEqualTo(expected).hasSize(117);
  }

  @Test
  void everyTrapNamesTestsOrExplainsWhyItCannotApply() throws IOException {
    Set<String> untested = new TreeSet<>();
    testsByTrap()
        .forEach((trap, tests) -> {
          if (code(tests).isEmpty() && !tests.startsWith("Can't apply here: ")) {
            untested.add(trap);
          }
        });
    assertThat(untested).isEmpty();
  }

  @Test
  void everyReferencedTestExists() throws IOException {
    List<String> missing = new ArrayList<>();
    List<String> named = new ArrayList<>();
    testsByTrap().values().forEach(tests -> named.addAll(code(tests)));
    for (String line : Files.readAllLines(DOCS.resolve("etcd-scripts.md"))) {
      if (line.startsWith("| `")) {
        named.addAll(code(line.substring(line.lastIndexOf(" | "))));
      }
    }
    for (String line : Files.readAllLines(DOCS.resolve("recovery.md"))) {
      if (line.startsWith("| ")) {
        named.addAll(code(line.substring(line.lastIndexOf(" | "))));
      }
    }
    for (String paragraph : Files.readString(DOCS.resolve("divergence.md")).split("\n\n")) {
      String[] tests = paragraph.split("\\*Tests\\*:");
      named.addAll(code(tests.length > 1 ? tests[1] : ""));
    }
    for (String name : new TreeSet<>(named)) {
      if (!exists(name)) {
        missing.add(name);
      }
    }
    assertThat(named).hasSizeGreaterThan(200);
    assertThat(missing).isEmpty();
  }

  private static boolean exists(String name) throws IOException {
    if (name.endsWith(".txt")) {
      return Files.exists(Path.of("src/test/resources/scenarios").resolve(name));
    }
    Matcher test = TEST.matcher(name);
    return test.matches() ? isTest(test) : isBugOrFault(name);
  }

  private static boolean isTest(Matcher test) throws IOException {
    for (Path file : HouseRulesTest.files("/" + test.group(1) + ".java")) {
      boolean isTestFile =
          file.toString().contains("/src/test/java/") || file.startsWith(KIT.resolve("main/java"));
      String text = Files.readString(file);
      if (isTestFile && (test.group(2) == null || text.contains("void " + test.group(2) + "("))) {
        return true;
      }
    }
    return false;
  }

  private static boolean isBugOrFault(String name) {
    return BUGS.stream().anyMatch(bug -> bug.name().equals(name))
        || Arrays.stream(Coverage.values()).anyMatch(fault -> fault.name().equals(name));
  }
}
