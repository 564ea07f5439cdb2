package io.balsa.kv.ctl;

import io.balsa.kv.ctl.client.EnvironmentDefaults;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The arguments of a run in the order that picocli expects. As in etcdctl, options such as --endpoints may precede the command,
 * and the start of its name is enough if no other command starts with it.
 *
 * @param command the name of the command; empty if there is none
 * @param arguments the command, and then its options and parameters
 */
record ArgumentOrder(String command, List<String> arguments) {

  /** The options of etcdutl that take a separate value. Kubernetes' instructions put them before the command. */
  private static final Set<String> OF_ETCDUTL =
      Set.of(
          "--bump-revision",
          "--data-dir",
          "--initial-advertise-peer-urls",
          "--initial-cluster",
          "--initial-cluster-token",
          "--initial-memory-map-size",
          "--name",
          "--rev",
          "--timeout",
          "--wal-dir");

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
        if ((EnvironmentDefaults.WITH_VALUE.contains(argument) || OF_ETCDUTL.contains(argument))
            && next < original.size()) {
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
