package io.balsa.kv.simulator.member;

import io.balsa.kv.engine.Engine;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.List;

/** Observes the processes of members. No method may block. An exception fails the run. */
public interface MemberListener {
  /**
   * Called with the recovered state, before the node starts. Called a second time if the start then finds damage and
   * repairs it.
   */
  default void onOpened(MemberProcess process, Engine engine) {}

  /** Called before committed commands are applied, also in a replay or a retry. */
  default void onApplying(MemberProcess process, List<Entry> commands) {}

  /** Called after commands were applied, also in a replay. Omits those that preceded a full disk in their batch. */
  default void onApplied(MemberProcess process, List<Entry> commands, EntryId through) {}

  default void onReady(MemberProcess process) {}

  /** Called when the client port cancels its remaining calls, and when the process crashes with an open port. */
  default void onPortClosed(MemberProcess process) {}

  default void onExited(MemberProcess process, Exit exit) {}
}
