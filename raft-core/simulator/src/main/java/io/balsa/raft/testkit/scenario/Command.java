package io.balsa.raft.testkit.scenario;

import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A line of a scenario: a command, its arguments, and options of the form {@code name=value}. A quoted argument may contain
 * spaces and is never an option.
 */
record Command(
    String name, List<String> words, SortedMap<String, String> options, boolean quietly) {

  static Command parse(String line) {
    List<String> words = new ArrayList<>();
    SortedMap<String, String> options = new TreeMap<>();
    int at = 0;
    while (at < line.length()) {
      char first = line.charAt(at);
      if (first == ' ') {
        at++;
      } else if (first == '"') {
        int end = line.indexOf('"', at + 1);
        require(end > 0, "no closing quote in: " + line);
        words.add(line.substring(at + 1, end));
        at = end + 1;
      } else {
        int space = line.indexOf(' ', at);
        int end = space < 0 ? line.length() : space;
        addWord(line.substring(at, end), words, options);
        at = end;
      }
    }
    require(!words.isEmpty(), "no command in: " + line);
    boolean quietly = words.remove("quietly");
    return new Command(words.get(0), List.copyOf(words.subList(1, words.size())), options, quietly);
  }

  private static void addWord(String word, List<String> words, SortedMap<String, String> options) {
    int equals = word.indexOf('=');
    if (equals < 0) {
      words.add(word);
    } else {
      options.put(word.substring(0, equals), word.substring(equals + 1));
    }
  }

  String word(int position) {
    require(position < words.size(), name + " needs more arguments");
    return words.get(position);
  }

  boolean hasWord(String word) {
    return words.contains(word);
  }

  /** Returns the nodes that the option lists, or none if the option is missing. */
  SortedSet<NodeId> nodes(String name) {
    SortedSet<NodeId> nodes = new TreeSet<>();
    option(name)
        .ifPresent(names -> Arrays.stream(names.split(",")).map(NodeId::of).forEach(nodes::add));
    return nodes;
  }

  /** Returns the numbers of an option like {@code priorities=n1:2,n2:1}. */
  SortedMap<NodeId, Integer> numbers(String name) {
    SortedMap<NodeId, Integer> numbers = new TreeMap<>();
    for (NodeId pair : nodes(name)) {
      int colon = pair.value().indexOf(':');
      require(colon > 0, name + " needs NODE:NUMBER, but was " + pair);
      numbers.put(
          NodeId.of(pair.value().substring(0, colon)),
          Integer.parseInt(pair.value().substring(colon + 1)));
    }
    return numbers;
  }

  Optional<String> option(String name) {
    return Optional.ofNullable(options.get(name));
  }

  static void require(boolean condition, String explanation) {
    if (!condition) {
      throw new IllegalArgumentException(explanation);
    }
  }
}
