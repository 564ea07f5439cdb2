package io.balsa.kv.metrics;

import io.balsa.kv.call.Fitness;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.admin.Activity;
import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.proto.admin.CertificateObservation;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.Observations;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.MemoryPool;
import io.balsa.kv.rpc.MemoryPool.Account;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.state.CacheSizes;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.OperationCounts;
import io.balsa.raft.NodeStatus;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmRuntimeInfoMetric;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.PrometheusNaming;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Prometheus metrics of a member. As in etcd, the names of some gauges end in {@code _total}. Thread-safe. */
public final class MemberMetrics {
  private static final Logger log = LoggerFactory.getLogger(MemberMetrics.class);
  private static final List<AlarmType> ALARMS = List.of(AlarmType.NOSPACE, AlarmType.CORRUPT);

  /** How long a scrape waits for the scan of the keys. */
  private static final Duration KEY_SCAN_PATIENCE = Duration.ofMillis(500);

  private final PrometheusRegistry registry;
  private final MemberContext member;
  private final long quotaBytes;
  private final Engine engine;
  private final SlowApplyLog slowApplies;
  private final CallMetrics calls;

  private final Counter leaderChanges;
  private final LongAdder healthyChecks = new LongAdder();
  private final LongAdder unhealthyChecks = new LongAdder();

  private boolean gaugesAdded; // Guarded by this.

  /** @param isExtensive whether to measure the duration of calls */
  public MemberMetrics(
      Engine engine,
      PrometheusRegistry registry,
      long quotaBytes,
      boolean isExtensive,
      SlowApplyLog slowApplies) {
    this.engine = engine;
    this.registry = registry;
    this.member = engine.context();
    this.quotaBytes = quotaBytes;
    this.slowApplies = slowApplies;
    calls = new CallMetrics(registry, isExtensive);
    leaderChanges =
        Counter.builder()
            .withoutExemplars()
            .name("etcd_server_leader_changes_seen_total")
            .help("Number of leader changes.")
            .register(registry);
  }

  /** Returns the observer that counts calls. */
  public CallMetrics calls() {
    return calls;
  }

  public void onLeaderChange() {
    leaderChanges.inc();
  }

  /** Counts a response of {@code /health}. */
  public void onHealthCheck(boolean isHealthy) {
    (isHealthy ? healthyChecks : unhealthyChecks).increment();
  }

  private void addDetails() {
    gauge(
        "etcd_debugging_mvcc_watcher_total",
        "Number of open watches.",
        () -> engine.details().getWatches());
    gauge(
        "etcd_debugging_mvcc_slow_watcher_total",
        "Number of watches that are behind, and read from the history.",
        engine.watches().hub()::unsyncedWatcherCount);
    counter(
        "etcd_debugging_server_lease_expired_total",
        "Leases that expired while this member was the leader.",
        engine.leases()::expiredCount);
    gauge(
        "balsa_leases",
        "Number of leases on the leader, 0 elsewhere.",
        () -> engine.details().getLeases());
    GaugeWithCallback.builder()
        .name("balsa_operation_duration_seconds")
        .help("Durations of clients' reads and writes and of flushes of the log, in the last 10 s.")
        .labelNames("operation", "quantile")
        .callback(gauge -> {
          MemberDetails now = engine.details();
          reportDurations(gauge, "read", now.getReads());
          reportDurations(gauge, "write", now.getWrites());
          reportDurations(gauge, "log_flush", now.getLogFlushes());
        })
        .register(registry);
  }

  private void addObservations(Supplier<Observations> observed) {
    gauge(
        "balsa_self_repair_timestamp_seconds",
        "Time at which this member last replaced its damaged data by a copy; 0 if it never has.",
        () -> observed.get().getProcess().getRepairedUnixMs() / 1e3);
    GaugeWithCallback.builder()
        .name("balsa_certificate_expiry_timestamp_seconds")
        .help("Time at which a certificate that this member presents or trusts expires.")
        .labelNames("flag", "subject")
        .callback(gauge -> reportExpiries(gauge, observed.get()))
        .register(registry);
  }

  /**
   * Reports the earliest expiry for each flag and subject. A certificate chain can contain a subject twice, but labels must be
   * unique.
   */
  private static void reportExpiries(GaugeWithCallback.Callback gauge, Observations observed) {
    observed.getCertificatesList().stream()
        .collect(
            Collectors.toMap(
                used -> List.of(used.getFlag(), used.getSubject()),
                CertificateObservation::getNotAfterUnixMs,
                Math::min))
        .forEach((labels, millis) -> gauge.call(millis / 1e3, labels.get(0), labels.get(1)));
  }

