package io.balsa.examples.chaos.fault;

import io.balsa.examples.chaos.client.KvWire;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.cluster.ChaosCluster;
import io.balsa.examples.chaos.link.Links;
import io.balsa.examples.process.Await;
import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.LogTail;
import io.balsa.examples.process.MemberSpec;
import io.balsa.examples.process.Trees;
import io.balsa.kv.proto.HashRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** Gives faults access to the cluster, and restores the cluster after each fault. Called by the nemesis thread. */
public final class FaultContext {
  private static final Duration RESTORE_DEADLINE = Duration.ofSeconds(180);
  private static final Duration FAILPOINT_DEADLINE = Duration.ofSeconds(20);
  private static final Duration PORT_DEADLINE = Duration.ofSeconds(60);
  private static final Duration CORRUPTED_DEADLINE = Duration.ofSeconds(20);

  private final ChaosCluster cluster;
  private final Map<MemberSpec, MemberCalls> calls;
  private final LongSupplier safeRevision;
  private final Accounts accounts;
  private final Consumer<String> log;

  /** The original identity of each member with corrupted files. A member that repairs itself gets a new identity. */
  private final Map<MemberSpec, String> corrupted = new HashMap<>();

  /** Whether an alarm may be active. */
  private boolean alarmRaised;

  private final Membership membership = new Membership(this);

  /**
   * @param calls the stubs of all members, including spares
   * @param safeRevision supplies the revision for the next compaction
   */
  public FaultContext(
      ChaosCluster cluster,
      Map<MemberSpec, MemberCalls> calls,
      LongSupplier safeRevision,
      Accounts accounts,
      Consumer<String> log) {
    this.cluster = cluster;
    this.calls = calls;
    this.safeRevision = safeRevision;
    this.accounts = accounts;
    this.log = log;
  }

  public ChaosCluster cluster() {
    return cluster;
  }

  Links links() {
    return cluster.links();
  }

  MemberCalls calls(MemberSpec member) {
    MemberCalls found = calls.get(member);
    if (found == null) {
      throw new IllegalArgumentException(member.name() + " isn't a member of this run");
    }
    return found;
  }

  Accounts accounts() {
    return accounts;
  }

  Retries retries() {
    return new Retries(this);
  }

