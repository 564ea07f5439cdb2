package pinned.library;

import io.balsa.raft.server.FencedLock;
import io.balsa.raft.server.LeaderElection;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.ReplicatedLocks;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The code of docs/library/locks.md. */
abstract class Locks {
  interface Scheduler {
    void start(long token);

    void stop();
  }

  abstract void ship(long id, long token);

  abstract void export(long token);

  void lock(ReplicatedLocks locks, long id) throws InterruptedException {
    FencedLock lock = locks.get("order-" + id);
    if (lock.tryLock(2, TimeUnit.SECONDS)) {
      try {
        ship(id, lock.token());
      } finally {
        lock.unlock(); // throws IllegalMonitorStateException if the lock was lost meanwhile
      }
    }
  }

  void limit(ReplicatedLocks locks) {
    try (LockHold permit = locks.acquirePermit("exports", 3).join()) { // at most three holders
      export(permit.token());
    }
  }

  void elect(ReplicatedLocks locks, String myAddress, Scheduler scheduler) {
    LeaderElection election =
        locks.elect(
            "scheduler",
            myAddress,
            leadership -> {
              scheduler.start(leadership.token());
              var unused = leadership.lost().thenRun(scheduler::stop);
            });
    Optional<String> address = locks.leader("scheduler").join();
  }
}
