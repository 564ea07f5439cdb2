package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * The state machine that the simulator replicates, and its workload. Implement this interface to test your own state machine with
 * crashes, torn writes, snapshots and partitions. If its clients use sessions, see {@link SimSessionWorkload}. If it
 * stores its state on disk, see {@link SimDurableWorkload}.
 *
 * <p>The state machine itself is the reference: each replica must return the same results as a single instance that applies the
 * committed log from beginning to end.
 *
 * @param <S> the state machine. It must be deterministic. If it is {@link AutoCloseable}, the simulator closes it
 */
public interface SimWorkload<S extends StateMachine<?>> {
  /** Returns a new, empty state machine. The simulator calls this method at each start of a node. */
  S create();

  /**
   * Returns a command for a client to propose.
   *
   * @param number a unique number. The returned command must be unique, too, for example because it contains this
   *     number
   */
  Bytes command(SplittableRandom random, long number);

  /**
   * Returns a variant of the command that the state machine refuses in some states. Some runs propose such commands. By
   * default, returns the command itself.
   */
  default Bytes refusable(Bytes command) {
    return command;
  }

  /**
   * Returns the result of a read. The result must depend only on the state and the number, and must implement
   * {@code equals}.
   *
   * @param number a unique number
   */
  Object observe(S stateMachine, long number);

  /**
   * Returns a value that is equal for equal states, such as a hash of all rows or the results of queries. It must not change
   * afterwards. By default, returns {@link DurableStateMachine#checksum}, or else a checksum of a snapshot. Override this
   * method if that can differ for equal states.
   */
  default Object digest(S stateMachine) {
    OptionalLong checksum =
        stateMachine instanceof DurableStateMachine<?> durable
            ? durable.checksum()
            : OptionalLong.empty();
    return checksum.isPresent() ? checksum : States.checksum(States.capture(stateMachine));
  }
}
