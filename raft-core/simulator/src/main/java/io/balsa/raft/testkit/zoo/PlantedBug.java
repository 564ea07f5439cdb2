package io.balsa.raft.testkit.zoo;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A bug that a simulator must detect, defined by edits of source files. {@code zoo/core-bugs.txt} describes the format.
 *
 * @param workload the name of the simulation that searches for the bug
 */
public record PlantedBug(String name, String explanation, String workload, List<Edit> edits) {
  /** A replacement of text in a file below {@code io/balsa/raft} or {@code io/balsa/kv}. */
  public record Edit(String file, String text, String replacement) {

    /** @throws IllegalStateException unless the file contains the text exactly once */
    String applyTo(String source) {
      Matcher matcher = pattern().matcher(source);
      if (!matcher.find()) {
        throw new IllegalStateException(file + " doesn't contain the text: " + text);
      }
      String edited =
          source.substring(0, matcher.start()) + replacement + source.substring(matcher.end());
      if (matcher.find()) {
        throw new IllegalStateException(file + " contains the text more than once: " + text);
      }
      return edited;
    }

    /** Returns a pattern that matches the text regardless of its line breaks. */
    private Pattern pattern() {
      return Pattern.compile(
          Arrays.stream(text.strip().split("\\s+"))
              .map(Pattern::quote)
              .collect(Collectors.joining("\\s+")));
    }
  }

  /** Returns the bugs of the library, and then those of the store. */
  public static List<PlantedBug> all() {
    return Stream.concat(
            read("raft-core/simulator", "register"), read("kvstore/simulator", "store"))
        .toList();
  }

  /** @throws IllegalArgumentException if there is no such bug */
  public static PlantedBug named(String name) {
    return matching(name).stream()
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("unknown bug " + name));
  }

  /** Returns the bugs whose names match a pattern, in which {@code *} stands for any text. */
  public static List<PlantedBug> matching(String pattern) {
    String regex = Pattern.quote(pattern).replace("*", "\\E.*\\Q");
    return all().stream().filter(bug -> bug.name.matches(regex)).toList();
  }

  /** Returns the edited text of each file. */
  Map<String, String> patchedSources() {
    Map<String, String> patched = new TreeMap<>();
    for (Edit edit : edits) {
      patched.put(edit.file(), edit.applyTo(patched.computeIfAbsent(edit.file(), Sources::read)));
    }
    return patched;
  }

  /**
   * Returns the bugs in the text of a file.
   *
   * @param workload the workload of bugs that name none
   */
  public static List<PlantedBug> parseAll(String text, String workload) {
    return Arrays.stream(text.split("(?m)^=== "))
        .skip(1)
        .map(part -> parse(part, workload))
        .toList();
  }

  private static Stream<PlantedBug> read(String module, String workload) {
    return Sources.readAll(module + "/src/main/resources/zoo").stream()
        .flatMap(text -> parseAll(text, workload).stream());
  }

  private static PlantedBug parse(String part, String workload) {
    String[] pieces = part.split("(?m)^--- ");
    String[] head = pieces[0].strip().split("\n");
    List<Edit> edits = new ArrayList<>();
    for (String piece : Arrays.asList(pieces).subList(1, pieces.length)) {
      int firstLine = piece.indexOf('\n');
      int separator = piece.indexOf("\n+++");
      edits.add(
          new Edit(
              piece.substring(0, firstLine).strip(),
              piece.substring(firstLine, separator).strip(),
              piece.substring(separator + "\n+++".length()).strip()));
    }
    String[] title = head[0].strip().split(" +", 2);
    String usual = title[0].startsWith("SESSION_") ? "session" : workload;
    return new PlantedBug(title[0], head[1].strip(), title.length > 1 ? title[1] : usual, edits);
  }
}
