package io.balsa.kv.ctl;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Lists the options of a command before those that all commands for a running cluster have. Stateless. */
final class OptionSections implements IHelpSectionRenderer {
  @Override
  public String render(Help help) {
    CommandSpec command = help.commandSpec();
    command.mixins().values().stream()
        .filter(mixin -> mixin.userObject() instanceof Client)
        .forEach(mixin -> limitFormats(command, (Client) mixin.userObject()));
    Set<String> shared =
        command.mixins().values().stream()
            .filter(OptionSections::isShared)
            .flatMap(mixin -> mixin.options().stream())
            .map(OptionSpec::longestName)
            .collect(Collectors.toSet());
    Map<Boolean, List<OptionSpec>> options =
        command.options().stream()
            .filter(option -> !option.hidden())
            .collect(Collectors.partitioningBy(option -> shared.contains(option.longestName())));
    String own = help.optionListExcludingGroups(options.get(false));
    return shared.isEmpty()
        ? own
        : own
            + "%nConnection and output:%n".formatted()
            + help.optionListExcludingGroups(options.get(true));
  }

  /**
   * Shows only the output formats that the command supports. This changes the order of the options, which picocli needs to run
   * the command, but a run that prints the help does nothing else.
   */
  private static void limitFormats(CommandSpec command, Client client) {
    OptionSpec option = command.findOption("--write-out");
    List<String> formats = client.formats().stream().map(Enum::name).toList();
    var _ =
        command
            .remove(option)
            .addOption(OptionSpec.builder(option).completionCandidates(formats).build());
  }

  private static boolean isShared(CommandSpec mixin) {
    return mixin.userObject() instanceof Client || mixin.userObject() instanceof Endpoint;
  }
}
