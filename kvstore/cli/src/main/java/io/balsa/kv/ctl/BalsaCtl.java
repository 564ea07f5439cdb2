package io.balsa.kv.ctl;

import com.google.common.collect.Sets;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.EnvironmentDefaults;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.doctor.DoctorCommand;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.TextWriter;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UnknownCommandException;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.server.RestoreException;
import io.balsa.kv.server.config.GoDuration;
import io.balsa.raft.model.StorageException;
import io.grpc.StatusRuntimeException;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The program {@code balsactl}, which also serves as {@code etcdctl} and {@code etcdutl}. */
@Command(
    name = "balsactl",
    description =
        "Reads and changes a cluster of Balsa or etcd. The commands, options and variables of etcdctl"
            + " work unchanged.",
    mixinStandardHelpOptions = true,
    version = {"Balsa " + ServerVersion.BALSA, "Git SHA: ${sys:balsa.commit:-unknown}"},
    synopsisSubcommandLabel = "COMMAND",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:success",
      "1:failure, damaged data, or an unknown command or option",
      "2:failed login, or failed request for a lease",
      "3:invalid input, such as a line of txn",
      "4:unsupported value of an option, such as an output format",
      "5:the member has canceled the watch",
      "128:missing or invalid arguments"
    })
public final class BalsaCtl implements Invocation.Source {
  static final int SUCCESS = 0;
  static final int FAILED = CtlException.FAILED;

  /** The system property with the log level. Logback's configuration reads it if a command loads logback. */
  private static final String LOG_LEVEL = "balsa.log.level";

  /** Strong references, because java.util.logging forgets the level of a logger that is garbage-collected. */
  private static final List<Logger> LOGS =
      List.of(Logger.getLogger("io.grpc"), Logger.getLogger("io.netty"));

  private final Invocation invocation;

  private BalsaCtl(Invocation invocation) {
    this.invocation = invocation;
  }

  public static void main(String[] args) throws IOException {
    if (System.getProperty(LOG_LEVEL) == null) {
      System.setProperty(LOG_LEVEL, "error");
    }
    // Let Netty use java.util.logging, because loading logback would take longer than some
    // requests.
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    // Otherwise, gRPC logs a stack trace for each host name that can't be resolved.
    LOGS.forEach(log -> log.setLevel(Level.SEVERE));
    System.exit(
        execute(
            System.in,
            System.getenv(),
            writer(FileDescriptor.out),
            writer(FileDescriptor.err),
            ProcessArguments.of(args)));
  }

  private static PrintWriter writer(FileDescriptor file) {
    return new PrintWriter(ByteText.writer(new FileOutputStream(file)), true);
  }

  public static int execute(PrintWriter out, PrintWriter err, String... args) {
    return execute(InputStream.nullInputStream(), Map.of(), out, err, List.of(args));
  }

  /** @param environment the variables that may contain defaults of options */
  public static int execute(
      InputStream in,
      Map<String, String> environment,
      PrintWriter out,
      PrintWriter err,
      List<String> args) {
    Invocation invocation = new Invocation(in, environment);
    int exitCode = FAILED;
    try (invocation) {
      exitCode =
          execute(invocation, new TextWriter(out), new TextWriter(err), ArgumentOrder.of(args));
    } finally {
      invocation.endWith(exitCode);
    }
    return exitCode;
  }

  private static int execute(
      Invocation invocation, PrintWriter out, PrintWriter err, ArgumentOrder order) {
    try {
      CommandLine program = commandLine(invocation, order.command()).setOut(out).setErr(err);
      List<String> arguments = CommandNames.complete(program, order.arguments());
      int exitCode = program.execute(arguments.toArray(String[]::new));
      out.flush();
      return exitCode;
    } catch (CtlException e) {
      err.println(Program.of(invocation.environment()).error(String.valueOf(e.getMessage())));
      return e.exitCode();
    }
  }

