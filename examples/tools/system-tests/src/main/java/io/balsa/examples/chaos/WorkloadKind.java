package io.balsa.examples.chaos;

import io.balsa.examples.chaos.checker.KubernetesChecker;
import io.balsa.examples.chaos.checker.LeaseChecker;
import io.balsa.examples.chaos.checker.LinearizabilityCheck;
import io.balsa.examples.chaos.checker.LockChecker;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.chaos.workload.KubernetesWorkload;
import io.balsa.examples.chaos.workload.LeaseWorkload;
import io.balsa.examples.chaos.workload.LockWorkload;
import io.balsa.examples.chaos.workload.RegisterWorkload;
import io.balsa.examples.chaos.workload.TxnWorkload;
import io.balsa.examples.chaos.workload.WatchWorkload;
import io.balsa.examples.chaos.workload.Workload;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** The workloads, each with its specific checks. */
enum WorkloadKind {
  REGISTER,
  TXN,
  WATCH,
  LEASE,
  LOCK,
  /** Lists, watches and conditional updates, as by Kubernetes' API servers. */
  KUBERNETES,
  /** The workload of {@link #REGISTER}, combined with frequent membership changes. */
  MEMBERSHIP,
  /** The library's locks instead of the store; see {@link LibraryRun}. */
  LIBRARY,
  /** Extreme sizes and exhausted resources; see {@link io.balsa.examples.chaos.limits.LimitsRun}. */
  LIMITS;

  /** How long a lease may outlive its TTL. Elections prolong leases, because a new leader can restart a TTL. */
  private static final long LEASE_GRACE_NANOS = TimeUnit.SECONDS.toNanos(30);

  Workload create() {
    return switch (this) {
      case REGISTER, MEMBERSHIP -> new RegisterWorkload();
      case TXN -> new TxnWorkload();
      case WATCH -> new WatchWorkload();
      case LEASE -> new LeaseWorkload();
      case LOCK -> new LockWorkload();
      case KUBERNETES -> new KubernetesWorkload();
      case LIBRARY, LIMITS -> throw new IllegalStateException(this + " has its own clients");
    };
  }

  /**
   * @param compactions the revisions of all compaction requests, whatever their outcome
   * @param nowNanos the current time on the run's clock
   */
  List<Verdict> check(
      List<Operation> operations, EventHistory eventHistory, Set<Long> compactions, long nowNanos) {
    return switch (this) {
      case REGISTER, TXN, WATCH, MEMBERSHIP -> List.of(LinearizabilityCheck.check(operations));
      case LEASE ->
          List.of(LeaseChecker.check(operations, eventHistory, nowNanos, LEASE_GRACE_NANOS));
      case LIBRARY, LIMITS -> List.of();
      case LOCK -> List.of(LockChecker.check(operations, eventHistory));
      case KUBERNETES ->
          List.of(
              KubernetesChecker.check(operations, eventHistory, compactions),
              LinearizabilityCheck.check(operations));
    };
  }
}
