package io.balsa.kv.simulator.lease;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.NodeStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Checks that no lease ends early, that every abandoned lease ends, and that keys end together with their lease. */
public final class LeaseOracle implements Workload, MemberListener {
  /** The run waits for the end of all leases with at most this TTL. */
  public static final int SHORT_TTL_SECONDS = 3;

  /** The keys that only the end of a lease deletes. */
  static final ByteString PREFIX = ByteString.copyFromUtf8("lease/");

  private static final String KEYS = "KeysEndWithTheirLease";

  /** How late a lease may expire. Covers the leader's tick, its pause after a failed expiry, and the commit. */
  private static final long EXPIRY_DELAY_NANOS_MAX = 1_500 * MILLI;

  private final StoreRun run;
  private final History history;
  private final LeaseLedger ledger;
  private final LeaseResponses responses;

  /**
   * Whether no clock drifts or jumps in this run. Only then is an early expiry an error, because the leader's clock measures the
   * TTL.
   */
  private final boolean hasExactClocks;

  /** The term of a stable leader that may let leases expire; 0 if there is none. */
  private long stableTerm;

  private long stableSinceNanos;
  private long stalledUntilNanos;

  /** The commit index of each process, also of those that have ended since they answered a renewal. */
  private final List<LongSupplier> commitIndexes = new ArrayList<>();

  private LeaseOracle(StoreRun run) {
    this.run = run;
    this.history = run.cluster().history();
    this.ledger = new LeaseLedger(run.world(), this::onEnded);
    this.responses = new LeaseResponses(run, ledger, this);
    this.hasExactClocks = run.enables("exact-clocks", 75);
    if (hasExactClocks) {
      run.exclude(List.of("clock-drift"));
    }
  }

  /** Returns the oracle of a run, and adds it if necessary. For the constructors of workloads. */
  public static LeaseOracle of(StoreRun run) {
    if (run.find(LeaseOracle.class).isEmpty()) {
      run.add(new LeaseOracle(run));
    }
    return run.get(LeaseOracle.class);
  }

  public LeaseLedger ledger() {
    return ledger;
  }

  @Override
  public void start() {
    run.cluster().addListener(ledger);
    run.cluster().addListener(this);
    run.cluster().clients().observe(responses);
    history.addListener((revision, events) -> events.forEach(this::checkKey));
    run.every(250 * MILLI, this::checkLiveness);
    run.every(100 * MILLI, () -> ledger.existing().forEach(this::checkCheckpoint));
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    commitIndexes.add(() -> engine.context().node().status().commitIndex());
  }

  /** Records that all leases have their full TTL from now on. */
  public void promiseAll() {
    ledger.existing().forEach(lease -> promise(lease, run.now()));
  }

  /** Announces a stall after the faults have ended. No leader is stable meanwhile. */
  public void onStall(long nanos) {
    stalledUntilNanos = run.now() + nanos;
  }

  void promise(Incarnation lease, long fromNanos) {
    lease.promisedNanos = Math.max(lease.promisedNanos, fromNanos + lease.ttlSeconds * SECOND);
    lease.renewedNanos = run.now();
    lease.promisedAtIndex =
        commitIndexes.stream().mapToLong(LongSupplier::getAsLong).max().orElse(0);
    if (lease.hasExpired) {
      checkEnd(lease, lease.endNanos, lease.promisedNanos);
    }
  }

  void checkEnd(Incarnation lease, long endNanos, long promisedNanos) {
    run.check(
        !hasExactClocks || endNanos >= promisedNanos,
        "NoLeaseEndsEarly",
        "%s can end at %d ms, but was promised until %d ms",
        lease,
        endNanos / MILLI,
        promisedNanos / MILLI);
  }

  /**
   * Checks that the lease's checkpoint wouldn't let it expire early. A new leader may continue from that checkpoint at any time,
   * after applying all committed entries.
   */
  private void checkCheckpoint(Incarnation lease) {
    if (ledger.newestIndex() < lease.promisedAtIndex) {
      return;
    }
    lease.checkpointMillis.ifPresent(
        millis -> checkEnd(lease, run.now() + millis * MILLI, lease.promisedNanos));
  }

  private void onEnded(Incarnation lease) {
    run.reach(lease.hasExpired ? "lease expired" : "lease revoked");
    if (lease.hasExpired) {
      checkEnd(lease, lease.endNanos, lease.promisedNanos);
    }
    if (ledger.find(lease.id).isEmpty()) {
      checkNoKeys(lease.id, history.revision());
    }
  }

  private void checkKey(Event event) {
    KeyValue kv = event.getKv();
    if (!kv.getKey().startsWith(PREFIX)) {
      return;
    }
    if (event.getType() == Event.EventType.DELETE) {
      long lease = event.getPrevKv().getLease();
      run.check(
          ledger.endedSince(lease, run.now()),
          KEYS,
          "revision %d deletes a key of lease %x, which hasn't ended",
          kv.getModRevision(),
          lease);
      checkNoKeys(lease, kv.getModRevision());
    } else {
      run.check(
          kv.getLease() == 0 || ledger.existedSince(kv.getLease(), run.now()),
          KEYS,
          "revision %d attaches a key to lease %x, which doesn't exist",
          kv.getModRevision(),
          kv.getLease());
    }
  }

  private void checkNoKeys(long lease, long revision) {
    run.check(
        keys(lease, revision).isEmpty(),
        KEYS,
        "lease %x has ended, but has keys at revision %d",
        lease,
        revision);
  }

  List<ByteString> keys(long lease, long revision) {
    KeySpan span = KeySpan.ofPrefix(PREFIX);
    return history.range(span.key(), span.end(), revision).stream()
        .filter(kv -> kv.getLease() == lease)
        .map(KeyValue::getKey)
        .toList();
  }

  private void checkLiveness() {
    long term =
        run.cluster()
            .leader()
            .filter(run::isStable)
            .flatMap(SimCluster::status)
            .map(NodeStatus::term)
            .orElse(0L);
    if (term == 0 || run.now() < stalledUntilNanos || term != stableTerm) {
      stableTerm = term;
      stableSinceNanos = run.now();
      return;
    }
    responses.checkAnswered(stableSinceNanos);
    for (Incarnation lease : ledger.existing()) {
      long idleNanos = run.now() - Math.max(stableSinceNanos, lease.renewedNanos);
      run.check(
          idleNanos < lease.ttlSeconds * SECOND + run.electionNanos() + EXPIRY_DELAY_NANOS_MAX,
          "AbandonedLeasesEnd",
          "%s exists after %d ms with a stable leader and without a renewal",
          lease,
          idleNanos / MILLI);
    }
  }

  @Override
  public Optional<String> unsettled() {
    return ledger.existing().stream()
        .filter(lease -> lease.ttlSeconds <= SHORT_TTL_SECONDS)
        .findFirst()
        .map(lease -> "the end of " + lease);
  }
}
