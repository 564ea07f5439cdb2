package io.balsa.examples.readme;

import io.balsa.raft.server.FencedLock;
import io.balsa.raft.server.LeaderElection;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.ReplicatedLocks;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The code that docs/library/locks.md quotes. The abstract methods stand for the application. */
abstract class LocksExample {
  interface Scheduler {
    void start(long token);

    void stop();
  }

  abstract void ship(long id, long token);

  abstract void export(long token);

  void lock(ReplicatedLocks locks, long id) throws InterruptedException {
    // example:locks-lock
    FencedLock lock = locks.get("order-" + id);
    if (lock.tryLock(2, TimeUnit.SECONDS)) {
      try {
        ship(id, lock.token());
      } finally {
        lock.unlock(); // throws IllegalMonitorStateException if the lock was lost meanwhile
      }
    }
    // example:end
  }

  void limit(ReplicatedLocks locks) {
    // example:locks-semaphore
    try (LockHold permit = locks.acquirePermit("exports", 3).join()) { // at most three holders
      export(permit.token());
    }
    // example:end
  }

  Optional<String> elect(ReplicatedLocks locks, String myAddress, Scheduler scheduler) {
    // example:locks-election
    LeaderElection election =
        locks.elect(
            "scheduler",
            myAddress,
            leadership -> {
              scheduler.start(leadership.token());
              var _ = leadership.lost().thenRun(scheduler::stop);
            });
    Optional<String> address = locks.leader("scheduler").join();
    // example:end
    election.close();
    return address;
  }
}
