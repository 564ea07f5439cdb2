package io.balsa.examples.readme;

import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.recipes.FencedLock;
import io.balsa.raft.recipes.LeaderElection;
import io.balsa.raft.recipes.LockHold;
import io.balsa.raft.recipes.ReplicatedLocks;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.transport.netty.NettyDialer;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The code that docs/library/locks.md quotes. The abstract methods stand for the application. */
abstract class LocksExample {
  interface Scheduler {
    void start(long token);

    void stop();
  }

  abstract void use(ReplicatedLocks locks);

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
              var unused = leadership.lost().thenRun(scheduler::stop);
            });
    Optional<String> address = locks.leader("scheduler").join();
    // example:end
    election.close();
    return address;
  }

  void serve(ReplicatedObjects objects, RaftNode<?> node) {
    // example:locks-serve
    objects.serve(ClientService.on(node.transport())); // on each member, after objects.start
    // example:end
  }

  void connect() {
    // example:locks-client
    ReplicatedObjects objects = new ReplicatedObjects();
    ReplicatedLocks locks = objects.addLocks("locks");
    RaftClient client = RaftClient.connect(NettyDialer.plaintext(), "a:7000,b:7000,c:7000");
    objects.connect(client).join(); // waits for the group; client.close() also closes the objects
    // example:end
    use(locks);
  }
}
