package io.balsa.raft.testkit.application;

import io.balsa.raft.model.Entry;
import java.util.List;

/** The state of one replica, as its state machine knows it. */
public interface ReplicaState {
  /** Returns the last index that the state contains. */
  long appliedIndex();

  /** Returns the highest index that the replica has ever applied, also before a restart or the loss of its disk. */
  long appliedIndexMax();

  /** Returns the commands from {@code fromIndex} (inclusive) to {@code toIndex} (exclusive), which must be applied. */
  List<Entry> commands(long fromIndex, long toIndex);
}
