package io.balsa.kv.simulator.run;

import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Takes a cluster and its workloads through the {@linkplain Phase phases}. All times are virtual nanoseconds. */
public final class StoreRun {
  /** How long a run waits for the cluster to recover before it fails. It covers a self-repair that has to time out and start again. */
  private static final long RECOVERY_NANOS_MAX = 60 * SECOND;

  private static final int[] INITIAL_MEMBERS = {1, 1, 3, 3, 3, 3, 3, 5};

  private final World world;
  private final RunScope scope;
  private final SimMembers machines;
  private final SimCluster cluster;
  private final List<Workload> workloads = new ArrayList<>();
  private final Set<String> excluded = new HashSet<>();
  private Phase phase = Phase.FAULTS;
  private boolean hasRecovered;

  public StoreRun(World world, RunScope scope) {
    this.world = world;
    this.scope = scope;
    this.machines = new SimMembers(world);
    int size = INITIAL_MEMBERS[world.random("size").nextInt(INITIAL_MEMBERS.length)];
    this.cluster = new SimCluster(world, machines, size);
  }

  public void add(Workload workload) {
    workloads.add(workload);
  }

  /** Blocks until the run has ended, and throws its first failure. */
  public void execute() {
    workloads.forEach(workload -> cluster.addFlags(workload.flags()));
    workloads.forEach(Workload::start);
    cluster.start();
    // Vary the length of the fault phase. Many short runs find more bugs than a few long ones, but
    // some rules only apply after seconds.
    world.sleep(scope.faults().toNanos() >> world.random("duration").nextInt(1, 4));
    cluster.clients().heal();
    // Deliver in order from now on, like healthy TCP. A leader would treat an overtaken proposal as
    // a duplicate.
    machines.network().stopReordering();
    recoverIn(Phase.MAJORITY);
    recoverIn(Phase.HEALED);
    enter(Phase.SETTLING);
    workloads.forEach(Workload::stop);
    awaitAll(Workload::unsettled);
    enter(Phase.CHECKS);
    workloads.forEach(Workload::check);
  }

  private void recoverIn(Phase next) {
    hasRecovered = false;
    enter(next);
    awaitAll(Workload::unrecovered);
    hasRecovered = true;
    world.sleep(electionNanos());
    // Wait again, because a member that has just returned may have executed an old request to
    // change the membership.
    awaitAll(Workload::unrecovered);
  }

  private void enter(Phase next) {
    phase = next;
    world.trace().note("run", "phase " + next);
    workloads.forEach(workload -> workload.onPhase(next));
  }

  private void awaitAll(Function<Workload, Optional<String>> obstacle) {
    awaitNone(() -> workloads.stream().map(obstacle).flatMap(Optional::stream).findFirst());
  }

  /** Blocks until there is no obstacle. Fails the run with the last one if this takes too long. */
  public void awaitNone(Supplier<Optional<String>> obstacle) {
    if (!world.await(() -> obstacle.get().isEmpty(), RECOVERY_NANOS_MAX)) {
      throw violation(
          "Liveness",
          "after %d s in phase %s: %s\n%s",
          RECOVERY_NANOS_MAX / SECOND,
          phase,
          obstacle.get().orElse("no progress"),
          cluster);
    }
  }

  // The parts of the run.

  public World world() {
    return world;
  }

  public SimMembers machines() {
    return machines;
  }

  public SimCluster cluster() {
    return cluster;
  }

  /** Returns another workload, if this run has it. A constructor finds only the earlier ones. */
  public <W> Optional<W> find(Class<W> type) {
    return workloads.stream().filter(type::isInstance).map(type::cast).findFirst();
  }

  public <W> W get(Class<W> type) {
    return find(type).orElseThrow();
  }

  // The choices of the seed.

  /** Returns a new generator. */
  public SplittableRandom random() {
    return world.random("workload");
  }

  /** Returns whether this run uses a workload or fault, as this percentage of the seeds does. */
  public boolean enables(String name, int percent) {
    return !excluded.contains(name) && world.isEnabled(name, percent / 100.0);
  }

  /** Turns these switches off in later calls of {@link #enables}. */
  public void exclude(List<String> names) {
    excluded.addAll(names);
  }

  /** Returns how many clients a workload may create. */
  public int clients(int wanted) {
    return Math.min(wanted, scope.clientsMax());
  }

  // Time.

  public long now() {
    return world.now();
  }

  public long electionNanos() {
    return machines.electionTimeout().toNanos();
  }

  public void after(long nanos, Runnable event) {
    world.after(nanos, event);
  }

  /** Repeats an event until the run ends. */
  public void every(long nanos, Runnable event) {
    world.after(
        nanos,
        () -> {
          event.run();
          every(nanos, event);
        });
  }

  /** Starts code that may block. */
  public void script(String name, Runnable script) {
    world.trace().note(name, "starts");
    world.after(0, script);
  }

  public void sleep(long nanos) {
    world.sleep(nanos);
  }

  @CanIgnoreReturnValue
  public <T> T await(CompletableFuture<T> future) {
    return world.join(future);
  }

  /** Blocks for a call to a healthy cluster. Fails the run unless the call succeeds or has one of these errors. */
  @CanIgnoreReturnValue
  public <R> Reply<R> served(SimClient client, Rpc rpc, Message request, KvError... allowed) {
    Reply<R> reply = await(client.call(rpc, request));
    check(reply.isOk() || Statuses.is(reply.status(), allowed), "CallsSucceed", "%s", reply);
    return reply;
  }

  public Phase phase() {
    return phase;
  }

  public boolean isStopping() {
    return phase.compareTo(Phase.SETTLING) >= 0;
  }

  /** Returns whether the member belongs to a healthy majority that has recovered from all faults. */
  public boolean isStable(SimMember member) {
    return hasRecovered && cluster.healthy().contains(member);
  }

  /**
   * Runs a blocking script that slows the healed cluster down, and checks its own time limits. Meanwhile, {@link #isStable} is
   * false for all members.
   */
  public void whileUnstable(Runnable script) {
    hasRecovered = false;
    script.run();
    hasRecovered = true;
  }

  // Observations.

  /** Reports a change of members, users or alarms. Faults often follow such a change at once. */
  public void onAdminChange() {
    workloads.forEach(Workload::onAdminChange);
  }

  /** Counts a situation that the seeds should reach. */
  public void reach(String situation) {
    world.reached(situation);
  }

  /** Fails the run unless the condition holds. */
  @FormatMethod
  public void check(
      boolean condition, String property, @FormatString String format, @Nullable Object... args) {
    if (!condition) {
      throw violation(property, format, args);
    }
  }

  /** Fails the run, even if a future or a member swallows the returned error. */
  @FormatMethod
  public PropertyViolation violation(
      String property, @FormatString String format, @Nullable Object... args) {
    return world.fail(new PropertyViolation(property, String.format(Locale.ROOT, format, args)));
  }
}
