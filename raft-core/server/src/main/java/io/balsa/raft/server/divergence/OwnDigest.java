package io.balsa.raft.server.divergence;

import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.comparison.ComparisonCommand.Begin;
import io.balsa.raft.comparison.ReplicaDigest;
import io.balsa.raft.comparison.ReplicaDigest.Kind;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This replica's digest in one round of comparing the group's replicas. The apply thread captures it, and a background thread
 * computes it. Thread-safe.
 */
final class OwnDigest {
  private static final Logger log = LoggerFactory.getLogger(OwnDigest.class);

  final long round;
  final long capturedAt;
  private final long results;
  private final StateMachine<?> machine;
  private final RaftRuntime runtime;

  /** Computes the digest of the captured state. Null once it is used or abandoned, because it may hold a copy of the state. */
  private final AtomicReference<@Nullable LongSupplier> captured = new AtomicReference<>();

  private final AtomicLong costNanos = new AtomicLong();
  private volatile Optional<ReplicaDigest> value = Optional.empty();

  /** The time from capturing this state until any replica first reported its digest for this round; empty until then. */
  private volatile OptionalLong firstReportNanos = OptionalLong.empty();

  OwnDigest(Comparison begun, Begin begin, StateMachine<?> machine, RaftRuntime runtime) {
    this.round = begun.round();
    this.results = begun.ownResults();
    this.machine = machine;
    this.runtime = runtime;
    this.capturedAt = runtime.nanoTime();
    call(() -> capture(begin));
  }

  private Optional<ReplicaDigest> capture(Begin begin) {
    OptionalLong writes = begin.needsContent() ? OptionalLong.empty() : machine.digestWrites();
    if (writes.isPresent()) {
      return digest(writes, Kind.WRITES);
    }
    Optional<LongSupplier> state = machine.captureDigest(begin.version());
    state.ifPresent(captured::set);
    return state.isPresent() ? Optional.empty() : digest(OptionalLong.empty(), Kind.CONTENT);
  }

  /** Computes the digest of the captured state, unless it was abandoned. Blocks. */
  void compute() {
    LongSupplier state = captured.getAndSet(null);
    if (state != null) {
      call(() -> digest(OptionalLong.of(state.getAsLong()), Kind.CONTENT));
    }
  }

  void abandon() {
    captured.set(null);
  }

  /** Returns empty until the digest is computed. */
  Optional<ReplicaDigest> value() {
    return value;
  }

  long costNanos() {
    return costNanos.get();
  }

  void onReportSeen() {
    if (firstReportNanos.isEmpty()) {
      firstReportNanos = OptionalLong.of(runtime.nanoTime() - capturedAt);
    }
  }

  /**
   * Returns how long a replica should need to compute its digest: as long as this replica did or, until it has finished, as long
   * as the fastest replica did.
   */
  long expectedNanos() {
    return value.isPresent() ? costNanos() : firstReportNanos.orElse(0);
  }

  private Optional<ReplicaDigest> digest(OptionalLong state, Kind kind) {
    return Optional.of(new ReplicaDigest(results, state, kind));
  }

  /**
   * Runs and times a step that may produce the digest. A failure is only logged and recorded in the digest, because it would
   * otherwise stop all replicas.
   */
  private void call(Supplier<Optional<ReplicaDigest>> step) {
    long start = runtime.nanoTime();
    Optional<ReplicaDigest> outcome;
    try {
      outcome = step.get();
    } catch (CancellationException e) {
      outcome = Optional.empty();
    } catch (RuntimeException | VirtualMachineError | AssertionError | LinkageError e) {
      log.warn(
          "can't digest the state of {}; comparing only its results", machine.describeClass(), e);
      outcome = digest(OptionalLong.empty(), Kind.FAILED);
    }
    costNanos.addAndGet(runtime.nanoTime() - start);
    value = outcome;
  }
}
