package io.balsa.raft.server.divergence;

import io.balsa.raft.comparison.Comparison;
import io.balsa.raft.comparison.ReplicaDigest;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This replica's digest in one round. The apply thread captures it, and a background thread computes it. Thread-safe. */
final class OwnDigest {
  private static final Logger log = LoggerFactory.getLogger(OwnDigest.class);

  final long round;
  final long capturedAt;
  private final long results;
  private final StateMachine<?> machine;
  private final RaftRuntime runtime;

  /** Null once it is used or abandoned, because it may hold a copy of the state. */
  private final AtomicReference<@Nullable LongSupplier> captured = new AtomicReference<>();

  private final AtomicLong costNanos = new AtomicLong();
  private volatile Optional<ReplicaDigest> value = Optional.empty();

  OwnDigest(Comparison begun, int version, StateMachine<?> machine, RaftRuntime runtime) {
    this.round = begun.round();
    this.results = begun.ownResults();
    this.machine = machine;
    this.runtime = runtime;
    this.capturedAt = runtime.nanoTime();
    call(() -> machine.captureDigest(version))
        .ifPresentOrElse(captured::set, () -> finish(Optional.empty()));
  }

  /** Blocks. */
  void compute() {
    LongSupplier state = captured.getAndSet(null);
    if (state != null) {
      finish(call(() -> Optional.of(state.getAsLong())));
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

  private void finish(Optional<Long> state) {
    value =
        Optional.of(
            new ReplicaDigest(results, state.map(OptionalLong::of).orElseGet(OptionalLong::empty)));
  }

  /** A failure would occur on all replicas, so it must stop none. */
  private <T> Optional<T> call(Supplier<Optional<T>> application) {
    long start = runtime.nanoTime();
    try {
      return application.get();
    } catch (RuntimeException | StackOverflowError | OutOfMemoryError e) {
      log.warn(
          "can't digest the state of {}; comparing only its results", machine.describeClass(), e);
      return Optional.empty();
    } finally {
      costNanos.addAndGet(runtime.nanoTime() - start);
    }
  }
}
