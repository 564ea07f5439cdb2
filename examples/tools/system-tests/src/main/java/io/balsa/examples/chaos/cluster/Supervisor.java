package io.balsa.examples.chaos.cluster;

import io.balsa.examples.chaos.cluster.ExitChecker.Cause;
import io.balsa.kv.simulator.upgrade.NextBuild;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.MutualTls;
import io.balsa.kv.testkit.cluster.Routing;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Repeater;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts and stops the members of a chaos run, and renews their certificates. Thread-safe. */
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

  private static final Map<String, String> SMALL_HEAP = Map.of("BALSA_HEAP", "32m");

  private final Cluster cluster;
  private final ExitChecker exits;
  private final Repeater renewals;
  private final ServerProgram server;

  /** The flag {@code --initial-cluster} with which the initial members start, even after the membership has changed. */
  private final String initialCluster;

  // The following fields are guarded by the monitor of this object.
  private final Set<ClusterMember> joined = new HashSet<>();
  private final Set<ClusterMember> modified = new HashSet<>();
  private int upgrades;
  private @Nullable ServerProgram nextBuild;
  private Supplier<Start> startOptions = () -> Start.PLAIN;

  /**
   * Additional JVM options (such as failpoints) and environment variables (such as a clock offset) for one start.
   *
   * @param mayFail whether they include a failpoint that makes the member exit with an error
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
    exits = new ExitChecker(cluster.allMembers());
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

  public ExitChecker exits() {
    return exits;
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
    exits.endAll(member);
    launch(member, Start.PLAIN);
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
    String flag = joined.contains(member) ? ClusterMember.JOIN : initialCluster;
    exits.launch(
        member,
        start.mayFail(),
        () -> member.launch(start.jvmOptions(), start.environment(), flag));
    if (start.equals(Start.PLAIN)) {
      modified.remove(member);
    } else {
      modified.add(member);
    }
  }

  /** Kills the member (SIGKILL), and waits until it has exited. */
  public void kill(ClusterMember member) {
    kill(List.of(member));
  }

  /** Kills the members at the same time, and waits until they have exited. */
  public void kill(List<ClusterMember> members) {
    members.forEach(member -> exits.affect(member, Cause.SIGKILL));
    cluster.kill(members);
  }

  /** Stops the member gracefully (SIGTERM), and waits until it has exited. */
  public void stop(ClusterMember member) {
    exits.affect(member, Cause.SIGTERM);
    member.stop();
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
