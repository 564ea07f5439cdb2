package io.balsa.raft.server;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.locks.JobLeaseMachine;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand.Action;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Leases for scheduled jobs, in a group of their own. Unlike a lock, a lease outlives its holder's process,
 * and has no fencing token. Thread-safe; no method blocks. The futures fail like those of {@link RaftGroup#propose(Bytes)}.
 *
 * <p>The replicas measure the durations by their monotonic clocks. A lease ends up to 100 ms late, and later after restarts. A group
 * has at most 10,000 leases, whose jobs and holders have at most 1,024 characters.
 *
 * <p>A recovery or restore may have lost any lease. It counts as an acquisition of every job, by a holder that crashes at once.
 * Earlier leases can't be extended.
 */
public final class JobLeases {
  private final RaftGroup group;

  private JobLeases(RaftGroup group) {
    this.group = group;
  }

  /** Returns the state machine for {@link RaftServer.Builder#group}. Don't wrap it, or its leases never expire. */
  public static Function<Path, StateMachine<Bytes>> hosting() {
    return directory -> new JobLeaseMachine();
  }

  /** Returns the leases in a group whose servers are {@link #hosting} them. */
  public static JobLeases of(RaftGroup group) {
    return new JobLeases(group);
  }

  /**
   * Acquires a job's lease. Returns false if another holder has it.
   *
   * @param holder is unique to this call, such as a UUID
   * @param atMost the time after which the lease ends without a release
   * @param atLeast the time for which the lease outlasts a release
   * @throws IllegalArgumentException unless 0 ≤ atLeast ≤ atMost
   */
  public CompletableFuture<Boolean> acquire(
      String job, String holder, Duration atMost, Duration atLeast) {
    return send(Action.ACQUIRE, job, holder, atMost, atLeast);
  }

  /** Replaces both durations of {@link #acquire}, which count from now. Returns false if the holder's lease has ended. */
  public CompletableFuture<Boolean> extend(
      String job, String holder, Duration atMost, Duration atLeast) {
    return send(Action.EXTEND, job, holder, atMost, atLeast);
  }

  /** Ends a lease now, or once its {@code atLeast} duration has passed. Returns false if the holder's lease has already ended. */
  public CompletableFuture<Boolean> release(String job, String holder) {
    return send(Action.RELEASE, job, holder, Duration.ZERO, Duration.ZERO);
  }

  private CompletableFuture<Boolean> send(
      Action action, String job, String holder, Duration atMost, Duration atLeast) {
    if (atLeast.isNegative() || atLeast.compareTo(atMost) > 0) {
      throw new IllegalArgumentException(
          "atLeast must be between 0 and atMost (" + atMost + "), but was " + atLeast);
    }
    JobCommand command =
        JobCommand.newBuilder()
            .setAction(action)
            .setJob(job)
            .setHolder(holder)
            .setAtMostMillis(TimeUnit.MILLISECONDS.convert(atMost))
            .setAtLeastMillis(TimeUnit.MILLISECONDS.convert(atLeast))
            .build();
    return group
        .propose(Bytes.wrap(command.toByteArray()))
        .thenApply(JobLeaseMachine.GRANTED::equals);
  }
}
