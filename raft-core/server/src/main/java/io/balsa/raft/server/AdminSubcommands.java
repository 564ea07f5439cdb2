package io.balsa.raft.server;

import static picocli.CommandLine.ScopeType.INHERIT;

import io.balsa.raft.spi.Transport.Network;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options and commands of {@link AdminCommand}. Picocli sets the fields, and then calls the method of one command. */
@Command(
    name = "AdminCommand ENDPOINTS", // begins the usage line of each command
    customSynopsis = "AdminCommand [OPTIONS] ENDPOINTS COMMAND",
    description =
        "Administers a cluster of RaftServers. COMMAND --help shows the arguments of a command.",
    sortOptions = false,
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:done",
      "1:refused, or given up after the timeout; nothing was changed",
      "2:wrong usage",
      AdminSubcommands.NOT_READY + ":status found that the cluster isn't ready",
      AdminSubcommands.READY_WITH_PROBLEMS
          + ":status found the cluster ready, but a group has failed, or the move of a replica was reverted",
      AdminSubcommands.OUTCOME_UNKNOWN
          + ":not finished, and may have taken effect; repeat the command"
    })
final class AdminSubcommands {
  static final int NOT_READY = 3;
  static final int READY_WITH_PROBLEMS = 4;
  static final int OUTCOME_UNKNOWN = 5;
  private static final String TIME_FORMAT = "For example, 2030-01-31T12:00:00Z.";

  private static final String JOB_GROUP =
      "The group of the job leases (default: ${DEFAULT-VALUE}).";

  private final PrintStream out;
  private final Runnable disableLogging;

