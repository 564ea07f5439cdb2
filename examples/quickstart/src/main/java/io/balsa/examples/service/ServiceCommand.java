package io.balsa.examples.service;

import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** The command line of an example application. It can run a host, and subclasses add the commands of the clients. */
@Command(
    synopsisSubcommandLabel = "COMMAND",
    footer =
        "COMMAND --help shows the arguments of a command. New hosts wait for: raft-admin SEEDS bootstrap")
public abstract class ServiceCommand {
  private final Consumer<RaftServer.Builder> declareGroups;

  // The seeds are declared as optional, so that COMMAND --help works without them.
  @Parameters(
      paramLabel = "SEEDS",
      arity = "0..1",
      hideParamSyntax = true,
      description = "The hosts, as in n1=a:7000,n2=b:7000,n3=c:7000.")
  String seeds = "";

  @Option(
      names = "--help",
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Shows this help.")
  boolean wantsHelp;

  protected ServiceCommand(Consumer<RaftServer.Builder> declareGroups) {
    this.declareGroups = declareGroups;
  }

  @Command(name = "serve", description = "Runs a host.")
  void serve(
      @Parameters(paramLabel = "NAME") String name,
      @Parameters(paramLabel = "DIRECTORY") Path directory) {
    RaftServer.Builder builder =
        RaftServer.builder(name, directory, seeds).allowLocalAdministration();
    declareGroups.accept(builder);
    RaftServer server = builder.start();
    Runtime.getRuntime().addShutdownHook(new Thread(server::close));
    System.out.println(name + " is running");
    server.stopped().join();
  }

  /** Returns a new client, which is closed when the process exits. */
  protected final RaftClient connect() {
    RaftClient client = RaftClient.connect(seeds);
    Runtime.getRuntime().addShutdownHook(new Thread(client::close));
    return client;
  }

  /** Starts background work with a new client, and blocks until the process is stopped. */
  protected final void runUntilStopped(Consumer<RaftClient> start) {
    RaftClient client = connect();
    start.accept(client);
    client.closing().join();
  }

  protected final void executeAndExit(String[] args) {
    CommandLine parser = new CommandLine(this).setExpandAtFiles(false);
    parser.setExecutionExceptionHandler((e, command, parsed) -> {
      System.err.println(e.getMessage());
      return ExitCode.SOFTWARE;
    });
    System.exit(parser.execute(args));
  }
}
