package io.balsa.kv.ctl.help;

import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl completion} prints a script that completes commands and options in a shell. */
@Command(
    name = "completion",
    description = "Prints a script that completes commands and options in a shell.",
    footer = {
      "",
      "  bash:  source <(balsactl completion bash)",
      "  zsh:   source <(balsactl completion zsh)",
      "  fish:  balsactl completion fish | source"
    })
public final class CompletionCommand implements Callable<Integer> {
  private enum Shell {
    bash,
    zsh,
    fish
  }

  @Parameters(paramLabel = "SHELL", description = "${COMPLETION-CANDIDATES}")
  private Shell shell = Shell.bash;

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() {
    CommandSpec root = command.root();
    command
        .commandLine()
        .getOut()
        .print(
            shell == Shell.fish
                ? FishCompletion.of(root)
                : AutoComplete.bash(root.name(), root.commandLine())); // also enables itself in zsh
    return 0;
  }
}