  // The endpoints are optional for the parser, so that COMMAND --help works without them.
  @Parameters(
      paramLabel = "ENDPOINTS",
      arity = "0..1",
      hideParamSyntax = true,
      description = "Some of the hosts, as HOST:PORT[,HOST:PORT...].")
  String endpoints = "";

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      scope = INHERIT,
      description = "Gives up after this time (default: ${DEFAULT-VALUE}).")
  int timeoutSeconds = 30;

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      scope = INHERIT,
      description = "Connects with TLS, and presents this certificate (PEM).")
  @Nullable Path certificate;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      scope = INHERIT,
      description = "The certificate's private key (PEM).")
  @Nullable Path key;

  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      scope = INHERIT,
      description = "The authority that has signed the hosts' certificates (PEM).")
  @Nullable Path authority;

  @Option(
      names = "--plaintext",
      scope = INHERIT,
      description = "Connects without TLS, also to hosts outside loopback.")
  boolean isPlaintext;

  @Option(names = "--verbose", scope = INHERIT, description = "Logs to standard error.")
  boolean isVerbose;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = INHERIT,
      description = "Shows this help.")
  boolean wantsHelp;

  AdminSubcommands(PrintStream out, Runnable disableLogging) {
    this.out = out;
    this.disableLogging = disableLogging;
  }

  @Command(name = "status", description = "Shows the hosts, the groups, and what is pending.")
  int status(@Option(names = "--json", description = "Prints one line of JSON.") boolean isJson) {
    try (RaftClient client = connect()) {
      ClusterStatus status = client.admin().status();
      out.println(isJson ? StatusJson.of(status) : status.toString());
      if (!status.isReady()) {
        return NOT_READY;
      }
      return status.problems().isEmpty() ? ExitCode.OK : READY_WITH_PROBLEMS;
    }
  }

  @Command(name = "await-ready", description = "Waits until nothing is pending.")
  void awaitReady() {
    call(admin -> admin.awaitReady(Duration.ofSeconds(timeoutSeconds)), "ready");
  }

  @Command(
      name = "bootstrap",
      description = "Makes a cluster of new hosts. Use it only at the installation.")
  void bootstrap() {
    change(RaftAdmin::bootstrap);
  }

  @Command(name = "add-host", description = "Adds a host, or changes its endpoint.")
  void addHost(
      @Parameters(paramLabel = "NAME") String host,
      @Parameters(paramLabel = "HOST:PORT") String endpoint) {
    change(admin -> admin.addHost(host, endpoint));
  }

  @Command(
      name = "remove-host",
      description = "Moves a host's replicas to other hosts, and removes it.")
  void removeHost(@Parameters(paramLabel = "NAME") String host) {
    change(admin -> admin.removeHost(host));
  }

  @Command(
      name = "replace-host",
      description = "Removes a host and adds another, which may have the same endpoint.")
  void replaceHost(
      @Parameters(paramLabel = "OLD") String former,
      @Parameters(paramLabel = "NEW") String host,
      @Parameters(paramLabel = "HOST:PORT") String endpoint) {
    change(admin -> admin.replaceHost(former, host, endpoint));
  }

  @Command(name = "drain", description = "Moves all leaderships away from a host.")
  void drain(@Parameters(paramLabel = "NAME") String host) {
    change(admin -> admin.drain(host));
  }

  @Command(name = "undrain", description = "Lets a drained host lead again.")
  void undrain(@Parameters(paramLabel = "NAME") String host) {
    change(admin -> admin.undrain(host));
  }

  @Command(
      name = "transfer-leadership",
      description = "Lets the named host lead a group, until unpin-leader.")
  void transferLeadership(
      @Parameters(paramLabel = "GROUP") String group,
      @Parameters(paramLabel = "NAME") String host) {
    change(admin -> admin.transferLeadership(group, host));
  }

  @Command(name = "unpin-leader", description = "Lets the cluster choose a group's leader again.")
  void unpinLeader(@Parameters(paramLabel = "GROUP") String group) {
    change(admin -> admin.unpinLeader(group));
  }

  @Command(
      name = "snapshot",
      description = "Waits until each replica of a group has taken a snapshot.")
  void snapshot(@Parameters(paramLabel = "GROUP") String group) {
    call(admin -> admin.snapshot(group), "done");
  }

  @Command(
      name = "set-replicas",
      description = "Sets the number of voters in each group, or in one.")
  void setReplicas(
      @Option(
              names = "--group",
              paramLabel = "GROUP",
              description = "Changes only this group. With COUNT 0, it follows the cluster again.")
          Optional<String> group,
      @Parameters(paramLabel = "COUNT") int count) {
    change(admin ->
        group.ifPresentOrElse(
            name -> admin.setReplicas(name, count), () -> admin.setReplicas(count)));
  }

  @Command(name = "create-group", description = "Creates an empty group.")
  void createGroup(@Parameters(paramLabel = "GROUP") String group) {
    change(admin -> admin.createGroup(group));
  }

  @Command(
      name = "delete-group",
      description = "Stops a group. Its data is kept for a day by default.")
  void deleteGroup(@Parameters(paramLabel = "GROUP") String group) {
    change(admin -> admin.deleteGroup(group));
  }

  @Command(
      name = "undelete-group",
      description = "Brings back the last deleted group, or the one that existed at a time.")
  void undeleteGroup(
      @Parameters(paramLabel = "GROUP") String group,
      @Parameters(paramLabel = "TIME", arity = "0..1", description = TIME_FORMAT)
          Optional<Instant> time) {
    change(admin ->
        time.ifPresentOrElse(
            moment -> admin.undeleteGroup(group, moment), () -> admin.undeleteGroup(group)));
  }

  @Command(
      name = "restore-group",
      description =
          "Brings a group back from its archive, up to a time. If the group exists, only checks the archive, unless --replace is given.")
  void restoreGroup(
      @Parameters(paramLabel = "GROUP") String group,
      @Parameters(paramLabel = "TIME", arity = "0..1", description = TIME_FORMAT)
          Optional<Instant> time,
      @Parameters(
              paramLabel = "TIMELINE",
              arity = "0..1",
              description = "Needed only if an error has named several timelines.")
          Optional<String> timeline,
      @Option(
              names = "--replace",
              description = "Replaces the group, and UNDOES its commands after the time.")
          boolean replaces,
      @Option(
              names = "--accept-loss",
              description = "Goes on although the archive LACKS COMMANDS before the time.")
          boolean acceptsLoss) {
    Restore chosen = Restore.to(time.orElse(Instant.MAX)).fromTimeline(timeline.orElse(""));
    Restore replacing = replaces ? chosen.replacing() : chosen;
    Restore restore = acceptsLoss ? replacing.acceptingLoss() : replacing;
    call(
        admin -> out.println(admin.restoreGroup(group, restore).describe(group)),
        "run await-ready before you stop a host");
  }

  @Command(
      name = "release-name",
      description =
          "Frees the name of a deleted group that removed or emptied hosts never stopped. Their former directories MUST NEVER RUN AGAIN.")
  void releaseName(@Parameters(paramLabel = "GROUP") String group) {
    change(admin -> admin.releaseName(group));
  }

  @Command(
      name = "delete-former-data",
      description = "Deletes a copy that status lists. It MAY BE THE ONLY COPY of some commands.")
  void deleteFormerData(
      @Parameters(paramLabel = "HOST") String host, @Parameters(paramLabel = "NAME") String name) {
    call(admin -> admin.deleteFormerData(host, name), "deleted");
  }

  @Command(name = "repair-group", description = "Replaces a group's diverged replicas.")
  void repairGroup(
      @Parameters(paramLabel = "GROUP") String group,
      @Parameters(
              paramLabel = "NAME",
              arity = "0..1",
              description = "The group first ADOPTS THE STATE of this host.")
          Optional<String> keptHost) {
    change(admin -> admin.repairGroup(group, keptHost.orElse("")));
  }

  @Command(
      name = "finalize-upgrade",
      description = "Enables the new commands. Afterwards, no host can return to older code.")
  void finalizeUpgrade() {
    change(RaftAdmin::finalizeUpgrade);
  }

  @Command(
      name = "recover",
      description =
          "Recovers groups without a majority, and CAN LOSE COMMANDS. Recovered locks grant nothing for a minute.")
  void recover(@Parameters(paramLabel = "LOST_HOST", split = ",") @Nullable List<String> lost) {
    change(admin -> out.println("recovered: " + admin.recover(lost == null ? List.of() : lost)));
  }

  @Command(name = "locks", description = "Lists the holders of locks, permits and leaderships.")
  void locks(
      @Option(names = "--json", description = "Prints one line of JSON.") boolean isJson,
      @Parameters(paramLabel = "PREFIX", arity = "0..1", description = "Selects names.")
          Optional<String> prefix) {
    try (RaftClient client = connect()) {
      List<LockHolder> holders = client.admin().locks(prefix.orElse(""));
      out.println(isJson ? HolderListing.locksJson(holders) : HolderListing.locksTable(holders));
    }
  }

  @Command(
      name = "revoke-lock",
      description = "Takes a lock, permit or leadership from the holder of a fencing token.")
  void revokeLock(
      @Parameters(paramLabel = "NAME") String name, @Parameters(paramLabel = "TOKEN") long token) {
    call(
        admin -> admin.revokeLock(name, token),
        "revoked; the hold ends when its holder learns this, or after a minute at the latest");
  }

  @Command(name = "job-leases", description = "Lists the leases of scheduled jobs.")
  void jobLeases(
      @Option(names = "--json", description = "Prints one line of JSON.") boolean isJson,
      @Option(
              names = "--group",
              paramLabel = "GROUP",
              defaultValue = "job-leases",
              description = JOB_GROUP)
          String group) {
    try (RaftClient client = connect()) {
      List<JobLeaseHolder> holders = client.admin().jobLeases(group);
      out.println(isJson ? HolderListing.jobsJson(holders) : HolderListing.jobsTable(holders));
    }
  }

  @Command(
      name = "revoke-job-lease",
      description = "Ends the lease of a scheduled job. The job MUST NO LONGER RUN.")
  void revokeJobLease(
      @Option(
              names = "--group",
              paramLabel = "GROUP",
              defaultValue = "job-leases",
              description = JOB_GROUP)
          String group,
      @Parameters(paramLabel = "JOB") String job,
      @Parameters(paramLabel = "ID") long id) {
    call(admin -> admin.revokeJobLease(group, job, id), "revoked");
  }

  /** Requests a change that the cluster carries out in the background. */
  private void change(Consumer<RaftAdmin> request) {
    call(request, "accepted; run await-ready to see it finish, and before you stop a host");
  }

  private void call(Consumer<RaftAdmin> request, String confirmation) {
    try (RaftClient client = connect()) {
      request.accept(client.admin());
      out.println(confirmation);
    }
  }

  private RaftClient connect() {
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("name the ENDPOINTS of some hosts before the command");
    } else if (timeoutSeconds < 0) {
      throw new IllegalArgumentException("--timeout can't be negative");
    }
    if (!isVerbose) {
      disableLogging.run();
    }
    return RaftClient.builder(endpoints)
        .network(network())
        .timeout(Duration.ofSeconds(timeoutSeconds))
        .connect();
  }

  private Network network() {
    if (certificate == null && key == null && authority == null) {
      return isPlaintext ? Network.byDefault().forPlaintextClient() : Network.byDefault();
    } else if (isPlaintext) {
      throw new IllegalArgumentException("choose either --plaintext or TLS");
    } else if (certificate == null || key == null || authority == null) {
      throw new IllegalArgumentException("TLS needs --cert, --key and --cacert");
    }
    return Network.byDefault().forClient(certificate, key, authority);
  }
}
