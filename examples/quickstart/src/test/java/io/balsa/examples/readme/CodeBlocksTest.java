package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.readme.Page.Block;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each block of commands on a page for users is run by a test, and each block of Java is compiled. */
class CodeBlocksTest {
  private static final String RIGS = "examples/tools/system-tests/";
  private static final List<Block> BLOCKS =
      Trees.unchecked(Page::all).stream().flatMap(Page::blocks).toList();

  /** A test that runs examples of the matching pages. {@code call} matches its call of the example NAME on the page PAGE. */
  private record Runner(String pages, String file, String call) {
    boolean runs(Block block) {
      if (!block.mark().startsWith("example:") || !block.page().matches(pages)) {
        return false;
      }
      String page = block.page().replaceAll(".*/|\\.md", "");
      String name = block.mark().substring("example:".length());
      String source = Trees.unchecked(() -> Files.readString(Trees.repository().resolve(file)));
      return Pattern.compile(call.replace("NAME", name + "(?![\\w-])").replace("PAGE", page))
          .matcher(source)
          .find();
    }
  }

  private static final List<Runner> RUNNERS =
      List.of(
          new Runner("docs/(store|reference)/.*", RIGS + "guides-store.sh", "[ /]PAGE NAME"),
          new Runner("docs/library/.*", RIGS + "guides-library.sh", " PAGE NAME"),
          new Runner("docs/store/helm.md", RIGS + "chart.sh", "runbook NAME"),
          new Runner(
              "docs/store/(debian|replace-member).md", RIGS + "debian.sh", "runbook (\\S+ )?NAME"),
          new Runner(
              "README.md|docs/store/(backup-setup|restore|archive-owner).md",
              RIGS + "src/test/java/io/balsa/examples/cluster/BackupReadmeProcessIT.java",
              "\"NAME\""),
          new Runner(
              "docs/reference/balsactl.md",
              "kvstore/tests/src/test/java/io/balsa/kv/server/BalsactlTest.java",
              "example:NAME"));

  @Test
  void everyBlockNamesItsLanguage() {
    assertThat(BLOCKS)
        .filteredOn(block ->
            !block.language().matches("sh|text|java|kotlin|xml|yaml|properties|sql|promql|mermaid"))
        .as("blocks without a known language; commands are 'sh', and output is 'text'")
        .isEmpty();
  }

  @Test
  void examplesOfAPageHaveDifferentNames() {
    assertThat(BLOCKS)
        .filteredOn(block -> block.mark().startsWith("example:"))
        .extracting(block -> block.page() + " " + block.mark())
        .doesNotHaveDuplicates();
  }

  @Test
  void commandsAreRunOrSayWhyNot() {
    assertThat(notRun("sh").filter(block -> !block.mark().matches("not run: .+")))
        .as(
            "commands that need <!-- example:NAME --> and a step in check-guides, or <!-- not run: REASON -->")
        .isEmpty();
  }

  /** {@link ReadmeTest} checks the lists of imports, and {@code check-guides} runs the whole test files. */
  @Test
  void javaIsAnExcerptOfCompiledCode() throws IOException {
    StringBuilder sources = new StringBuilder();
    for (String start :
        List.of(
            "examples/quickstart/src",
            "examples/spring-service/src",
            "raft-core/server/src/test/java/io/balsa/raft/server/RaftMetersTest.java")) {
      try (Stream<Path> files = Files.walk(Trees.repository().resolve(start))) {
        for (Path file : files.filter(each -> each.toString().endsWith(".java")).toList()) {
          sources.append(withoutSpace(Files.readString(file)));
        }
      }
    }
    assertThat(notRun("java"))
        .isNotEmpty()
        .filteredOn(block -> !block.mark().matches("imports:.*|file:src/test/.*"))
        .filteredOn(block -> sources.indexOf(withoutSpace(block.code())) < 0)
        .as("Java that no example contains; add it to GuideFragments")
        .isEmpty();
  }

  private static Stream<Block> notRun(String language) {
    return BLOCKS.stream()
        .filter(block -> block.language().equals(language))
        .filter(block -> RUNNERS.stream().noneMatch(runner -> runner.runs(block)));
  }

  private static String withoutSpace(String code) {
    return code.replace(" ", "").replace("\n", "");
  }
}
