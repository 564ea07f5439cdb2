package io.balsa.raft.testkit.simulator;

import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** All clients of a run that use sessions, and the check at its end. */
final class SessionClients {
  private static final int CLIENTS_MAX = 6;
  private static final int OTHERS_MAX = 2;

  private final Simulation<?> simulation;
  private final Runnable check;
  private final SessionLimits limits;
  private final List<SessionClient<?>> clients = new ArrayList<>();

  /** @param check checks the results of the clients after the run */
  private <R> SessionClients(
      Simulation<?> simulation,
      SplittableRandom random,
      SessionClient.Work<R> work,
      Runnable check) {
    this.simulation = simulation;
    this.check = check;
    this.limits = limits(random);
    for (int i = Math.min(1 + random.nextInt(CLIENTS_MAX), simulation.clientsMax()); i > 0; i--) {
      clients.add(new SessionClient<>(simulation, work, limits, random.split()));
    }
  }

  /**
   * Returns the clients with sessions, or empty if the workload has none.
   *
   * @param root the source of their random values, which isn't used if there are no such clients
   */
  static Optional<SessionClients> of(
      Simulation<?> simulation, SimWorkload<?> workload, SplittableRandom root) {
    if (workload instanceof SessionWorkload) {
      LedgerOutcomes ledger = new LedgerOutcomes(simulation);
      SessionClient.Work<Long> work = ledger::propose;
      return Optional.of(new SessionClients(simulation, root.split(), work, ledger::check));
    }
    if (workload instanceof SimSessionWorkload<?, ?> sessions) {
      return Optional.of(ofApplication(simulation, sessions, root.split()));
    }
    return Optional.empty();
  }

  private static <S extends StateMachine<SessionResult<R>>, R> SessionClients ofApplication(
      Simulation<?> simulation, SimSessionWorkload<S, R> workload, SplittableRandom random) {
    SessionCheck<S, R> check = new SessionCheck<>(simulation, workload);
    return new SessionClients(simulation, random, new ApplicationWork<>(workload), check::run);
  }

  /**
   * Returns the maximum number of clients without sessions for this workload. If the application uses sessions, the
   * commands of other clients usually have no effect, so a few of them are enough.
   */
  static int othersMax(SimWorkload<?> workload) {
    return workload instanceof SimSessionWorkload ? OTHERS_MAX : Integer.MAX_VALUE;
  }

  /** Returns the maximum number of clients with sessions for this workload. */
  static int countMax(SimWorkload<?> workload) {
    boolean hasSessions =
        workload instanceof SessionWorkload || workload instanceof SimSessionWorkload;
    return hasSessions ? CLIENTS_MAX : 0;
  }

  /** The work of an application, which usually consists of several commands. */
  private record ApplicationWork<S extends StateMachine<SessionResult<R>>, R>(
      SimSessionWorkload<S, R> workload) implements SessionClient.Work<R> {
    @Override
    public CompletableFuture<?> start(RaftSession<R> session, SplittableRandom random) {
      return workload.work(session, random);
    }

    @Override
    public int thinkFactor() {
      return 4;
    }
  }

  /** Returns limits that are tight enough for sessions to expire, to wait for room, and to lose old results. */
  private SessionLimits limits(SplittableRandom random) {
    long ttlNanos = simulation.swarm().electionNanos * (2 + random.nextInt(6));
    int sessionsMax = 1 + random.nextInt(8 * CLIENTS_MAX);
    return new SessionLimits(
        Duration.ofNanos(ttlNanos),
        sessionsMax,
        1 + random.nextInt(8),
        random.nextBoolean() ? 1_000 : Long.BYTES * random.nextInt(4));
  }

  void start() {
    clients.forEach(SessionClient::start);
  }

  void stop() {
    clients.forEach(SessionClient::stop);
  }

  /** Returns whether all work is done and all sessions have ended. */
  boolean isIdle() {
    return clients.stream().allMatch(SessionClient::isIdle);
  }

  void awaitExpiry() {
    simulation.sessionExpiry().awaitExpiry(limits.ttl().toNanos());
  }

  void check() {
    check.run();
  }
}
