package io.balsa.raft.server;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.spi.Transport.Network;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The command line of {@link RaftAdmin}: {@code java -cp 'lib/*' io.balsa.raft.server.AdminCommand --help}. */
public final class AdminCommand {
  private static final String USAGE =
      """
      Usage: AdminCommand [OPTION...] HOST:PORT[,HOST:PORT...] COMMAND

        status                      shows the hosts, the groups, and what is pending
        await-ready                 waits until nothing is pending
        bootstrap                   makes a cluster of new hosts; only at the installation
        add-host NAME HOST:PORT     adds a host, or changes its endpoint
        remove-host NAME            moves its replicas to other hosts, and removes it
        replace-host OLD NEW HOST:PORT
                                    removes a host and adds another, which may have its endpoint
        drain NAME                  moves all leaderships away from a host; also: undrain
        transfer-leadership GROUP NAME
                                    lets this host lead the group, until unpin-leader GROUP
        snapshot GROUP              waits until each replica has taken a snapshot
        set-replicas [GROUP] COUNT  sets the number of voters in each group, or in one (0: as in the others)
        create-group NAME           also: delete-group
        undelete-group NAME [TIME]  brings back the last deleted group, or the one that existed at this time
        restore-group NAME [TIME [TIMELINE]]
                                    creates it from the archive, up to a time like 2030-01-31T12:00:00Z
        release-name NAME           frees the name of a deleted group that removed or emptied hosts never stopped.
                                    Their former directories MUST NEVER RUN AGAIN
        repair-group NAME [HOST]    replaces its diverged replicas. With a host, the group first ADOPTS THAT STATE
        finalize-upgrade            enables the new commands; afterwards, no host can return to older code
        recover [LOST_HOST,...]     recovers groups without a majority; CAN LOSE COMMANDS.
                                    Recovered locks grant nothing for a minute

        --json                      prints the status as JSON
        --timeout=SECONDS           gives up after this time (default: 30)
        --cert=FILE --key=FILE --cacert=FILE   connects with TLS; PEM files
        --verbose                   logs to standard error

      Exit code: 0 done, 1 refused or not finished, 2 wrong usage, 3 the status isn't ready,
      4 it is ready, but a group has failed.
      """;

  private AdminCommand() {}

  public static void main(String[] args) {
    PrintStream out = System.out;
    System.setOut(System.err); // The application's logger may write to standard output.
    if (!List.of(args).contains("--verbose")) {
      System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
      System.setProperty("slf4j.internal.verbosity", "WARN");
    }
    System.exit(run(List.of(args), out, System.err));
  }

  /** Executes a command line, and returns its exit code. Blocks. */
  public static int run(List<String> args, PrintStream out, PrintStream err) {
    Map<String, String> options = new TreeMap<>();
    List<String> words = new ArrayList<>();
    try {
      for (String arg : args) {
        if (arg.matches("-h|--(help|json|verbose|(timeout|cert|key|cacert)=.+)")) {
          options.put(arg.replaceFirst("=.*", ""), arg.substring(arg.indexOf('=') + 1));
        } else {
          require(!arg.startsWith("--"), "unknown option " + arg);
          words.add(arg);
        }
      }
      if (options.containsKey("--help") || options.containsKey("-h")) {
        out.print(USAGE);
        return 0;
      }
      require(words.size() >= 2, "name the endpoints of some hosts, and a command");
      Duration timeout =
          Duration.ofSeconds(Integer.parseUnsignedInt(options.getOrDefault("--timeout", "30")));
      try (RaftClient client =
          RaftClient.builder(words.get(0)).network(network(options)).timeout(timeout).connect()) {
        return execute(
            client,
            words.get(1),
            words.subList(2, words.size()),
            options.containsKey("--json"),
            out);
      }
    } catch (IllegalArgumentException | InvalidConfigException | DateTimeException e) {
      err.println(e.getMessage() + "; see --help");
      return 2;
    } catch (IllegalStateException e) {
      err.println(e.getMessage());
      return 1;
    }
  }

  private static Network network(Map<String, String> options) {
    List<Path> files =
        Stream.of("--cert", "--key", "--cacert")
            .filter(options::containsKey)
            .map(options::get)
            .map(Path::of)
            .toList();
    require(files.isEmpty() || files.size() == 3, "TLS needs --cert, --key and --cacert");
    return files.isEmpty()
        ? Network.byDefault()
        : Network.byDefault().forClient(files.get(0), files.get(1), files.get(2));
  }

  private static int execute(
      RaftClient client, String command, List<String> args, boolean isJson, PrintStream out) {
    require(!isJson || command.equals("status"), "only status has --json");
    RaftAdmin admin = client.admin();
    switch (command + "/" + args.size()) {
      case "status/0" -> {
        ClusterStatus status = admin.status();
        out.println(isJson ? status.toJson() : status.toString());
        if (!status.isReady()) {
          return 3;
        }
        return status.problems().isEmpty() ? 0 : 4;
      }
      case "await-ready/0" -> admin.awaitReady(client.timeout());
      case "bootstrap/0" -> admin.bootstrap();
      case "add-host/2" -> admin.addHost(args.get(0), args.get(1));
      case "remove-host/1" -> admin.removeHost(args.get(0));
      case "set-replicas/1" -> admin.setReplicas(Integer.parseInt(args.get(0)));
      case "set-replicas/2" -> admin.setReplicas(args.get(0), Integer.parseInt(args.get(1)));
      case "replace-host/3" -> admin.replaceHost(args.get(0), args.get(1), args.get(2));
      case "drain/1" -> admin.drain(args.get(0));
      case "undrain/1" -> admin.undrain(args.get(0));
      case "transfer-leadership/2" -> admin.transferLeadership(args.get(0), args.get(1));
      case "unpin-leader/1" -> admin.unpinLeader(args.get(0));
      case "snapshot/1" -> admin.snapshot(args.get(0));
      case "create-group/1" -> admin.createGroup(args.get(0));
      case "delete-group/1" -> admin.deleteGroup(args.get(0));
      case "undelete-group/1" -> admin.undeleteGroup(args.get(0));
      case "undelete-group/2" -> admin.undeleteGroup(args.get(0), Instant.parse(args.get(1)));
      case "restore-group/1" -> admin.restoreGroup(args.get(0), Instant.MAX);
      case "restore-group/2" -> admin.restoreGroup(args.get(0), Instant.parse(args.get(1)));
      case "restore-group/3" ->
          admin.restoreGroup(args.get(0), Instant.parse(args.get(1)), args.get(2));
      case "repair-group/1" -> admin.repairGroup(args.get(0));
      case "repair-group/2" -> admin.repairGroup(args.get(0), args.get(1));
      case "release-name/1" -> admin.releaseName(args.get(0));
      case "finalize-upgrade/0" -> admin.finalizeUpgrade();
      case "recover/0", "recover/1" ->
          out.println(
              "recovered: "
                  + admin.recover(
                      args.stream().flatMap(lost -> Stream.of(lost.split(","))).toList()));
      default ->
          throw new IllegalArgumentException(
              "there is no command " + command + " with " + args.size() + " arguments");
    }
    out.println(
        switch (command) {
          case "await-ready" -> "ready";
          case "snapshot" -> "done";
          default -> "accepted; run await-ready to see it finish, and before you stop a host";
        });
    return 0;
  }

  private static void require(boolean condition, String advice) {
    if (!condition) {
      throw new IllegalArgumentException(advice);
    }
  }
}
