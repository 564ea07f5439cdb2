package io.balsa.examples.chaos.cluster;

import io.balsa.kv.simulator.upgrade.NextBuild;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.MutualTls;
import io.balsa.kv.testkit.cluster.Routing;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.LogTail;
import io.balsa.kv.testkit.process.Repeater;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts the members of a chaos run, renews their certificates, and records exits that no fault explains. Thread-safe. */
public final class Supervisor implements AutoCloseable {
  /** Flags that make rare events frequent: snapshots every few seconds, small batches, watch progress notifications. */
  public static final List<String> EAGER_FLAGS =
      List.of(
          "--snapshot-count=600",
          "--snapshot-catchup-entries=150",
          "--compaction-batch-limit=20",
          "--watch-progress-notify-interval=500ms");

  /** The number of members that faults may add at run time. */
  private static final int SPARE_MEMBERS = 2;

  private static final Duration RENEWAL_PERIOD = Duration.ofSeconds(4);

  /** The exit codes after an orderly stop, SIGKILL (or a failpoint that crashes) and SIGTERM. */
  private static final Set<Integer> STOPPED = Set.of(0, 137, 143);

  private static final Map<String, String> SMALL_HEAP = Map.of("BALSA_HEAP", "32m");

  private final Cluster cluster;
  private final Repeater renewals;
  private final ServerProgram server;

  /** The flag {@code --initial-cluster} with which the initial members start, even after the membership has changed. */
  private final String initialCluster;

  // The following fields are guarded by the monitor of this object.
  private final Set<ClusterMember> joined = new HashSet<>();
  private final Set<ClusterMember> modified = new HashSet<>();

  /** The members that may exit at any time until they are replaced. */
  private final Set<ClusterMember> mayExit = new HashSet<>();

  /** The members whose latest process may exit, because a fault has affected it. */
  private final Set<ClusterMember> mayFail = new HashSet<>();

  /** The members with a fault that lasts across restarts, and hasn't ended yet. */
  private final Set<ClusterMember> faulty = new HashSet<>();

  private final List<String> unexpectedExits = new ArrayList<>();
  private int upgrades;
  private @Nullable ServerProgram nextBuild;
  private Supplier<Start> startOptions = () -> Start.PLAIN;

  /**
   * Additional JVM options (such as failpoints) and environment variables (such as a clock offset) for one start.
   *
   * @param mayFail whether they are a reason to exit with an error
   */
  public record Start(List<String> jvmOptions, Map<String, String> environment, boolean mayFail) {
    public static final Start PLAIN = new Start(List.of(), Map.of(), false);
  }

  /** Creates a cluster whose members aren't running yet. */
  public Supervisor(ServerProgram server, Path dir, int size, boolean tls) {
    // Use JWTs. Unlike a simple token, a JWT stays valid across restarts, so access depends only on
    // changes of the users.
    Path key =
        Trees.replace(dir.resolve("token.key"), "the key that signs the tokens of all members");
    String tokens = "--auth-token=jwt,sign-method=HS256,ttl=1000h,priv-key=" + key;
    Cluster.Builder builder =
        Cluster.of(server.withEnvironment(SMALL_HEAP))
            .dir(dir)
            .size(size + SPARE_MEMBERS)
            .routing(Routing.BY_HOST_NAME)
            .patience(Duration.ofMinutes(1))
            .flags(EAGER_FLAGS)
            .flags(List.of(tokens, "--bcrypt-cost=4"));
    if (tls) {
      CertificateAuthority authority = new CertificateAuthority(dir, "chaos CA");
      builder.tls(new MutualTls(authority, authority.issue("client")));
    }
    this.server = server;
    cluster = builder.build();
    cluster.members().stream().skip(size).forEach(cluster::exclude);
    initialCluster = "--initial-cluster=" + cluster.initialCluster();
    renewals = new Repeater("certificates", () -> RENEWAL_PERIOD, this::renewCertificates);
  }

  private void renewCertificates() {
    cluster.tls().ifPresent(tls -> cluster.allMembers().forEach(tls::renew));
  }

  public Cluster cluster() {
    return cluster;
  }