  private void addBackup(Supplier<BackupStatus> backup) {
    gauge(
        "balsa_backup_lag_seconds",
        "Time that writes have been waiting for the archive; 0 except on the leader.",
        () -> backup.get().getLagMs() / 1e3);
    gauge(
        "balsa_backup_failing",
        "Whether this member fails to archive, or would fail as the leader.",
        () -> backup.get().getError().isEmpty() ? 0 : 1);
    gauge(
        "balsa_backup_proof_age_seconds",
        "Time since this member has made or seen a proof that the archive can be restored; 0 without an archive.",
        () -> backup.get().getProofAgeMs() / 1e3);
    gauge(
        "balsa_backup_archived_index",
        "Last entry that can be restored from the archive; 0 except on the leader.",
        () -> backup.get().getArchivedIndex());
  }

  private static void reportDurations(
      GaugeWithCallback.Callback gauge, String operation, Activity activity) {
    gauge.call(activity.getMedianMs() / 1e3, operation, "0.5");
    gauge.call(activity.getP99Ms() / 1e3, operation, "0.99");
  }

  /**
   * Returns all metrics. The first call adds those that only report the state of other components, because setting them
   * up would delay the start of the member.
   */
  public synchronized PrometheusRegistry registry() {
    if (!gaugesAdded) {
      gaugesAdded = true;
      addGauges();
    }
    return registry;
  }

  private void addGauges() {
    addIdentity(member.self());
    addDetails();
    new HealthMetrics(engine::health).register(registry);
    addBackup(engine.backup()::status);
    addObservations(() -> engine.details().getObservations());
    addRaft(member.router(), member::isLearner);
    gauge(
        "balsa_server_ready",
        "Whether this member is fit to serve clients: 0 while it starts, or sends them to other members.",
        () -> member.fitness().state() == Fitness.State.FIT ? 1 : 0);
    gauge(
        "balsa_server_pending_voters",
        "Members that are listed as voters, but count towards no quorum until they have caught up.",
        () -> member.replica().status().committedMembership().promotable().size());
    // These two counts are gauges, because the Prometheus library would append _total to the names
    // of counters.
    gauge("etcd_server_health_success", "Successful requests of /health.", healthyChecks::sum);
    gauge("etcd_server_health_failures", "Failed requests of /health.", unhealthyChecks::sum);
    addStore(member.state(), quotaBytes);
    addKeys(member.state());
    counter(
        "etcd_server_slow_apply_total",
        "Batches of commands that took longer than --warning-apply-duration.",
        slowApplies::count);
    addClientLimits(member.memory());
    addLongReads(member.scheduler());
    if (member.load().folders().isEnabled()) {
      PrefixMetrics.add(member.load().folders(), registry);
    }
    PrefixMetrics.add(engine.prefixQuotas(), member.load().folders(), registry);
    ProcessMetrics.builder().register(registry);
    JvmRuntimeInfoMetric.builder().register(registry);
    JvmMemoryMetrics.builder().register(registry);
    JvmBufferPoolMetrics.builder().register(registry);
    JvmGarbageCollectorMetrics.builder().register(registry);
    JvmThreadsMetrics.builder().register(registry);
  }

  private void addIdentity(MemberId self) {
    labelled("balsa_server_version", "Release of Balsa.", "server_version", ServerVersion.BALSA);
    labelled("etcd_server_id", "ID of this member.", "server_id", self.toString());
    labelled(
        "etcd_server_version", "etcd version of the API.", "server_version", ServerVersion.ETCD);
    labelled(
        "etcd_cluster_version",
        "Lowest version of all members.",
        "cluster_version",
        ServerVersion.CLUSTER.substring(0, ServerVersion.CLUSTER.lastIndexOf('.')));
  }

