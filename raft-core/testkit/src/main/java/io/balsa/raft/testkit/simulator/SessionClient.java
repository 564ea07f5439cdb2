package io.balsa.raft.testkit.simulator;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A client process that uses several sessions in succession. It proposes commands to any node and can have several
 * commands in flight. The process may pause for a long time, or abandon a session without closing
 * it.
 */
final class SessionClient<R> implements RaftSession.Timer {
  /** What the client does in its session. */
  interface Work<R> {
    /** Starts a piece of work. See {@link SimSessionWorkload#work}. */
    CompletableFuture<?> start(RaftSession<R> session, SplittableRandom random);

    /** Returns how many times longer than a client without a session the client waits between two pieces of work. */
    default int thinkFactor() {
      return 1;
    }
  }

  /** The maximum timeout of an attempt. Some timeouts are so short that a retry can overtake the previous attempt. */
  private static final int TIMEOUT_ELECTIONS = 5;

  /** The maximum number of commands that wait in the session. More could take too long after all faults have ended. */
  private static final int QUEUED_MAX = 5;

  private final Simulation<?> simulation;
  private final Work<R> work;
  private final SessionLimits limits;
  private final SplittableRandom random;

  private final boolean stalls;

  private @Nullable RaftSession<R> session;
  private CompletableFuture<?> opening = CompletableFuture.completedFuture(null);
  private boolean stopped;

  private int pendingWork;

  /** The time at which a long pause of the process ends. No timer fires during the pause. */
  private long stalledUntil;

  SessionClient(
      Simulation<?> simulation, Work<R> work, SessionLimits limits, SplittableRandom random) {
    this.simulation = simulation;
    this.work = work;
    this.limits = limits;
    this.random = random;

    this.stalls = random.nextBoolean();
  }

  void start() {
    scheduleNext();
  }

  /** Stops proposing commands and closes the session. Commands in flight still receive their outcomes. */
  void stop() {
    stopped = true;
    stalledUntil = 0;
    opening.cancel(false);
    endSession();
  }

  boolean isIdle() {
    return pendingWork == 0 && (session == null || session.ended().isDone());
  }

  private void scheduleNext() {
    simulation
        .world()
        .after(1 + random.nextLong(work.thinkFactor() * simulation.swarm().thinkNanos), this::act);
  }

  private void act() {
    if (stopped) {
      return;
    }

    if (stalls && random.nextInt(200) == 0) {
      stalledUntil = simulation.world().now() + random.nextLong(2 * limits.ttl().toNanos());
    }
    int choice = random.nextInt(300);
    if (session == null || session.ended().isDone()) {
      open();
    } else if (choice == 0) {
      session.abandon();
    } else if (choice == 1) {
      endSession();
    } else if (pendingWork < limits.commandsMax() + QUEUED_MAX) {
      startWork(session);
    }
    scheduleNext();
  }

  private void open() {
    if (opening.isDone()) {
      CompletableFuture<RaftSession<R>> opened =
          RaftSession.open(this::proposeAnywhere, limits, this);
      opening = opened;
      var _ = opened.thenAccept(open -> session = open);
    }
  }

  private void endSession() {
    if (session != null) {
      var _ = session.close();
    }
  }

  private void startWork(RaftSession<R> openSession) {
    pendingWork++;
    var _ =
        work.start(openSession, random)
            .whenComplete((result, failure) -> {
              pendingWork--;
              if (failure != null && !(unwrap(failure) instanceof SessionException)) {
                fail(openSession, unwrap(failure));
              }
            });
  }

  private static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? unwrap(cause) : failure;
  }

  /** Fails the run in an event of its own, because a future would catch the exception. */
  private void fail(RaftSession<R> failed, Throwable cause) {
    simulation
        .world()
        .after(
            1,
            () -> {
              throw new ApplicationFailure("a client has failed in session " + failed.id(), cause);
            });
  }

  // ---- The timer and transport of the session

  @Override
  public long nanoTime() {
    return simulation.world().now();
  }

  @Override
  public void after(long nanos, Runnable task) {
    long now = simulation.world().now();
    simulation.world().after(Math.max(nanos, stalledUntil - now), task);
  }

  private CompletableFuture<Outcome<SessionResult<R>>> proposeAnywhere(Bytes attempt) {
    CompletableFuture<Outcome<SessionResult<R>>> future = new CompletableFuture<>();
    long sentAt = simulation.world().now();
    var _ =
        future.thenAccept(
            outcome -> simulation.sessionExpiry().onOutcome(attempt, sentAt, outcome));
    choose().ifPresent(node -> propose(attempt, node, future));
    simulation
        .world()
        .after(
            1 + random.nextLong(TIMEOUT_ELECTIONS * simulation.swarm().electionNanos),
            () -> future.complete(new Outcome.Unknown<>()));
    return future;
  }

  /**
   * Returns a random running node. After {@link #stop}, returns the leader, so that all commands in flight can
   * complete.
   */
  private Optional<SimNode<?>> choose() {
    List<SimNode<?>> running = new ArrayList<>();
    for (SimNode<?> node : simulation.nodes()) {
      if (node.isRunning() && !node.isPaused() && (!stopped || node.isLeader())) {
        running.add(node);
      }
    }
    return running.isEmpty()
        ? Optional.empty()
        : Optional.of(running.get(random.nextInt(running.size())));
  }

  private void propose(
      Bytes attempt, SimNode<?> node, CompletableFuture<Outcome<SessionResult<R>>> future) {
    long number = simulation.history().attempted(simulation.nextNumber(), attempt);
    long floorBefore = simulation.history().floor();
    node.requests()
        .propose(
            attempt,
            outcome -> {
              if (!future.isDone()) {
                answer(number, floorBefore, outcome, future);
              }
            });
  }

  @SuppressWarnings("unchecked") // the state machine's results have this type
  private void answer(
      long number,
      long floorBefore,
      Outcome<Object> outcome,
      CompletableFuture<Outcome<SessionResult<R>>> future) {
    if (outcome instanceof Outcome.Committed<Object> committed) {
      simulation.history().committed(number, floorBefore, committed);
      SessionResult<R> result = (SessionResult<R>) committed.result();
      count(result);
      future.complete(new Outcome.Committed<>(committed.id(), result));
    } else if (outcome instanceof Outcome.Rejected<Object> rejected) {
      future.complete(new Outcome.Rejected<>(rejected.reason(), rejected.leader()));
    } else {
      future.complete(new Outcome.Unknown<>());
    }
  }

  private void count(SessionResult<R> result) {
    if (result instanceof SessionResult.Applied) {
      simulation.reached(Coverage.SESSION_APPLIED);
    } else if (result instanceof SessionResult.Expired) {
      simulation.reached(Coverage.SESSION_EXPIRED);
    } else if (result instanceof SessionResult.ResultEvicted) {
      simulation.reached(Coverage.SESSION_RESULT_EVICTED);
    }
  }
}
