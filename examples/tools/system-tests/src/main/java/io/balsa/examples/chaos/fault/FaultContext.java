package io.balsa.examples.chaos.fault;

import com.google.protobuf.ByteString;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.cluster.ExitChecker.Cause;
import io.balsa.examples.chaos.cluster.Supervisor;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.kv.proto.HashRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.link.Links;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.HttpURLConnection;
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
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** Gives faults access to the cluster, and restores the cluster after each fault. Called by the nemesis thread. */
public sealed class FaultContext permits LibraryContext {
  private static final Duration RESTORE_DEADLINE = Duration.ofSeconds(180);
  private static final Duration FAILPOINT_DEADLINE = Duration.ofSeconds(20);
  private static final Duration START_DEADLINE = Duration.ofSeconds(60);
  private static final Duration CORRUPTED_DEADLINE = Duration.ofSeconds(20);

  private final Supervisor supervisor;
  private final Cluster cluster;
  private final Map<ClusterMember, MemberCalls> calls;
  private final LongSupplier safeRevision;
  private final Accounts accounts;
  private final Consumer<String> log;

  /** The members with corrupted files, each with its record of repairs from before the corruption. A changed record shows a repair. */
  private final Map<ClusterMember, String> corrupted = new HashMap<>();

  /** Whether an alarm may be active. */
  private boolean alarmRaised;

  private final Membership membership = new Membership(this);

  /**
   * @param calls the stubs of all members, including spares
   * @param safeRevision supplies the revision for the next compaction
   */
  public FaultContext(
      Supervisor supervisor,
      Map<ClusterMember, MemberCalls> calls,
      LongSupplier safeRevision,
      Accounts accounts,
      Consumer<String> log) {
    this.supervisor = supervisor;
    this.cluster = supervisor.cluster();
    this.calls = calls;
    this.safeRevision = safeRevision;
    this.accounts = accounts;
    this.log = log;
  }

  public Cluster cluster() {
    return cluster;
  }

  public Supervisor supervisor() {
    return supervisor;
  }

  Links links() {
    return cluster.links();
  }

  MemberCalls calls(ClusterMember member) {
    MemberCalls found = calls.get(member);
    if (found == null) {
      throw new IllegalArgumentException(member.name() + " isn't a member of this run");
    }
    return found;
  }

  Accounts accounts() {
    return accounts;
  }

  /** Returns retries that restart the members that {@link #mayExitLate}. */
  Retries retries() {
    return new Retries(this, this::mayExitLate);
  }

  /**
   * Returns whether the member must be restarted if it exits after it has recovered. That holds after a disk error, with
   * corrupted files, and with additional options such as a failpoint. The restart reports an exit that has no reason.
   */
  boolean mayExitLate(ClusterMember member) {
    return supervisor.isModified(member) || supervisor.exits().mayFail(member);
  }

