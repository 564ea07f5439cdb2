package io.balsa.kv.ctl.output;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The output format of a command that works on a snapshot. */
public final class FormatOption {
  @Option(
      names = {"-w", "--write-out"},
      paramLabel = "FORMAT",
      description = "Output format, such as json (${DEFAULT-VALUE}).")
  private Printer.Format format = Printer.Format.simple;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  public boolean isJson() {
    return format == Printer.Format.json;
  }

  public Printer printer() {
    return new Printer(command.commandLine().getOut(), format, false);
  }
}
