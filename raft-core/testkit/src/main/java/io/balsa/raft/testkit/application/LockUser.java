package io.balsa.raft.testkit.application;

import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.recipes.LockHold;
import io.balsa.raft.recipes.ReplicatedLocks;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.testkit.world.SimProcess;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A member or a client that acquires a lock or a permit, gives up waiting, and releases it. */
final class LockUser {
  private static final int WAITERS_MAX = 3;

  /**
   * What all users share.
   *
   * @param trustsClocks whether all clocks stay within the drift that leases tolerate
   * @param holds tells for each token so far whether its holder still relies on it
   */
  record Contest(
      int permits, Duration ttl, boolean trustsClocks, SortedMap<Long, BooleanSupplier> holds) {}

  final ReplicatedObjects objects = new ReplicatedObjects();
  final Calls calls;
  private final Stage stage;
  private final SimProcess process;
  private final String name;
  private final Contest contest;
  private final ReplicatedLocks locks;
  private int waiters;
  private boolean isServed;
  private @Nullable Throwable lastFailure;

  LockUser(Stage stage, SimProcess process, String name, Contest contest) {
    this.stage = stage;
    this.process = process;
    this.name = name;
    this.contest = contest;
    this.calls = new Calls(stage, process, name);
    this.locks = objects.addLocks("locks", contest.ttl());
  }

  void work() {
    if (waiters == WAITERS_MAX) {
      return;
    }
    boolean isLast = !stage.isActive();
    isServed = false;
    waiters++;
    long timeout = stage.elections(isLast || stage.oneIn(2) ? 100_000 : stage.random.nextInt(3));
    CompletableFuture<Optional<LockHold>> acquired =
        locks.tryAcquirePermit("a", contest.permits(), Duration.ofNanos(timeout));
    var unused =
        acquired.whenComplete(
            (hold, failure) -> {
              waiters--;
              isServed |= isLast && failure == null && hold.isPresent();
              lastFailure = failure;
            });
    calls.add(
        "acquire", acquired, RuntimeException.class, hold -> hold.ifPresent(this::onAcquired));
  }

  private void onAcquired(LockHold hold) {
    stage.world.reached("LOCK_ACQUIRED");
    SortedMap<Long, BooleanSupplier> holds = contest.holds();
    long token = hold.token();
    boolean isNew = holds.put(token, () -> process.isAlive() && hold.isValid()) == null;
    stage.check(isNew, "OneHolder", "%s has received the used token %d", name, token);
    if (contest.trustsClocks() && hold.isValid()) {
      long valid = holds.values().stream().filter(BooleanSupplier::getAsBoolean).count();
      stage.check(valid <= contest.permits(), "OneHolder", "%s is one of %d holders", name, valid);
      stage.check(!isOvertaken(hold), "OneHolder", "%s has received the old token %d", name, token);
    }
    long nanosMax =
        stage.isActive() && stage.oneIn(8) ? 2 * contest.ttl().toNanos() : stage.elections(1);
    stage.world.after(stage.random.nextLong(nanosMax), () -> release(hold));
  }

  private boolean isOvertaken(LockHold hold) {
    return contest.permits() == 1 && contest.holds().lastKey() > hold.token();
  }

  private void release(LockHold hold) {
    if (isOvertaken(hold) || !hold.isValid()) {
      stage.world.reached("LOCK_LOST");
      calls.add("LockHold.lost", hold.lost(), NodeStoppedException.class, lost -> {});
    } else {
      hold.close();
    }
  }

  /** Each process must get the lock once more after the faults. */
  Optional<String> unsettled() {
    if (isServed) {
      return calls.unsettled();
    }
    if (waiters == 0) {
      work();
    }
    return Optional.of(name + " doesn't get the lock (last failure: " + lastFailure + ")");
  }
}
