package io.balsa.kv.ctl.help;

import io.balsa.kv.ctl.client.Client;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Spec;

/** {@code balsactl options} lists the options that all commands for a running cluster have. */
@Command(
    name = "options",
    description = "Lists the options that all commands for a running cluster have.")
public final class OptionsCommand implements Callable<Integer> {
  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() {
    CommandSpec visible = CommandSpec.create();
    for (OptionSpec option : CommandSpec.forAnnotatedObject(new Client()).options()) {
      visible.addOption(OptionSpec.builder(option).hidden(false).build());
    }
    command
        .commandLine()
        .getOut()
        .print(
            new CommandLine(visible)
                .setColorScheme(command.commandLine().getColorScheme())
                .getHelp()
                .optionList());
    command
        .commandLine()
        .getOut()
        .println(
            "\nEach option can also be set by a variable: for example, --endpoints by ETCDCTL_ENDPOINTS.");
    return 0;
  }
}
