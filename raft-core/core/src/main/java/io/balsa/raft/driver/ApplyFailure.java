package io.balsa.raft.driver;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.StateMachine;
import java.util.List;

/** Explains to an operator why a replica has stopped after an exception in its state machine. */
record ApplyFailure(GroupId id, String group, StateMachine<?> stateMachine, Throwable cause) {

  /** Describes an exception that occurred while the state machine restored a snapshot. */
  static String describeRestore(String group, SnapshotMeta snapshot, Throwable cause) {
    return cause instanceof InvalidConfigException
        ? group + ": " + cause.getMessage()
        : group + ": can't restore the snapshot that ends at " + snapshot.last();
  }

  /** {@code results} is the number of commands that had a result before the state machine failed. */
  String describe(List<Entry> commands, int results, EntryId through) {
    if (cause instanceof InvalidConfigException) {
      return group + ": " + cause.getMessage(); // for example, an incompatible version
    }
    boolean isAfterCommands = results >= commands.size();
    EntryId failed = isAfterCommands ? through : commands.get(results).id();
    EntryId last = isAfterCommands ? through : commands.get(commands.size() - 1).id();
    boolean isExact = failed.equals(last) || appliesOneByOne();
    return group
        + ": the state machine "
        + stateMachine.describeClass()
        + " failed at entry "
        + failed
        + (isExact ? "" : ", or at a later entry up to " + last)
        + ". This replica of "
        + group
        + " has stopped, because its state may be incomplete"
        + (isAfterCommands || isLocal() || !isExact ? "" : advice(failed));
  }

  /** Returns whether the failure was caused by this node and not by the command. */
  private boolean isLocal() {
    return cause instanceof RaftException || cause instanceof OutOfMemoryError;
  }

  private String advice(EntryId failed) {
    return ". If the command itself is the cause, all replicas stop at this entry, also after a restart. In this case,"
        + " all replicas need a version of the state machine that can apply or refuse the command. As a last resort,"
        + " drop the command: stop all replicas, and start each of them with -D"
        + SkippedEntries.PROPERTY
        + "="
        + SkippedEntries.format(id, failed);
  }

  /** Returns whether the state machine is known to use the default {@code applyAll}, which applies commands one by one. */
  private boolean appliesOneByOne() {
    try {
      return stateMachine
          .getClass()
          .getMethod("applyAll", List.class, EntryId.class, StateMachine.Results.class)
          .getDeclaringClass()
          .equals(StateMachine.class);
    } catch (NoSuchMethodException e) {
      return false; // A native image knows only the methods that were registered for reflection.
    }
  }
}
