package io.balsa.kv.ctl;

import io.balsa.kv.ctl.client.EnvironmentDefaults;
import java.util.ArrayList;
import java.util.List;

/**
 * The arguments of a run in the order that picocli expects. As in etcdctl, options such as --endpoints may precede the command,
 * and the start of its name is enough if no other command starts with it.
 *
 * @param command the name of the command; empty if there is none
 * @param arguments the command, and then its options and parameters
 */
record ArgumentOrder(String command, List<String> arguments) {

  static ArgumentOrder of(List<String> original) {
    List<String> words = new ArrayList<>();
    List<String> options = new ArrayList<>();
    int next = 0;
    int wordsMax = 1;
    while (next < original.size() && words.size() < wordsMax) {
      String argument = original.get(next++);
      if (argument.equals("--")) {
        next--;
        break;
      }
      if (!argument.startsWith("-")) {
        String word = words.isEmpty() ? complete(argument) : argument;
        words.add(word);
        wordsMax = CommandIndex.isFamily(word) ? 2 : 1;
      } else {
        options.add(argument);
        if (EnvironmentDefaults.WITH_VALUE.contains(argument) && next < original.size()) {
          options.add(original.get(next++));
        }
      }
    }
    String command = words.isEmpty() ? "" : words.get(0);
    words.addAll(options);
    words.addAll(original.subList(next, original.size()));
    return new ArgumentOrder(command, words);
  }

  private static String complete(String word) {
    if (CommandIndex.NAMES.contains(word)) {
      return word;
    }
    List<String> matches = CommandNames.startingWith(word, CommandIndex.NAMES);
    return matches.size() == 1 ? matches.get(0) : word;
  }
}
