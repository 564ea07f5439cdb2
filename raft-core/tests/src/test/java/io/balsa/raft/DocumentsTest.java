package io.balsa.raft;

import static io.balsa.raft.HouseRulesTest.ROOT;
import static io.balsa.raft.HouseRulesTest.files;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that every page of the documentation is reachable, and that everything a page refers to exists. */
final class DocumentsTest {
  private static final Path DOCS = ROOT.resolve("docs");
  private static final Pattern LINK = Pattern.compile("\\]\\((?!\\w+:)([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
  private static final Pattern PAGE =
      Pattern.compile("(docs/(?<![\\w-]docs/)[\\w/-]+\\.md(#[\\w-]+)?)");

  /** A type in backticks, with or without the end of its package and a member. */
  private static final Pattern TYPE = Pattern.compile("`((?:[a-z]+[/.])*[A-Z]\\w*[a-z]\\w*)[`.#]");

  private static final Pattern DECLARATION =
      Pattern.compile("\\b(?:class|interface|enum|record) ([A-Z]\\w*)");

  private static final Map<Path, List<String>> ANCHORS = new HashMap<>();

  @Test
  void readmeIsShort() throws IOException {
    assertThat(Files.readAllLines(ROOT.resolve("README.md")).size()).isLessThanOrEqualTo(150);
  }

  @Test
  void indexListsEveryPage() throws IOException {
    Path index = DOCS.resolve("README.md");
    assertThat(files(".md"))
        .filteredOn(page -> page.startsWith(DOCS) && !page.equals(index))
        .filteredOn(page -> !page.startsWith(DOCS.resolve("decisions")))
        .isNotEmpty()
        .isSubsetOf(find(LINK, index).stream().map(DOCS::resolve).toList());
  }

  @Test
  void indexListsEveryDecision() throws IOException {
    Path index = DOCS.resolve("decisions/README.md");
    assertThat(files(".md"))
        .filteredOn(page -> page.startsWith(index.getParent()) && !page.equals(index))
        .isNotEmpty()
        .isSubsetOf(find(LINK, index).stream().map(index::resolveSibling).toList());
  }

  @Test
  void linksAndAnchorsResolve() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : files(".md")) {
      for (String link : find(LINK, page)) {
        if (!resolves(page, link)) {
          broken.add(ROOT.relativize(page) + " -> " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void pagesThatSourcesNameExist() throws IOException {
    List<String> broken = new ArrayList<>();
    for (String suffix : List.of(".java", ".yaml", "pom.xml", ".sh")) {
      for (Path source : files(suffix)) {
        for (String link : find(PAGE, source)) {
          if (!resolves(ROOT.resolve("README.md"), link)) {
            broken.add(ROOT.relativize(source) + " -> " + link);
          }
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void classesThatInternalsAndGuaranteesNameExist() throws IOException {
    Set<String> declared = new HashSet<>();
    for (Path source : files(".java")) {
      declared.addAll(find(DECLARATION, source));
    }
    List<String> missing = new ArrayList<>();
    for (Path page : files(".md")) {
      if (page.startsWith(DOCS.resolve("internals")) || page.endsWith("guarantees.md")) {
        for (String type : find(TYPE, page)) {
          if (!declared.contains(type) && files("/" + type.replace('.', '/') + ".java").isEmpty()) {
            missing.add(page.getFileName() + ": " + type);
          }
        }
      }
    }
    assertThat(missing).isEmpty();
  }

  private static boolean resolves(Path from, String link) throws IOException {
    String[] parts = link.split("#", 2);
    Path target = parts[0].isEmpty() ? from : from.resolveSibling(parts[0]);
    return Files.exists(target)
        && (parts.length == 1 || anchors(target.normalize()).contains(parts[1]));
  }

  private static List<String> anchors(Path page) throws IOException {
    List<String> anchors = ANCHORS.get(page);
    if (anchors == null) {
      anchors = find(HEADING, page).stream().map(DocumentsTest::anchor).toList();
      ANCHORS.put(page, anchors);
    }
    return anchors;
  }

  /** Returns the anchor that GitHub gives to a heading. */
  private static String anchor(String heading) {
    return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
  }

  private static List<String> find(Pattern pattern, Path file) throws IOException {
    return pattern.matcher(Files.readString(file)).results().map(match -> match.group(1)).toList();
  }
}
