package io.balsa.raft.server;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.locks.JobLeaseMachine;
import io.balsa.raft.server.locks.OriginText;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand.Action;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionException.Reason;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Leases for scheduled jobs, in a group of their own. Unlike a lock, a lease outlives its holder's process,
 * and has no fencing token. Thread-safe; no method blocks. The futures fail like those of {@link RaftGroup#propose(Bytes)}.
 *
 * <p>The replicas measure the durations by their monotonic clocks. A lease ends up to 100 ms late. While it is held, the
 * time during which the group is down doesn't count. Once it is released, it also ends by the leader's time of day. A group has at most 10,000 leases, whose jobs and holders have at most 1,024 characters.
 *
 * <p>A recovery or restore may have lost any lease. It counts as an acquisition of every job, by a holder that crashes at once.
 * Earlier leases can't be extended.
 */
public final class JobLeases {
  private static final Duration CLEANUP_TIMEOUT = Duration.ofDays(1);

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
   * Acquires a job's lease. Returns false if another holder has it. If the future fails, the job doesn't stay locked: the client
   * ends the lease as soon as it reaches the group again.
   *
   * @param holder is unique to this call, such as a UUID
   * @param atMost the time after which the lease ends without a release
   * @param atLeast the time for which the lease outlasts a release
   * @throws IllegalArgumentException unless 0 ≤ atLeast ≤ atMost
   */
  public CompletableFuture<Boolean> acquire(
      String job, String holder, Duration atMost, Duration atLeast) {
    RaftRuntime.Origin origin = group.client().runtime().origin();
    JobCommand.Builder command =
        command(Action.ACQUIRE, job, holder, atMost, atLeast)
            .setHost(OriginText.encode(origin.host()))
            .setPid(origin.pid())
            .setThread(OriginText.encode(origin.thread()));
    return send(
        command,
        failure -> {
          if (failure.mayBeApplied()) {
            cleanUp(command(Action.EXTEND, job, holder, Duration.ZERO, Duration.ZERO));
          }
        });
  }

  /** Replaces both durations of {@link #acquire}, which count from now. Returns false if the holder's lease has ended. */
  public CompletableFuture<Boolean> extend(
      String job, String holder, Duration atMost, Duration atLeast) {
    return send(command(Action.EXTEND, job, holder, atMost, atLeast), _ -> {});
  }

  /**
   * Ends a lease now, or once its {@code atLeast} duration has passed. Returns false if the holder's lease has already ended. If
   * the future fails, the client keeps trying.
   */
  public CompletableFuture<Boolean> release(String job, String holder) {
    JobCommand.Builder command = command(Action.RELEASE, job, holder, Duration.ZERO, Duration.ZERO);
    return send(
        command,
        failure -> {
          if (failure.reason() == Reason.TIMED_OUT || failure.reason() == Reason.EXPIRED) {
            cleanUp(command);
          }
        });
  }

  /** Runs {@code onFailure} before the future fails, so that its commands precede the caller's next ones. */
  private CompletableFuture<Boolean> send(
      JobCommand.Builder command, Consumer<SessionException> onFailure) {
    return propose(command, group.client().timeout(), onFailure)
        .thenApply(JobLeaseMachine.GRANTED::equals);
  }

  /** Sends a command that ends a lease whose job doesn't run, and repeats it if its session expires during an outage. */
  private void cleanUp(JobCommand.Builder command) {
    var _ =
        propose(
            command,
            CLEANUP_TIMEOUT,
            failure -> {
              if (failure.reason() == Reason.EXPIRED) {
                cleanUp(command);
              }
            });
  }

  private CompletableFuture<Bytes> propose(
      JobCommand.Builder command, Duration timeout, Consumer<SessionException> onFailure) {
    return group
        .propose(Protobuf.encode(command), timeout)
        .whenComplete((result, failure) -> {
          if (failure != null && Failures.unwrap(failure) instanceof SessionException failed) {
            onFailure.accept(failed);
          }
        });
  }

  private static JobCommand.Builder command(
      Action action, String job, String holder, Duration atMost, Duration atLeast) {
    if (atLeast.isNegative() || atLeast.compareTo(atMost) > 0) {
      throw new IllegalArgumentException(
          "atLeast must be between 0 and atMost (" + atMost + "), but was " + atLeast);
    }
    return JobCommand.newBuilder()
        .setAction(action)
        .setJob(job)
        .setHolder(holder)
        .setAtMostMillis(TimeUnit.MILLISECONDS.convert(atMost))
        .setAtLeastMillis(TimeUnit.MILLISECONDS.convert(atLeast));
  }
}
