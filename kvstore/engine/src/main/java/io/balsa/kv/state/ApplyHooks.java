package io.balsa.kv.state;

import io.balsa.kv.model.ResultMemory;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * How a member limits and measures the apply thread, which calls all of these functions. They must not block.
 *
 * @param responseMemory returns the memory for the responses of a batch. Responses that exceed it are dropped
 * @param storeWrites receives the duration of each write to the store, in nanoseconds
 */
public record ApplyHooks(
    Supplier<ResultMemory> responseMemory,
    LongSupplier nanoClock,
    LongConsumer storeWrites,
    ApplyTimer applies,
    HeapCheck heap) {
  /** Called before a stored or received state is loaded. Throws an exception to refuse the state. */
  public interface HeapCheck {
    HeapCheck NONE = (leases, userBytes) -> {};

    void requireRoomFor(long leases, long userBytes);
  }

  /** Receives the duration of each call in which Raft has applied commands. */
  public interface ApplyTimer {
    /** Called before the commands have any effect. */
    default void onApplying(List<Entry> commands) {}

    void onApplied(List<Entry> commands, EntryId through, long nanos);
  }

  /** Returns hooks that measure nothing, and grant each batch the same memory. */
  public static ApplyHooks unmeasured(long responseBytes) {
    return new ApplyHooks(
        () -> ResultMemory.of(responseBytes),
        () -> 0,
        nanos -> {},
        (commands, through, nanos) -> {},
        HeapCheck.NONE);
  }
}