  private void addRaft(RequestRouter router, BooleanSupplier isLearner) {
    ofNode(
        "balsa_store_version",
        "Store version that the cluster has finalized.",
        router,
        node -> StoreVersion.of(node.committedMembership()));
    ofNode(
        "balsa_store_version_supported",
        "Newest store version that this member supports.",
        router,
        node -> StoreVersion.supported());
    ofNode(
        "etcd_server_has_leader",
        "Whether the cluster has a leader.",
        router,
        node -> node.leader().isPresent() ? 1 : 0);
    ofNode(
        "etcd_server_is_leader",
        "Whether this member is the leader.",
        router,
        node -> node.isLeader() ? 1 : 0);
    gauge(
        "etcd_server_is_learner",
        "Whether this member is a learner.",
        () -> isLearner.getAsBoolean() ? 1 : 0);
    ofNode(
        "etcd_server_proposals_committed_total",
        "Index of the last committed entry.",
        router,
        NodeStatus::commitIndex);
    ofNode(
        "etcd_server_proposals_applied_total",
        "Index of the last applied entry.",
        router,
        NodeStatus::appliedIndex);
    ofNode("balsa_raft_term", "Current term.", router, NodeStatus::term);
    ofNode("balsa_raft_first_index", "First entry in the log.", router, NodeStatus::firstIndex);
    ofNode("balsa_raft_last_index", "Last entry in the log.", router, NodeStatus::lastIndex);
    gauge(
        "etcd_server_proposals_pending",
        "Proposals from clients of this member that are in flight.",
        router::pendingProposals);
    counter(
        "etcd_server_proposals_failed_total",
        "Proposals from clients of this member that failed or have an unknown outcome.",
        router::failedProposals);
    counter(
        "etcd_server_read_indexes_failed_total",
        "Linearizable reads that failed while they waited for the read index.",
        router::failedReadBarriers);
    counter(
        "etcd_server_slow_read_indexes_total",
        "Linearizable reads that waited more than 500 ms for the read index.",
        router::slowReadBarriers);
  }

