package io.balsa.examples.readme;

import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A page for users: the README, or a page of the guides or the reference. The path is relative to the repository. */
record Page(String path, String text) {
  private static final Pattern BLOCK =
      Pattern.compile("(?ms)^(?: *<!-- ([^\\n]*) -->\\n)? *```(\\w*)\\n(.*?)^ *```");
  private static final Pattern SPAN = Pattern.compile("`([^`]+)`");

  /** A fenced block. The mark is the text of the comment directly above it, or empty. */
  record Block(String page, String mark, String language, String code) {}

  static List<Page> all() throws IOException {
    Path root = Trees.repository();
    List<Page> pages = new ArrayList<>();
    for (String start :
        List.of("README.md", "docs/choosing.md", "docs/store", "docs/library", "docs/reference")) {
      try (Stream<Path> files = Files.walk(root.resolve(start))) {
        for (Path file : files.filter(each -> each.toString().endsWith(".md")).toList()) {
          pages.add(new Page(root.relativize(file).toString(), Files.readString(file)));
        }
      }
    }
    return pages;
  }

  Stream<Block> blocks() {
    return BLOCK
        .matcher(text)
        .results()
        .map(match ->
            new Block(path, Objects.toString(match.group(1), ""), match.group(2), match.group(3)));
  }

  /** Returns the code within sentences and tables. */
  Stream<String> spans() {
    return SPAN.matcher(BLOCK.matcher(text).replaceAll(""))
        .results()
        .map(match -> match.group(1).replace('\n', ' '));
  }
}
