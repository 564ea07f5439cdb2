package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.CtlException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine;

/** Completes the names of commands, and finds those that a mistyped name may stand for. Stateless. */
final class CommandNames {
  private CommandNames() {}

  /**
   * Completes the names at the start of the arguments: as in etcdctl, the start of a name is enough if no other command starts
   * with it.
   *
   * @throws CtlException if there is no such command
   */
  static List<String> complete(CommandLine program, List<String> arguments) {
    List<String> completed = new ArrayList<>(arguments);
    CommandLine command = program;
    for (int i = 0; i < completed.size() && !completed.get(i).startsWith("-"); i++) {
      if (command.getSubcommands().isEmpty()) {
        break;
      }
      String name = complete(completed.get(i), command);
      completed.set(i, name);
      command = Objects.requireNonNull(command.getSubcommands().get(name));
    }
    return completed;
  }

  private static String complete(String word, CommandLine parent) {
    Collection<String> names = parent.getSubcommands().keySet();
    if (names.contains(word)) {
      return word;
    }
    List<String> matches = startingWith(word, names);
    if (matches.size() == 1) {
      return matches.get(0);
    }
    List<String> meant = matches.isEmpty() ? similar(word, names) : matches;
    throw new CtlException(
        "unknown command '%s'%s See '%s --help'"
            .formatted(
                word,
                meant.isEmpty() ? "." : ": did you mean " + String.join(" or ", meant) + "?",
                parent.getCommandSpec().qualifiedName()));
  }

  static List<String> startingWith(String word, Collection<String> names) {
    return names.stream().filter(name -> !word.isEmpty() && name.startsWith(word)).toList();
  }

  /** Returns the names with the fewest typing errors, if less than every second letter is wrong. */
  static List<String> similar(String word, Collection<String> names) {
    int fewest = names.stream().mapToInt(name -> typingErrors(word, name)).min().orElse(0);
    return 2 * fewest > word.length()
        ? List.of()
        : names.stream().filter(name -> typingErrors(word, name) == fewest).toList();
  }

  /** Returns the optimal string alignment distance: each missing, superfluous, wrong or transposed letter counts as one. */
  private static int typingErrors(String typed, String name) {
    int[][] errors = new int[typed.length() + 1][name.length() + 1];
    for (int i = 0; i <= typed.length(); i++) {
      for (int j = 0; j <= name.length(); j++) {
        if (i == 0 || j == 0) {
          errors[i][j] = i + j;
          continue;
        }
        int wrong = typed.charAt(i - 1) == name.charAt(j - 1) ? 0 : 1;
        errors[i][j] =
            Math.min(
                errors[i - 1][j - 1] + wrong, 1 + Math.min(errors[i - 1][j], errors[i][j - 1]));
        if (i > 1
            && j > 1
            && typed.charAt(i - 1) == name.charAt(j - 2)
            && typed.charAt(i - 2) == name.charAt(j - 1)) {
          errors[i][j] = Math.min(errors[i][j], errors[i - 2][j - 2] + 1);
        }
      }
    }
    return errors[typed.length()][name.length()];
  }
}
