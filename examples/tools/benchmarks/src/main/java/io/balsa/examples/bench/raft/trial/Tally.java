package io.balsa.examples.bench.raft.trial;

import io.balsa.kv.testkit.process.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;

/** Counts the outcomes in each group, to check the replicas after a trial. Thread-safe. */
record Tally(Workload workload, AtomicLongArray acknowledged, AtomicLongArray failed) {
  Tally(Workload workload) {
    this(workload, new AtomicLongArray(workload.groups()), new AtomicLongArray(workload.groups()));
  }

  void add(byte[] command, boolean isAcknowledged) {
    (isAcknowledged ? acknowledged : failed).incrementAndGet(workload.groupOf(command));
  }

  /** Waits until each of {@link Trio#states} has counted its acknowledged commands. Failed commands may have been applied too. */
  void check(List<LongSupplier> states, Duration deadline) {
    for (int i = 0; i < states.size(); i++) {
      LongSupplier state = states.get(i);
      long least = acknowledged.get(i % workload.groups());
      long most = least + failed.get(i % workload.groups());
      Await.until(
          "replica " + i + " has applied " + least + " to " + most + " commands",
          deadline,
          () -> {
            long applied = state.getAsLong();
            return applied >= least && applied <= most;
          });
    }
  }
}
