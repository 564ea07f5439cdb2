package io.balsa.kv.ctl.help;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates completions for the shell fish, which picocli doesn't support. Stateless. */
final class FishCompletion {
  private FishCompletion() {}

  static String of(CommandSpec root) {
    StringBuilder script = new StringBuilder();
    append(root, List.of(), script);
    return script.toString();
  }

  /** @param path the names of the command and its parents, without the program */
  private static void append(CommandSpec command, List<String> path, StringBuilder script) {
    String program = command.root().name();
    String seen =
        String.join(
            "; and ", path.stream().map(name -> "__fish_seen_subcommand_from " + name).toList());
    String names = String.join(" ", command.subcommands().keySet());
    if (!names.isEmpty()) {
      String condition =
          (seen.isEmpty() ? "" : seen + "; and ") + "not __fish_seen_subcommand_from " + names;
      command
          .subcommands()
          .forEach((name, subcommand) ->
              line(script, program, condition, "-f -a " + name, description(subcommand)));
    }
    for (OptionSpec option : command.options()) {
      if (!option.hidden() && !path.isEmpty()) {
        line(script, program, seen, names(option), firstLine(option.description()));
      }
    }
    command
        .subcommands()
        .forEach((name, subcommand) -> {
          List<String> inner = new ArrayList<>(path);
          inner.add(name);
          append(subcommand.getCommandSpec(), inner, script);
        });
  }

  private static String names(OptionSpec option) {
    StringBuilder names = new StringBuilder();
    for (String name : option.names()) {
      names.append(name.startsWith("--") ? " -l " + name.substring(2) : " -s " + name.substring(1));
    }
    return names.append(option.arity().max() > 0 ? " -r" : "").toString().strip();
  }

  private static String description(CommandLine command) {
    return firstLine(command.getCommandSpec().usageMessage().description());
  }

  private static String firstLine(String[] lines) {
    return lines.length == 0 ? "" : lines[0];
  }

  private static void line(
      StringBuilder script, String program, String condition, String what, String description) {
    script
        .append("complete -c ")
        .append(program)
        .append(" -n '")
        .append(condition)
        .append("' ")
        .append(what)
        .append(" -d '")
        .append(description.replace("\\", "\\\\").replace("'", "\\'"))
        .append("'\n");
  }
}