  /** Returns whether the member acknowledges a write of the value to the log. The write changes no key. */
  boolean writes(ClusterMember member, byte[] value) {
    try {
      writeToLog(calls(member), value);
      return true;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  /** Sends a transaction that passes through the log with the value, but changes nothing because its condition is false. */
  private static void writeToLog(MemberCalls member, byte[] value) {
    RequestOp.Builder put = Ops.put("never", "").toBuilder();
    put.getRequestPutBuilder().setValue(ByteString.copyFrom(value));
    var _ =
        KvRequest.txn(List.of(Ops.modIs("never", 1)), List.of(put.build()), List.of())
            .send(member.kv());
  }

  /** Waits until the member answers on its client port, even without a leader. */
  void awaitPort(ClusterMember member) {
    awaitStage(member, FaultContext::answersHttp);
  }

  /**
   * Waits until a new member has reached a stage of its start. Meanwhile, restarts the members that {@link #mayExitLate},
   * because the new one gives up if it finds no majority.
   */
  void awaitJoin(ClusterMember joining, Predicate<ClusterMember> hasReachedStage) {
    awaitStage(
        joining,
        member -> {
          members().stream().filter(this::mayExitLate).forEach(this::restartIfExited);
          return hasReachedStage.test(member);
        });
  }

  /** Waits until the member has reached a stage of its start, or has exited. A missed deadline is only logged. */
  private void awaitStage(ClusterMember member, Predicate<ClusterMember> hasReachedStage) {
    if (!Await.holds(START_DEADLINE, () -> hasReachedStage.test(member) || !member.isRunning())) {
      log(
          "%s is still starting after %d s; continuing without it"
              .formatted(member.name(), START_DEADLINE.toSeconds()));
    }
  }

  /** Uses HTTP, because a member holds back gRPC connections until it is ready (decision 82). */
  static boolean answersHttp(ClusterMember member) {
    HttpURLConnection connection = member.http("/version", Duration.ofSeconds(1));
    try {
      return connection.getResponseCode() > 0;
    } catch (IOException e) {
      return false;
    } finally {
      connection.disconnect();
    }
  }

  long safeRevision() {
    return safeRevision.getAsLong();
  }

  public void log(String message) {
    log.accept(message);
  }

  List<ClusterMember> members() {
    return cluster.members();
  }

  List<String> names() {
    return members().stream().map(ClusterMember::name).toList();
  }

  /** Returns the member's status, or empty if it doesn't respond. */
  Optional<StatusResponse> status(ClusterMember member) {
    try {
      calls(member).reconnect();
      return Optional.of(calls(member).maintenance().status(StatusRequest.getDefaultInstance()));
    } catch (StatusRuntimeException e) {
      return Optional.empty(); // Down or still starting.
    }
  }

  /** Returns the member that reports itself as the leader, or the one with the highest term if several members do. */
  Optional<ClusterMember> leader() {
    ClusterMember leader = null;
    long term = -1;
    for (ClusterMember member : members()) {
      Optional<StatusResponse> status = member.isRunning() ? status(member) : Optional.empty();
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
  ClusterMember victim(SplittableRandom random) {
    boolean preferLeader = random.nextBoolean();
    ClusterMember anyMember = any(random, members());
    return preferLeader ? leader().orElse(anyMember) : anyMember;
  }

  String text(ClusterMember member) {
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
    var _ = Await.holds(time, cluster::isClosed);
  }

  /** Records that the member's files are about to be corrupted. */
  void markCorrupted(ClusterMember member) {
    supervisor.exits().begin(member, Cause.DAMAGED_FILES);
    corrupted.putIfAbsent(member, repairs(member));
  }

  /**
   * Returns a member whose data may be destroyed. Prefers a member with corrupted files, because the cluster may not
   * recover if a second member loses its data.
   */
  ClusterMember replaceable(SplittableRandom random) {
    unmarkRepaired();
    return members().stream()
        .filter(corrupted::containsKey)
        .findFirst()
        .orElseGet(() -> victim(random));
  }

  /** Records the end of the corruption for each member that has repaired itself. */
  private void unmarkRepaired() {
    for (var entry : Map.copyOf(corrupted).entrySet()) {
      if (isRepairedSince(entry.getKey(), entry.getValue())) {
        corrupted.remove(entry.getKey());
        supervisor.exits().end(entry.getKey(), Cause.DAMAGED_FILES);
      }
    }
  }

  private static boolean isRepairedSince(ClusterMember member, String before) {
    String now = repairs(member);
    return now.startsWith(DirectoryRepair.State.USABLE.name()) && !now.equals(before);
  }

  private static String repairs(ClusterMember member) {
    try {
      return Files.readString(member.filesDir().resolve("repair"));
    } catch (IOException e) {
      return ""; // The member has never been repaired.
    }
  }

  /** Deletes all data of the stopped member. */
  private void wipe(ClusterMember member) {
    Trees.deleteContents(member.dataDir());
    corrupted.remove(member);
  }

  Membership membership() {
    return membership;
  }

  /** Kills a removed member and deletes its data. */
  void forget(ClusterMember member) {
    supervisor.kill(member);
    cluster.exclude(member);
    wipe(member);
  }

  /**
   * Kills the member, deletes its files and restarts it. A member of a store must then refuse to participate until it is
   * replaced.
   */
  void lose(ClusterMember member) {
    supervisor.kill(member);
    wipe(member);
    if (!refillsEmptyMembers()) {
      supervisor.exits().begin(member, Cause.DAMAGED_FILES);
    }
    supervisor.launch(member);
  }

  /** Returns whether the cluster refills a member without data by itself. A store doesn't. */
  boolean refillsEmptyMembers() {
    return false;
  }

  /** Permanently removes the member and adds an empty one with the same name and addresses. */
  void replace(ClusterMember member) {
    membership.remove(member);
    forget(member);
    membership.add(member, false);
    supervisor.join(member);
  }

  /** Heals the links and restarts members until all are healthy. Fails if an undamaged member doesn't recover. */
  public void restore() {
    links().heal();
    for (ClusterMember member : members()) {
      member.process().resume();
      supervisor.launch(member);
    }
    awaitAlarmsCleared(FAILPOINT_DEADLINE);
    for (ClusterMember member : members()) {
      if (supervisor.isModified(member) && !awaitRecovery(member, FAILPOINT_DEADLINE)) {
        log.accept(
            member.name() + " didn't recover with a failpoint: restarting it without failpoints");
        restartWithoutFailpoint(member);
      }
    }
    for (ClusterMember member : members()) {
      if (corrupted.containsKey(member) && !awaitRecovery(member, CORRUPTED_DEADLINE)) {
        log.accept(member.name() + " didn't recover with corrupted files: replacing it");
        replace(member);
      }
    }
    awaitAlarmsCleared(RESTORE_DEADLINE);
    if (!awaitAllRecovered() && !cluster.isClosed()) {
      throw new HarnessException(
          members().stream()
              .filter(member -> !member.isHealthy())
              .map(member ->
                  member.name()
                      + (member.isRunning() ? " isn't healthy" : " has exited")
                      + " after all faults were healed"
                      + member.logTail())
              .collect(Collectors.joining("\n")));
    }
    unmarkRepaired();
  }

  /**
   * Makes the members with corrupted files read all their rows, and restores those that find damage and stop. Otherwise, a
   * member could find the damage only during the final checks. Call {@link #restore} first.
   */
  public void repairUnnoticedDamage() {
    for (ClusterMember member : List.copyOf(corrupted.keySet())) {
      if (members().contains(member) && !readsAllRows(member)) {
        log.accept(member.name() + " can't read all rows of its corrupted files");
        var _ = Await.holds(CORRUPTED_DEADLINE, () -> !member.isRunning());
        restore();
      }
    }
  }

  private boolean readsAllRows(ClusterMember member) {
    try {
      calls(member).reconnect();
      var _ = calls(member).maintenance(CORRUPTED_DEADLINE).hash(HashRequest.getDefaultInstance());
      return true;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  void awaitProgress() {
    membership.requireSameLists();
    retries()
        .onEach(
            "write after all faults were healed",
            member -> {
              writeToLog(member, new byte[0]);
              return true;
            });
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
    Set<ClusterMember> restarted = new HashSet<>();
    return Await.holds(
        RESTORE_DEADLINE,
        () -> {
          for (ClusterMember member : members()) {
            if (!member.isRunning() && restarted.add(member)) {
              restartIfExited(member);
            }
          }
          return members().stream().allMatch(ClusterMember::isHealthy) || cluster.isClosed();
        });
  }

  /** Starts the member without failpoints, unless it is running or the run has ended. */
  void restartIfExited(ClusterMember member) {
    if (!member.isRunning() && !cluster.isClosed()) {
      log.accept(member.name() + " has exited: restarting it");
      supervisor.launch(member, Supervisor.Start.PLAIN);
    }
  }

  /** Disables failpoints for all future starts, and restarts the members that {@link #mayExitLate}. */
  public void disarm() {
    supervisor.setStartOptions(() -> Supervisor.Start.PLAIN);
    for (ClusterMember member : members()) {
      if (mayExitLate(member)) {
        restartWithoutFailpoint(member);
      }
    }
  }

  private void restartWithoutFailpoint(ClusterMember member) {
    supervisor.kill(member);
    supervisor.launch(member, Supervisor.Start.PLAIN);
  }

  /** Waits until the member is healthy. Returns false if it exits or misses the deadline. */
  boolean awaitRecovery(ClusterMember member, Duration deadline) {
    var _ =
        Await.holds(
            deadline, () -> !member.isRunning() || member.isHealthy() || cluster.isClosed());
    return member.isHealthy();
  }
}
