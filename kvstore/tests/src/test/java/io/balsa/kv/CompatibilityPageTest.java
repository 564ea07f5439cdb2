package io.balsa.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks {@code docs/reference/etcd-compatibility.md} against the tests and etcdctl scripts. */
final class CompatibilityPageTest {
  private static final Path ROOT = Path.of("../..");
  private static final Path PAGE = ROOT.resolve("docs/reference/etcd-compatibility.md");
  private static final Path RESOURCES = Path.of("src/test/resources");

  private static final Pattern TEST = Pattern.compile("`([A-Z]\\w*Test)(?:#(\\w+))?`");
  private static final Pattern WEAKNESS = Pattern.compile("\\| (\\d+) \\|(.*)\\|(.*)\\|(.*)\\|");

  /** The numbers of the known weaknesses of etcd that Balsa addresses. */
  private static final Set<Integer> WEAKNESSES =
      Set.of(2, 3, 4, 5, 6, 7, 8, 13, 14, 17, 18, 19, 20, 25);

  @Test
  void referencedTestsExist() throws IOException {
    List<MatchResult> named = TEST.matcher(Files.readString(PAGE)).results().toList();
    Map<String, String> tests = tests();
    List<String> missing = new ArrayList<>();
    for (MatchResult name : named) {
      String text = tests.getOrDefault(name.group(1), "");
      String method = name.group(2);
      if (text.isEmpty() || (method != null && !text.contains("void " + method + "("))) {
        missing.add(name.group());
      }
    }
    assertThat(named).hasSizeGreaterThan(30);
    assertThat(missing).isEmpty();
  }

  /** Returns the source of each test by its class name. */
  private static Map<String, String> tests() throws IOException {
    Map<String, String> tests = new TreeMap<>();
    for (Path file : files(ROOT, "Test.java")) {
      if (file.toString().contains("/src/test/java/")) {
        String name = file.getFileName().toString();
        tests.put(name.substring(0, name.length() - ".java".length()), Files.readString(file));
      }
    }
    return tests;
  }

  /** Skips the output of the build, which other modules may be changing. */
  private static List<Path> files(Path directory, String suffix) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.sorted().toList()) {
        if (entry.toString().endsWith(suffix)) {
          found.add(entry);
        } else if (Files.isDirectory(entry) && !entry.endsWith("target")) {
          found.addAll(files(entry, suffix));
        }
      }
    }
    return found;
  }

  @Test
  void everyWeaknessHasTestOrIsMarkedAsOpen() throws IOException {
    Set<Integer> found = new TreeSet<>();
    for (String line : Files.readAllLines(PAGE)) {
      var row = WEAKNESS.matcher(line);
      if (row.matches()) {
        found.add(Integer.valueOf(row.group(1)));
        boolean isTested = TEST.matcher(row.group(4)).find();
        assertThat(isTested || row.group(3).contains("Not yet")).as(line).isTrue();
      }
    }
    assertThat(found).isEqualTo(new TreeSet<>(WEAKNESSES));
  }

  @Test
  void pageListsTheDifferencesInScripts() throws IOException {
    Set<String> given = new TreeSet<>();
    for (Path script : files(RESOURCES, ".txt")) {
      for (String line : Files.readAllLines(script)) {
        if (line.startsWith("  differs: ")) {
          given.add(line.substring("  differs: ".length()));
        }
      }
    }
    String page = Files.readString(PAGE);
    assertThat(given).allSatisfy(reason -> assertThat(page).contains(reason));
  }
}
