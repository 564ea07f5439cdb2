package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The workload of a {@link DurableStateMachine} that keeps its state in a directory. A class can implement both this
 * interface and {@link SimSessionWorkload}.
 *
 * <p>Each node has a real, temporary directory. If its process is killed, the node restarts with the files as they were at
 * that moment. After a power failure, it restarts with the files as they were after its last {@link
 * DurableStateMachine#flush}. Writes during {@code close} never survive. The simulator can't see a missing {@code fsync}.
 *
 * @param <S> the state machine, which must be durable
 */
public interface SimDurableWorkload<S extends StateMachine<?>> extends SimWorkload<S> {
  /**
   * Returns a workload whose reads return the whole state, so that the simulator checks all of it.
   *
   * @param commands returns a command that contains its second argument, which identifies the write; see {@link #command}
   */
  static <S extends DurableStateMachine<?>> SimDurableWorkload<S> of(
      Function<Path, S> opener, BiFunction<SplittableRandom, Long, Bytes> commands) {
    return new CommandWorkload<>(opener, commands);
  }

  /** Like {@link #of}, but further clients send the commands in sessions, and repeat them. */
  static <R> SimDurableWorkload<SessionStateMachine<R>> withSessions(
      Function<Path, DurableStateMachine<R>> opener,
      SessionStateMachine.ResultCodec<R> codec,
      BiFunction<SplittableRandom, Long, Bytes> commands) {
    return new CommandWorkload.InSessions<>(
        directory -> SessionStateMachine.of(opener.apply(directory), codec), commands);
  }

  /**
   * Opens the state in the directory. Called at each start of a node, and with an empty directory for each replay of the log.
   *
   * @throws Exception if the state can't be recovered, which fails the run
   */
  S open(Path directory) throws Exception;

  /** The simulator calls {@link #open} instead. */
  @Override
  default S create() {
    throw new UnsupportedOperationException("a durable state machine needs a directory");
  }
}