  /** Returns whether the member acknowledges a write of the value to the log. The write changes no key. */
  boolean writes(MemberSpec member, byte[] value) {
    try {
      KvWire.writeToLog(calls(member), value);
      return true;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  /** Waits until the member's client port is open. Returns earlier if the member exits. */
  void awaitPort(MemberSpec member) {
    var unused =
        Await.holds(PORT_DEADLINE, () -> !cluster.isRunning(member) || calls(member).isConnected());
  }

  long safeRevision() {
    return safeRevision.getAsLong();
  }

  void log(String message) {
    log.accept(message);
  }

  List<MemberSpec> members() {
    return cluster.members();
  }

  List<String> names() {
    return members().stream().map(MemberSpec::name).toList();
  }

  /** Returns the member's status, or empty if it doesn't respond. */
  Optional<StatusResponse> status(MemberSpec member) {
    try {
      calls(member).reconnect();
      return Optional.of(calls(member).maintenance().status(StatusRequest.getDefaultInstance()));
    } catch (StatusRuntimeException e) {
      return Optional.empty(); // Down or still starting.
    }
  }

  /** Returns the member that reports itself as the leader, or the one with the highest term if several members do. */
  Optional<MemberSpec> leader() {
    MemberSpec leader = null;
    long term = -1;
    for (MemberSpec member : members()) {
      Optional<StatusResponse> status =
          cluster.isRunning(member) ? status(member) : Optional.empty();
      if (status.isPresent()
          && status.get().getLeader() == status.get().getHeader().getMemberId()
          && status.get().getRaftTerm() > term) {
        leader = member;
        term = status.get().getRaftTerm();
      }
    }
    return Optional.ofNullable(leader);
  }

  /** Returns the leader with probability ½, otherwise a random member. */
  MemberSpec victim(SplittableRandom random) {
    boolean preferLeader = random.nextBoolean();
    MemberSpec anyMember = any(random, members());
    return preferLeader ? leader().orElse(anyMember) : anyMember;
  }

  String text(MemberSpec member) {
    return member.name() + (leader().filter(member::equals).isPresent() ? " (leader)" : "");
  }

  static <T> T any(SplittableRandom random, List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  static <T> List<T> shuffled(SplittableRandom random, List<T> all) {
    List<T> shuffled = new ArrayList<>(all);
    for (int i = shuffled.size() - 1; i > 0; i--) {
      Collections.swap(shuffled, i, random.nextInt(i + 1));
    }
    return shuffled;
  }

  static Duration between(RandomGenerator random, long millisMin, long millisMax) {
    return Duration.ofMillis(random.nextLong(millisMin, millisMax + 1));
  }

  void pause(Duration time) {
    var unused = Await.holds(time, cluster::isClosed);
  }

  /** Records that the member's files are about to be corrupted. */
  void markCorrupted(MemberSpec member) {
    cluster.permitExit(member);
    corrupted.putIfAbsent(member, identity(member));
  }

  /**
   * Returns a member whose data may be destroyed. Prefers a member with corrupted files, because the cluster may not
   * recover if a second member loses its data.
   */
  MemberSpec replaceable(SplittableRandom random) {
    corrupted.entrySet().removeIf(member -> !identity(member.getKey()).equals(member.getValue()));
    return members().stream()
        .filter(corrupted::containsKey)
        .findFirst()
        .orElseGet(() -> victim(random));
  }

  private static String identity(MemberSpec member) {
    try {
      return Files.readString(member.dataDir().resolve("identity"), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return "none: " + e; // The member has never started, or is writing the file.
    }
  }

  /** Deletes all data of the stopped member. */
  private void wipe(MemberSpec member) {
    Trees.deleteContents(member.dataDir());
    corrupted.remove(member);
  }

  Membership membership() {
    return membership;
  }

  /** Kills a removed member and deletes its data. */
  void forget(MemberSpec member) {
    cluster.kill(member);
    cluster.leave(member);
    wipe(member);
  }

  /**
   * Kills the member, deletes its files and restarts it. The member must then refuse to participate until it is
   * replaced.
   */
  void lose(MemberSpec member) {
    cluster.kill(member);
    wipe(member);
    cluster.permitExit(member);
    cluster.launch(member);
  }

  /** Permanently removes the member and adds an empty one with the same name and addresses. */
  void replace(MemberSpec member) {
    membership.remove(member);
    forget(member);
    membership.add(member, false);
    cluster.join(member);
  }

  /** Heals the links and restarts members until all are healthy. Fails if an undamaged member doesn't recover. */
  public void restore() {
    links().heal();
    for (MemberSpec member : members()) {
      cluster.process(member).resume();
      cluster.launch(member);
    }
    awaitAlarmsCleared(FAILPOINT_DEADLINE);
    for (MemberSpec member : members()) {
      if (cluster.isModified(member) && !awaitRecovery(member, FAILPOINT_DEADLINE)) {
        log.accept(
            member.name() + " didn't recover with a failpoint: restarting it without failpoints");
        restartWithoutFailpoint(member);
      }
    }
    for (MemberSpec member : members()) {
      if (corrupted.containsKey(member) && !awaitRecovery(member, CORRUPTED_DEADLINE)) {
        log.accept(member.name() + " didn't recover with corrupted files: replacing it");
        replace(member);
      }
    }
    awaitAlarmsCleared(RESTORE_DEADLINE);
    if (!awaitAllRecovered() && !cluster.isClosed()) {
      throw new ExampleException(
          members().stream()
              .filter(member -> !isHealthy(member))
              .map(
                  member ->
                      member.name()
                          + (cluster.isRunning(member) ? " isn't healthy" : " has exited")
                          + " after all faults were healed"
                          + LogTail.print(member))
              .collect(Collectors.joining("\n")));
    }
  }

  /**
   * Makes the members with corrupted files read all their rows, and restores those that find damage and stop. Otherwise, a
   * member could find the damage only during the final checks. Call {@link #restore} first.
   */
  public void repairUnnoticedDamage() {
    for (MemberSpec member : List.copyOf(corrupted.keySet())) {
      if (members().contains(member) && !readsAllRows(member)) {
        log.accept(member.name() + " can't read all rows of its corrupted files");
        var unused = Await.holds(CORRUPTED_DEADLINE, () -> !cluster.isRunning(member));
        restore();
      }
    }
  }

  private boolean readsAllRows(MemberSpec member) {
    try {
      calls(member).reconnect();
      var unused =
          calls(member).maintenance(CORRUPTED_DEADLINE).hash(HashRequest.getDefaultInstance());
      return true;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  /** Records that an alarm has been raised. No member is healthy until the alarm is cleared. */
  void alarmRaised() {
    alarmRaised = true;
  }

  /** Clears alarms, retrying until the deadline. */
  void awaitAlarmsCleared(Duration deadline) {
    alarmRaised =
        alarmRaised
            && !Await.holds(deadline, () -> OperatorFaults.clearAlarms(this) || cluster.isClosed());
  }

  /**
   * Waits until all members are healthy. Restarts each stopped member once, without failpoints, because a fault can
   * make a member exit even after the fault has ended.
   */
  private boolean awaitAllRecovered() {
    Set<MemberSpec> restarted = new HashSet<>();
    return Await.holds(
        RESTORE_DEADLINE,
        () -> {
          for (MemberSpec member : members()) {
            if (!cluster.isRunning(member) && !cluster.isClosed() && restarted.add(member)) {
              log.accept(member.name() + " has exited: restarting it");
              cluster.launch(member, ChaosCluster.Start.PLAIN);
            }
          }
          return members().stream().allMatch(this::isHealthy) || cluster.isClosed();
        });
  }

  private boolean isHealthy(MemberSpec member) {
    return cluster.isRunning(member) && cluster.isHealthy(member);
  }

  /** Disables failpoints for all future starts, and restarts the members that run with additional options. */
  public void disarm() {
    cluster.setStartOptions(member -> ChaosCluster.Start.PLAIN);
    for (MemberSpec member : members()) {
      if (cluster.isModified(member)) {
        restartWithoutFailpoint(member);
      }
    }
  }

  private void restartWithoutFailpoint(MemberSpec member) {
    cluster.kill(member);
    cluster.launch(member, ChaosCluster.Start.PLAIN);
  }

  /** Waits until the member is healthy. Returns false if it exits or misses the deadline. */
  boolean awaitRecovery(MemberSpec member, Duration deadline) {
    var unused =
        Await.holds(
            deadline,
            () -> !cluster.isRunning(member) || cluster.isHealthy(member) || cluster.isClosed());
    return isHealthy(member);
  }
}