  private void addStore(KvStateMachine state, long quotaBytes) {
    addCaches(state);
    gauge(
        "balsa_state_file_bytes",
        "Size of the state's files and memtables.",
        state.space()::fileBytes);
    gauge(
        "balsa_disk_headroom_bytes",
        "Free disk space above the member's reserve.",
        engine.disk()::headroomBytes);
    gauge(
        "etcd_mvcc_db_total_size_in_bytes",
        "Uncompressed size of the keys and their history, including removed history that is still in the files.",
        state.space()::totalBytes);
    gauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "Uncompressed size of the keys and their history, which the quota limits.",
        state.space()::liveBytes);
    gauge(
        "etcd_server_quota_backend_bytes",
        "Size of the store at which writes are rejected.",
        () -> quotaBytes);
    gauge(
        "etcd_debugging_mvcc_current_revision",
        "Revision of the last applied write.",
        () -> state.events().currentRevision());
    gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Revision of the last compaction.",
        () -> state.events().compactedRevision());
    gauge(
        "balsa_standby_caught_up_timestamp_seconds",
        "Time at which this standby cluster last had all changes of its source; otherwise 0.",
        () -> state.standby().map(at -> at.getCaughtUpMillis() / 1000).orElse(0L));
    GaugeWithCallback.builder()
        .name("balsa_alarm_active")
        .help("Whether any member has raised this alarm.")
        .labelNames("alarm")
        .callback(gauge -> ALARMS.forEach(type -> gauge.call(isActive(state, type), type.name())))
        .register(registry);
  }

  private void addKeys(KvStateMachine state) {
    OperationCounts operations = state.operations();
    counter("etcd_mvcc_put_total", "Written keys.", operations::puts);
    counter("etcd_mvcc_delete_total", "Deleted keys.", operations::deletes);
    counter("etcd_mvcc_range_total", "Range requests, also in transactions.", operations::ranges);
    counter("etcd_mvcc_txn_total", "Executed transactions.", operations::txns);
    Executor scanner = member.runtime().lane("kv-key-total");
    optionalGauge(
        "etcd_debugging_mvcc_keys_total",
        "Number of current keys; absent while they are counted after a start or a snapshot.",
        gauge -> awaitKeys(state.keyTotal(scanner)).ifPresent(keys -> gauge.call(keys)));
  }

  /** Returns the number of keys, or empty if their scan is slow or has failed. */
  private static Optional<Long> awaitKeys(CompletableFuture<Long> keys) {
    return keys.thenApply(Optional::of)
        .completeOnTimeout(Optional.empty(), KEY_SCAN_PATIENCE.toNanos(), TimeUnit.NANOSECONDS)
        .exceptionally(failure -> {
          log.warn("can't count the keys; retrying at the next scrape: {}", failure.toString());
          return Optional.empty();
        })
        .join();
  }

  private static int isActive(KvStateMachine state, AlarmType type) {
    return state.alarms().active().stream().anyMatch(alarm -> alarm.type() == type) ? 1 : 0;
  }

  private void addClientLimits(ClientMemory memory) {
    Map<String, MemoryBudget> budgets =
        Map.of(
            "responses",
            memory.responses(),
            "requests",
            memory.requests(),
            "decoded_requests",
            memory.decodedRequests(),
            "headers",
            memory.headers(),
            "leases",
            memory.leases());
    MemoryPool pool = memory.pool();
    Map<String, Account> accounts =
        Map.of("connections", pool.connections(), "calls", pool.calls(), "watches", pool.watches());
    ofBudgets(
        "balsa_client_memory_bytes",
        "Memory in use for clients.",
        budgets,
        MemoryBudget::used,
        accounts,
        Account::used);
    ofBudgets(
        "balsa_client_memory_max_bytes",
        "Memory that all clients together may use.",
        budgets,
        MemoryBudget::bytesMax,
        accounts,
        Account::currentBytesMax);
    ofBudgets(
        "balsa_client_memory_waiting",
        "Calls that wait for memory.",
        budgets,
        MemoryBudget::waiting,
        accounts,
        account -> 0);
    CounterWithCallback.builder()
        .name("balsa_client_rejections_total")
        .help("Connections and calls that were ended to protect this member.")
        .labelNames("reason")
        .callback(counter ->
            memory
                .rejections()
                .counts()
                .forEach((reason, count) -> counter.call(count, reason.label())))
        .register(registry);
  }

  private void addCaches(KvStateMachine state) {
    GaugeWithCallback.builder()
        .name("balsa_cache_bytes")
        .help("Memory that the caches of the store occupy.")
        .labelNames("kind")
        .callback(gauge -> {
          CacheSizes sizes = state.cacheSizes();
          gauge.call(sizes.blocks(), "blocks");
          gauge.call(sizes.values(), "values");
          gauge.call(sizes.ranges(), "ranges");
        })
        .register(registry);
  }

  private void addLongReads(Scheduler scheduler) {
    gauge(
        "balsa_long_reads_running",
        "Reads of many keys or large responses that are running.",
        () -> scheduler.load().running());
    gauge(
        "balsa_long_reads_waiting",
        "Reads of many keys or large responses that wait for a free thread.",
        () -> scheduler.load().waiting());
    counter(
        "balsa_long_reads_wait_seconds_total",
        "Time that long reads have waited for a free thread.",
        () -> scheduler.load().readWait().toNanos() / 1e9);
    counter(
        "balsa_long_reads_paced_seconds_total",
        "Time that long responses were held back to protect the latency of writes.",
        () -> scheduler.load().sendWait().toNanos() / 1e9);
    gauge(
        "balsa_long_reads_paced_bytes_per_second",
        "The bandwidth that long responses share while they are held back.",
        () -> scheduler.load().bytesPerSecond());
  }

  private void ofBudgets(
      String name,
      String help,
      Map<String, MemoryBudget> budgets,
      ToDoubleFunction<MemoryBudget> ofBudget,
      Map<String, Account> accounts,
      ToDoubleFunction<Account> ofAccount) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames("kind")
        .callback(gauge -> {
          budgets.forEach((kind, budget) -> gauge.call(ofBudget.applyAsDouble(budget), kind));
          accounts.forEach((kind, account) -> gauge.call(ofAccount.applyAsDouble(account), kind));
        })
        .register(registry);
  }

  private void ofNode(
      String name, String help, RequestRouter router, ToDoubleFunction<NodeStatus> value) {
    gauge(name, help, () -> value.applyAsDouble(router.replica().status()));
  }

  private void counter(String name, String help, DoubleSupplier value) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .callback(counter -> counter.call(value.getAsDouble()))
        .register(registry);
  }

  private void gauge(String name, String help, DoubleSupplier value) {
    optionalGauge(name, help, gauge -> gauge.call(value.getAsDouble()));
  }

  private void optionalGauge(
      String name, String help, Consumer<GaugeWithCallback.Callback> report) {
    // Omit the gauge if an embedding application has an older Prometheus library, which reserves
    // the suffix _total for counters.
    if (name.endsWith("_total") && !PrometheusNaming.isValidMetricName(name)) {
      log.warn("omitting {}: set io.prometheus:prometheus-metrics-bom to 1.7.0 or newer", name);
      return;
    }
    GaugeWithCallback.builder().name(name).help(help).callback(report).register(registry);
  }

  private void labelled(String name, String help, String label, String value) {
    Gauge.builder()
        .withoutExemplars()
        .name(name)
        .help(help)
        .labelNames(label)
        .register(registry)
        .labelValues(value)
        .set(1);
  }
}
