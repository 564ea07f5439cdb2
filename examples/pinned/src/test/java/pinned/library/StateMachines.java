package pinned.library;

import io.balsa.raft.LogBatch;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.LogCompactedException;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import java.util.concurrent.CompletionException;
import pinned.library.Members.Counter;

/** The code of docs/library/state-machines.md. */
final class StateMachines {
  long value;
  long nextIndex = 1; // store both fields together, for example in one transaction

  /** Waits for the next committed commands, and copies them. Call this method in a loop. */
  void update(RaftNode<Long> node, Counter counter) {
    try {
      LogBatch batch = node.readLog(nextIndex).join();
      batch.commands().forEach(command -> value += command.payload().getLong(0));
      nextIndex = batch.nextIndex();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof LogCompactedException)) {
        throw e;
      }
      nextIndex = node.query(ReadMode.LOCAL, () -> copyState(node, counter)).join();
    }
  }

  /** No command is applied while a query runs, so the copy and the index belong together. */
  private long copyState(RaftNode<Long> node, Counter counter) {
    value = counter.value;
    return node.status().appliedIndex() + 1;
  }

  static void add(long amount, CommandContext context) {
    if (amount < 0 && context.version() >= 2) {
      throw new CommandRefusedException("the amount is negative");
    }
  }
}
