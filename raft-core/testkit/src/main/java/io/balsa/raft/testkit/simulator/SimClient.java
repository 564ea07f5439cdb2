package io.balsa.raft.testkit.simulator;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** A client that sends its operations to any node, one at a time and with a timeout. */
final class SimClient<S extends StateMachine<?>> {
  private static final int TIMEOUT_ELECTIONS = 5;

  private final Simulation<S> simulation;
  private final SimWorkload<S> subject;
  private final SplittableRandom random;
  private boolean stopped;
  private boolean busy;

  /** The number of operations since the last success. The client backs off by a millisecond for each. */
  private int attempts;

  /** The number of the current operation. The result of an earlier one, which has timed out, is only checked. */
  private long current;

  SimClient(Simulation<S> simulation, SimWorkload<S> subject, SplittableRandom random) {
    this.simulation = simulation;
    this.subject = subject;
    this.random = random;
  }

  void stop() {
    stopped = true;
  }

  void start() {
    scheduleNext();
  }

  /** Returns whether an operation is pending. */
  boolean isBusy() {
    return busy;
  }

  private void scheduleNext() {
    current++;
    busy = false;
    if (!stopped) {
      long delayNanos =
          1 + random.nextLong(Math.max(simulation.swarm().thinkNanos, attempts++ * World.MILLI));
      simulation.world().after(simulation.pauseLeftNanos() + delayNanos, this::act);
    }
  }

  private void act() {
    if (!stopped) {
      callAnyNode();
    }
  }

  /** Starts a read or a write. */
  void callAnyNode() {
    Optional<SimNode<S>> node = choose();
    if (node.isEmpty()) {
      scheduleNext();
    } else if (random.nextDouble() < simulation.swarm().readShare) {
      read(node.get(), simulation.swarm().leases() && random.nextBoolean());
    } else {
      write(node.get());
    }
  }

  private Optional<SimNode<S>> choose() {
    // A request to a paused node waits until the node resumes, as in a socket's buffer.
    boolean includePaused = random.nextInt(4) == 0;
    boolean atLeader = random.nextBoolean();
    List<SimNode<S>> running = new ArrayList<>(simulation.nodes().size());
    List<SimNode<S>> leaders = new ArrayList<>(0);
    for (SimNode<S> node : simulation.nodes()) { // no stream: called for each operation
      if (node.isRunning() && (includePaused || !node.isPaused())) {
        running.add(node);
        if (atLeader && node.isLeader()) {
          leaders.add(node);
        }
      }
    }
    List<SimNode<S>> choice = leaders.isEmpty() ? running : leaders;
    return choice.isEmpty()
        ? Optional.empty()
        : Optional.of(choice.get(random.nextInt(choice.size())));
  }

  private void scheduleTimeout(Runnable onTimeout) {
    busy = true;
    long operation = current;
    simulation
        .world()
        .after(
            TIMEOUT_ELECTIONS * simulation.swarm().electionNanos,
            () -> {
              if (operation == current) {
                onTimeout.run();
                scheduleNext();
              }
            });
  }

  /** Proposes a command. Fault scenarios and the final checks also call this method directly. */
  void write(SimNode<S> node) {
    long number = simulation.nextNumber();
    Bytes command = chooseCommand(number);
    ClientHistory history = simulation.history();
    long floorBefore = history.floor();
    long operation = current;
    history.proposed(number, command);
    simulation.listener().ifPresent(listener -> listener.proposed(number, command));
    scheduleTimeout(() -> unanswered(number, Coverage.WRITE_UNKNOWN));
    node.requests()
        .propose(
            command,
            outcome -> {
              if (operation == current) {
                finishWrite(number, outcome);
                scheduleNext();
              }
              if (outcome instanceof Outcome.Committed<Object> committed) {
                history.committed(number, floorBefore, committed);
              } else if (outcome instanceof Outcome.Rejected<Object>) {
                history.rejected(number, command);
              }
            });
  }

  private Bytes chooseCommand(long number) {
    Bytes command = subject.command(random, number);
    boolean isRefusable = simulation.swarm().refusals && simulation.features().nextBoolean();
    return isRefusable ? subject.refusable(command) : command;
  }

  private void finishWrite(long number, Outcome<Object> outcome) {
    if (outcome instanceof Outcome.Committed<Object> committed) {
      attempts = 0;
      simulation.reached(Coverage.WRITE_COMMITTED);
      simulation.listener().ifPresent(listener -> report(listener, number, committed.result()));
    } else if (outcome instanceof Outcome.Rejected<Object>) {
      simulation.reached(Coverage.WRITE_REJECTED);
      simulation.listener().ifPresent(listener -> listener.rejected(number));
    } else {
      unanswered(number, Coverage.WRITE_UNKNOWN);
    }
  }

  private static void report(ClientListener listener, long number, Object result) {
    if (result instanceof EntryResult.Refused) {
      listener.rejected(number); // the command had no effect
    } else {
      listener.committed(number, result);
    }
  }

  private void unanswered(long number, Coverage event) {
    simulation.reached(event);
    simulation.listener().ifPresent(listener -> listener.unanswered(number));
  }

  /** @param byLease whether the leader may use its lease */
  void read(SimNode<S> node, boolean byLease) {
    long number = simulation.nextNumber();
    long floorBefore = simulation.history().floor();
    long operation = current;
    simulation.listener().ifPresent(listener -> listener.readStarted(number));
    scheduleTimeout(() -> unanswered(number, Coverage.READ_FAILED));
    node.requests()
        .read(
            new NodeRequests.Reader() {
              @Override
              public void onServed(long appliedIndex) {
                Object value = subject.observe(node.stateMachine(), number);
                if (operation == current) {
                  attempts = 0;
                  simulation.reached(Coverage.READ_SERVED);
                  simulation
                      .listener()
                      .ifPresent(listener -> listener.readCompleted(number, value));
                  scheduleNext();
                }
                simulation.history().read(number, floorBefore, appliedIndex, value);
              }

              @Override
              public void onFailed() {
                if (operation == current) {
                  unanswered(number, Coverage.READ_FAILED);
                  scheduleNext();
                }
              }
            },
            byLease);
  }
}