  private static CommandLine commandLine(Invocation invocation, String wanted) {
    Program program = Program.of(invocation.environment());
    CommandLine line = new CommandLine(new BalsaCtl(invocation)).setCommandName(program.toString());
    for (String name : CommandIndex.neededFor(program, wanted)) {
      line.addSubcommand(CommandIndex.type(name));
    }
    // Copy to a set, because the map contains a command with an alias twice.
    for (CommandLine command : Set.copyOf(line.getSubcommands().values())) {
      adaptHelp(command);
      if (program.isEtcdTool()) {
        acceptGlobalOptions(command, program);
      }
    }
    if (program == Program.ETCDUTL) {
      line.getCommandSpec().usageMessage().description("Works on snapshots of Balsa and etcd.");
    }
    return line.setExpandAtFiles(false)
        // The outputs would escape the sequences for colours.
        .setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF))
        .setOverwrittenOptionsAllowed(program.isEtcdTool())
        .setCaseInsensitiveEnumValuesAllowed(true)
        .registerConverter(Duration.class, BalsaCtl::duration)
        .setDefaultValueProvider(new EnvironmentDefaults(invocation.environment()))
        .setParameterExceptionHandler((exception, args) -> reject(exception))
        .setExecutionExceptionHandler((exception, command, parsed) -> {
          command.getErr().println(program.error(describe(exception)));
          return failureCode(
              command, exception instanceof CtlException failure ? failure.exitCode() : FAILED);
        });
  }

  /**
   * Adds the global options that a command lacks, hidden and without effect. etcd's tools accept them in every command, even
   * --endpoints in one that connects to no member.
   */
  private static void acceptGlobalOptions(CommandLine command, Program program) {
    CommandSpec spec = command.getCommandSpec();
    Set<String> names =
        program == Program.ETCDUTL
            ? Set.of("-w", "--write-out", "--timeout")
            : Sets.union(EnvironmentDefaults.WITH_VALUE, EnvironmentDefaults.SWITCHES);
    for (String name : names) {
      if (!spec.optionsMap().containsKey(name)) {
        Class<?> type = EnvironmentDefaults.SWITCHES.contains(name) ? boolean.class : String.class;
        spec.addOption(OptionSpec.builder(name).type(type).hidden(true).build());
      }
    }
    command.getSubcommands().values().forEach(next -> acceptGlobalOptions(next, program));
  }

  private static void adaptHelp(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    if (!spec.helpCommand()) {
      for (OptionSpec standard : spec.root().options()) { // --help and --version
        spec.addOption(OptionSpec.builder(standard).build());
      }
    }
    if (!spec.subcommands().isEmpty()) {
      spec.usageMessage().synopsisSubcommandLabel("COMMAND");
    }
    // Leave the options out of the synopsis. Most commands have too many to list them there as
    // well.
    spec.usageMessage().abbreviateSynopsis(true);
    command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, new OptionSections());
    command.getSubcommands().values().forEach(BalsaCtl::adaptHelp);
  }

  private static Duration duration(String text) {
    try {
      return GoDuration.parse(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }

  private static int reject(ParameterException exception) {
    CommandLine command = exception.getCommandLine();
    PrintWriter err = command.getErr();
    err.println(Program.of(command.getCommandSpec()).error(String.valueOf(exception.getMessage())));
    UnmatchedArgumentException.printSuggestions(exception, err);
    err.println("See '" + command.getCommandSpec().qualifiedName() + " --help'");
    return failureCode(command, exitCode(exception));
  }

  /**
   * Returns the exit code for a failed command. {@code doctor} has its own, because its codes 1 and 2 describe the cluster's
   * health.
   */
  private static int failureCode(CommandLine command, int usual) {
    return command.getCommand() instanceof DoctorCommand ? DoctorCommand.NO_REPORT : usual;
  }

  /** Returns the exit code that etcdctl uses for this kind of invalid command line. */
  private static int exitCode(ParameterException exception) {
    if (exception instanceof UnmatchedArgumentException unmatched && unmatched.isUnknownOption()) {
      return FAILED;
    }
    ArgSpec argument = exception.getArgSpec();
    if (argument == null || !argument.isOption()) {
      return CtlException.INVALID_ARGUMENTS;
    }
    return argument.type().isEnum() ? CtlException.UNSUPPORTED : FAILED;
  }

  /**
   * Describes an expected failure in one line. Rethrows an unexpected exception, so that its stack trace is printed.
   */
  private static String describe(Exception exception) throws Exception {
    if (exception instanceof CtlException
        || exception instanceof StartupException
        || exception instanceof UsageException
        || exception instanceof RestoreException
        || exception instanceof UnknownCommandException
        || exception instanceof StorageException) {
      return String.valueOf(exception.getMessage());
    }
    if (exception instanceof StatusRuntimeException rejected) {
      return CallFailure.describe(rejected.getStatus());
    }
    if (exception instanceof java.nio.file.FileSystemException file) {
      return file.getClass().getSimpleName() + ": " + file.getMessage();
    }
    if (exception instanceof IOException) {
      return String.valueOf(exception.getMessage());
    }
    throw exception;
  }

  @Override
  public Invocation invocation() {
    return invocation;
  }
}