  public int initialSize() {
    return cluster.allMembers().size() - SPARE_MEMBERS;
  }

  /** Returns the members that aren't part of the cluster and may be added. */
  public List<ClusterMember> spares() {
    return cluster.allMembers().stream().filter(each -> !cluster.members().contains(each)).toList();
  }

  /**
   * Returns whether an upgrade can be tested. The members must run the unmodified store, because the simulated next release is
   * built from its sources.
   */
  public boolean canUpgrade() {
    return server.equals(ServerProgram.balsa());
  }

  /** Chooses whether members start with a simulated next release from now on, or with the current one. */
  public synchronized void useNextBuild(boolean isNext) {
    if (nextBuild == null) {
      nextBuild = PatchedServer.build(NextBuild.REAL.edits(), cluster.dir().resolve("next-build"));
    }
    upgrades++;
    cluster.replaceProgram((isNext ? nextBuild : server).withEnvironment(SMALL_HEAP));
  }

  /** Returns the number of calls of {@link #useNextBuild}. */
  public synchronized int upgrades() {
    return upgrades;
  }

  /** Sets the additional options for all later starts of members. */
  public synchronized void setStartOptions(Supplier<Start> options) {
    startOptions = options;
  }

  /** Starts a member that has just been added to the cluster, without additional options. */
  public synchronized void join(ClusterMember member) {
    cluster.include(member);
    joined.add(member);
    launch(member, Start.PLAIN);
    mayExit.remove(member);
  }

  /** Starts the member unless it is running. Returns before it is ready. */
  public synchronized void launch(ClusterMember member) {
    launch(member, startOptions.get());
  }

  /** Like {@link #launch(ClusterMember)}, with additional options for this start only. */
  public synchronized void launch(ClusterMember member, Start start) {
    if (member.isRunning()) {
      return;
    }
    member
        .exitCode()
        .filter(code -> !STOPPED.contains(code))
        .ifPresent(code -> checkExit(member, code));
    String flag = joined.contains(member) ? ClusterMember.JOIN : initialCluster;
    member.launch(start.jvmOptions(), start.environment(), flag);
    if (start.equals(Start.PLAIN)) {
      modified.remove(member);
    } else {
      modified.add(member);
    }
    if (start.mayFail() || faulty.contains(member)) {
      mayFail.add(member);
    } else {
      mayFail.remove(member);
    }
  }

  /**
   * Records that a fault may make the member's current process exit, and each process that starts before the fault ends.
   * Returns the action that records the end.
   */
  public synchronized Runnable permitExitDuringFault(ClusterMember member) {
    faulty.add(member);
    mayFail.add(member);
    return () -> endFault(member);
  }

  private synchronized void endFault(ClusterMember member) {
    faulty.remove(member);
  }

  /** Returns whether a fault has affected the member's latest process, so that it may exit with an error. */
  public synchronized boolean mayFail(ClusterMember member) {
    return mayFail.contains(member);
  }

  /** Records that damaged files or a removal may make the member exit by itself, at any time until it is replaced. */
  public synchronized void permitExit(ClusterMember member) {
    mayExit.add(member);
  }

  /** Returns a message for each restart of a member that had exited without a reason. */
  public synchronized List<String> unexpectedExits() {
    return List.copyOf(unexpectedExits);
  }

  private void checkExit(ClusterMember member, int code) {
    boolean hasReason = mayFail(member) || mayExit.contains(member);
    Optional<String> outOfMemory =
        LogTail.of(member.logFile()).stream()
            .filter(line -> line.contains("OutOfMemoryError"))
            .findFirst();
    if (!hasReason || outOfMemory.isPresent()) {
      String reason = outOfMemory.orElse(LogTail.latestMessage(member.logFile()));
      unexpectedExits.add(member.name() + " exited with code " + code + ": " + reason);
    }
  }

  /** Returns whether the member was last started with additional options. */
  public synchronized boolean isModified(ClusterMember member) {
    return modified.contains(member);
  }

  /** Kills the members, and waits until no more files are written. */
  @Override
  public void close() {
    cluster.close();
    renewals.stop(Startup.PATIENCE);
  }
}
