package io.balsa.raft.spi;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * The replicated state. It must be deterministic: the same entries must produce the same results on every node.
 *
 * <p>All methods are called on the apply thread, one at a time, except {@link #validate}, {@link #version}, {@link #requiredVersion}, {@link #callersSince} and
 * {@link DurableStateMachine#flush}. Each call sees the effects of the previous ones, so the state needs no lock. The host
 * can replace the apply thread between two calls, and can run the state machines of different groups at the same time.
 *
 * <p><b>Exceptions.</b> A state machine refuses a command with a {@link CommandRefusedException}. Any other exception
 * stops this replica of the group, because its state may be incomplete. The cause may be local, such as a failed disk,
 * too little memory, or an older version of the state machine. If the command itself is the cause, it stops the group
 * on every node. Other groups of the same {@link io.balsa.raft.RaftHost} continue.
 *
 * <p><b>Full disks.</b> A state machine that stores its state on disk may throw a
 * {@link io.balsa.raft.model.StorageException.Retryable} from {@link #apply}, {@link #applyAll} or {@link #restore}.
 * The node then waits for space and repeats the call, but without the commands that already have a result. Other groups
 * of the host continue.
 *
 * @param <R> the result of a command
 */
public interface StateMachine<R> {
  /**
   * Receives the context of all later commands, which tells their time and takes their events. Keep it in a field. A state
   * machine that wraps another one must forward the call.
   *
   * <p>A {@code RaftServer} or a {@code SessionStateMachine} calls this method before the first command, on the thread that
   * opens the replica. A {@code RaftNode} alone doesn't. With a context, each call of {@link #applyAll} has at most one
   * command. {@link DurableStateMachine.SessionRows#atomically} then combines the writes of a batch.
   */
  default void attach(CommandContext context) {}

  /**
   * Checks a command before it is proposed. If this method throws an exception, the command never reaches the log, and
   * the proposal completes with {@link io.balsa.raft.Outcome.Refused}. Check everything here that depends only on the
   * command, such as its format. By default, this method accepts every command.
   *
   * <p>Called only on the node that proposes the command, on the calling thread, and concurrently with all other
   * methods. It must therefore not access the state.
   */
  default void validate(Bytes command) {}

  /**
   * Returns the version of this code: a constant that isn't negative. Raise it with each release that adds commands. A new
   * group begins with the lowest version of its members, and {@link io.balsa.raft.RaftNode#finalizeUpgrade} raises it. A node below
   * its group's version stops, and can't be started. Called on any thread.
   */
  default int version() {
    return 0;
  }

  /**
   * Returns the first {@link #version} that can apply the command. Until the group has this version,
   * the proposal completes with {@link io.balsa.raft.Outcome.Refused}, which names the older members.
   *
   * <p>Called after {@link #validate}, under the same rules, unless the version is 0.
   */
  default int requiredVersion(Bytes command) {
    return 0;
  }

  /**
   * Returns the {@link #version} that has begun to use {@link CommandContext#caller}: a constant, and empty by default. Once the group
   * has finalized this version, a {@code RaftServer} records the callers in the log. Code of a lower version may be unable to read
   * such entries, so for an existing group, return a version that no earlier release had. A state machine that wraps another one must
   * forward the call. Called on any thread.
   */
  default OptionalInt callersSince() {
    return OptionalInt.empty();
  }

  /**
   * Reports the group's finalized {@link #version} for the following commands and captures. Until the first call, it is 0. All
   * replicas receive a new version at the same position of the log, between two calls of {@link #applyAll}. The node repeats
   * the call after a start and after {@link #restore}, so the state needn't contain the version.
   *
   * <p>Override this method to keep snapshots readable for the former release. Commands can also ask
   * {@link CommandContext#version}. A state machine that wraps another one must forward the call.
   */
  default void onVersionFinalized(int version) {}

  /**
   * Throws an exception if {@link #onVersionFinalized} would now fail for this code's {@link #version}. Such a failure would stop all replicas
   * when they can no longer go back, whereas this one only prevents the finalization. Runs outside of the log, so it must not change what
   * the finalized version can see of the state. A state machine that wraps another one must forward the call.
   */
  default void rehearseFinalization() {}

  /**
   * Applies one committed command. Nothing needs to be durable on return: after a restart, the node restores the latest
   * snapshot and applies all later entries again. For a state machine that stores its state on disk, see
   * {@link DurableStateMachine}.
   *
   * <p>Read and check the whole command before changing the state. If a command is too short to be read, the default
   * {@link #applyAll} catches the exception of {@link Bytes} or {@link java.nio.ByteBuffer} and refuses the command. In
   * a {@link DurableStateMachine}, such an exception stops the node, because corrupt data on disk could also be the
   * cause.
   *
   * @throws CommandRefusedException if the command must have no effect
   */
  R apply(EntryId id, Bytes command);

  /**
   * Applies consecutive committed entries. Override this method if applying several commands together is more
   * efficient.
   *
   * @param commands the commands among the entries, in order; may be empty
   * @param through the last of the consecutive entries; this entry needn't be a command
   * @param results receives one result or refusal per command, in order. A command with a result is never applied again
   */
  default void applyAll(List<Entry> commands, EntryId through, Results<R> results) {
    for (Entry command : commands) {
      try {
        results.add(apply(command.id(), command.payload()));
      } catch (CommandRefusedException e) {
        results.refuse(e.reason());
      } catch (Bytes.OutOfBoundsException | BufferUnderflowException e) {
        if (this instanceof DurableStateMachine) {
          throw e;
        }
        results.refuse("the command of " + command.payload().size() + " bytes is too short");
      }
    }
  }

  /**
   * Answers an encoded query, usually from a client. Must not change the state. An exception fails only this query, and
   * the client receives its message.
   */
  default Bytes query(Bytes query) {
    throw new UnsupportedOperationException(getClass().getName() + " must override query(Bytes)");
  }

  /** Captures the current state. Must be fast, because no entries are applied until this method returns. */
  Snapshot capture();

  /** Replaces the state with a snapshot that {@link #capture} produced on any node. {@code meta} describes it. */
  void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException;

  /**
   * Captures the current state for a comparison with the other replicas of a {@code RaftServer}'s group. By default, returns empty,
   * and only results and events are compared: equal states can have different snapshots.
   *
   * <p>Must be fast, like {@link #capture}. A background thread calls the supplier at most once, while commands continue. The longer both
   * take, the rarer the comparisons are. If either throws an exception, this comparison omits the state. Once a
   * later comparison, a restore or a stop has made the digest useless, the supplier may throw a {@code CancellationException}.
   * While a replica with its state in memory replays its log, the apply thread calls the supplier at once.
   *
   * @param version the group's finalized {@link #version}. For the same version, equal states must have equal digests in all releases
   * @see Digests
   */
  default Optional<LongSupplier> captureDigest(int version) {
    return Optional.empty();
  }

  /**
   * Returns a running digest of the writes, for a state that is too large to be read in each comparison. Equal values must imply
   * equal states. Different values raise no alarm: the replicas then compare {@link #captureDigest}. Must be fast. By default, returns empty.
   */
  default OptionalLong digestWrites() {
    return OptionalLong.empty();
  }

  /**
   * Returns the digest of an encoded result. Override this method if equal results can have different bytes. Called for each command,
   * within {@link Results#add}. Of a refusal, only the fact is compared, and not the reason.
   */
  default long digestResult(Bytes result) {
    return Digests.of(result);
  }

  /** Like {@link #digestResult}, for the value of an event. Called within {@link CommandContext#publish}. */
  default long digestEvent(Bytes value) {
    return Digests.of(value);
  }

  /** Returns the name of the application's class, for errors. A state machine that wraps another one must forward the call. */
  default String describeClass() {
    return getClass().getName();
  }

  /**
   * Describes a command in the simulator's reports. By default, returns printable commands as text, and others as
   * hexadecimal digits.
   */
  default String describeCommand(Bytes command) {
    return command.toString();
  }

  /** Describes the result of a command in the simulator's reports. By default, returns the result as text. */
  default String describeResult(Bytes command, R result) {
    return String.valueOf(result);
  }

  /** Describes the current state in the simulator's reports. By default, returns "", and the reports show the snapshot. */
  default String describeState() {
    return "";
  }

  /** Receives the results of {@link #applyAll}. */
  interface Results<R> {
    void add(R result);

    /** Reports that the state machine has refused the command; see {@link CommandRefusedException}. */
    void refuse(String reason);

    /**
     * Reports that a long command has completed another step. Call this method on the apply thread, several times per
     * election timeout; otherwise the node counts as stalled. A state machine that wraps another one must forward the call.
     */
    default void progress() {}
  }

  /**
   * Refuses a command. Only the caller of {@link io.balsa.raft.RaftNode#propose} learns of the refusal; the group
   * continues with the next command.
   *
   * <p>A state machine that throws this exception guarantees two things:
   *
   * <ul>
   *   <li>The decision depends only on the command and the replicated state, so all replicas refuse the command. Don't
   *       refuse a command because of a local problem such as a full disk, or because only newer versions of the state
   *       machine support it: the replicas would diverge. See {@link #requiredVersion}.
   *   <li>The state hasn't changed since {@link #apply} was called.
   * </ul>
   *
   * <p>The simulator of the test kit reports state machines that break these rules.
   */
  final class CommandRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String reason;

    /** @param reason a short explanation for the caller, the same on all replicas */
    public CommandRefusedException(String reason) {
      // A refusal is a normal outcome, so it needs no stack trace.
      super(reason, null, false, false);
      this.reason = reason;
    }

    public String reason() {
      return reason;
    }
  }
}
