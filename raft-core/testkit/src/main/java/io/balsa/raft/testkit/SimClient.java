package io.balsa.raft.testkit;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.testkit.machine.ApplicationRun;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.random.RandomGenerator;

/**
 * A simulated process with a {@link RaftClient}, from its start to its crash. Its code may make the library's blocking calls.
 * For anything else that takes time, use the methods of this class: a real wait would stop the whole simulation.
 */
public final class SimClient {
  private static final long INTERRUPT_CHECK_NANOS = 250 * World.MILLI;

  private final SimProcess process;
  private final RaftClient client;
  private final ApplicationRun run;

  /** The clients that are running a program or a step, with one element for each such execution. Shared by all clients. */
  private final List<SimClient> busy;

  /** The code of a process. The process lives on when it returns, with its subscribers and workers. */
  @FunctionalInterface
  public interface Program {
    /** @throws Exception fails the run, unless a fault explains it: after a timeout, the process exits and starts again */
    void run(SimClient process) throws Exception;
  }

  /** A part of a program that is repeated. */
  @FunctionalInterface
  public interface Step {
    /** @throws Exception fails the run, unless a fault explains it: after a timeout, the next step follows */
    void run() throws Exception;
  }

  SimClient(SimProcess process, RaftClient client, ApplicationRun run, List<SimClient> busy) {
    this.process = process;
    this.client = client;
    this.run = run;
    this.busy = busy;
  }

  void start(Program program) {
    if (!attempt(() -> program.run(this))) {
      process.crash();
    }
  }

  public RaftClient client() {
    return client;
  }

  /** Returns the name of the program with a number, such as {@code worker-2}. It stays the same after a restart. */
  public String name() {
    return process.host();
  }

  /** Returns random numbers that the seed determines. */
  public RandomGenerator random() {
    return process.random();
  }

  /** Returns false after the crash of this process. */
  public boolean isAlive() {
    return process.isAlive();
  }

  /** Repeats a step in the background, with random pauses of this mean length, until the faults end. Doesn't block. */
  public void repeat(Duration meanPause, Step step) {
    Duration pause = Duration.ofNanos(random().nextLong(2 * meanPause.toNanos() + 1));
    process
        .io()
        .schedule(
            pause,
            () ->
                process.spawn(() -> {
                  var _ = run.hasLoad() && attempt(step);
                  repeat(meanPause, step);
                }));
  }

  /** Blocks while virtual time passes. Notices an interrupt within a quarter of a second. */
  public void sleep(Duration duration) throws InterruptedException {
    for (long left = duration.toNanos(); left > 0; left -= INTERRUPT_CHECK_NANOS) {
      process.world().sleep(Math.min(left, INTERRUPT_CHECK_NANOS));
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  /** Like {@link CompletableFuture#join}, while virtual time passes. */
  @CanIgnoreReturnValue
  public <T> T join(CompletableFuture<T> future) {
    return process.join(future);
  }

  private boolean attempt(Step step) {
    busy.add(this);
    try {
      step.run();
      return true;
    } catch (Exception e) {
      Throwable cause = e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
      if (isAlive() && !isCausedByFault(cause)) {
        process.world().fail(cause);
      }
      return false;
    } finally {
      busy.remove(this);
    }
  }

  private static boolean isCausedByFault(Throwable failure) {
    return failure instanceof ReadFailedException
        || (failure instanceof SessionException ended
            && ended.reason() != SessionException.Reason.REFUSED
            && ended.reason() != SessionException.Reason.TOO_LARGE);
  }
}
