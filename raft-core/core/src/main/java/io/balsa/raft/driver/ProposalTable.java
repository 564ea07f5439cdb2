package io.balsa.raft.driver;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.protocol.ProposalDecision;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One group's pending proposals. Thread-safe: the event loop registers proposals and processes the core's decisions,
 * and the apply thread adds the results. Listeners are called outside the lock.
 */
final class ProposalTable<R> {
  /** The result of {@link #register} after the group has stopped. */
  static final long NOT_REGISTERED = -1;

  /*
   *   register ──► undecided ──Accepted(id)──► waiting at id.index ──applied same id───► committed
   *                    │                              │                                  or refused
   *                    │                              │            ──applied other id──► rejected (SUPERSEDED)
   *                    │ Rejected, Unknown            │ timeout, covered by snapshot, stop
   *                    ▼                              ▼
   *              rejected, unknown                 unknown
   *
   * Results are matched to proposals by term and index, never by index alone, because two leaders may have accepted
   * different proposals at the same index. Terms never decrease along the log, so an applied entry also supersedes all
   * proposals of earlier terms that wait for higher indexes. Otherwise, they would time out in a quiet group.
   *
   * Messages can overtake each other, so a follower may apply its own proposal before the leader's ProposeAccepted
   * message arrives. While any proposal is undecided, the latest results are therefore kept (RecentResults). A proposal
   * whose result has been evicted is reported as unknown.
   */
  private final long timeoutNanos;

  /** All proposals, by deadline. Completed proposals are removed when they reach the head of the queue. */
  private final Deque<Pending<R>> byDeadline = new ArrayDeque<>(1);

  private final Map<Long, Pending<R>> undecided = new HashMap<>();

  /** The accepted proposals by entry index. Proposals with the same index form a linked list. */
  private final Map<Long, Pending<R>> waiting = new HashMap<>();

  private final RecentResults<R> recent = new RecentResults<>();

  private long nextId;
  private long keptCommandBytes;
  private long appliedIndex;

  /** The term of the last entry that {@link #onApplied} has processed. */
  private long appliedTerm;

  private @Nullable NodeStoppedException stopped;

  // The progress of a long batch; see onApplying. Written by the apply thread, without the lock.
  private final AtomicLong applyingIndex = new AtomicLong();
  private final AtomicLong applySteps = new AtomicLong();

  /** Creates a table. No previous incarnation may have used {@code firstId} or a higher id. */
  ProposalTable(long firstId, long timeoutNanos, long appliedIndex) {
    this.nextId = firstId;
    this.timeoutNanos = timeoutNanos;
    this.appliedIndex = appliedIndex;
  }

  /** Registers a proposal on the event loop. Returns its id (ids are consecutive), or {@link #NOT_REGISTERED} if the group has stopped. */
  long register(ProposalListener<R> listener, long nowNanos) {
    NodeStoppedException reason;
    synchronized (this) {
      long id = nextId++;
      reason = stopped;
      if (reason == null) {
        Pending<R> pending = new Pending<>(id, nowNanos + timeoutNanos, appliedIndex, listener);
        byDeadline.add(pending);
        undecided.put(id, pending);
        return id;
      }
    }
    listener.onStopped(reason);
    return NOT_REGISTERED;
  }

  /**
   * Keeps a new proposal's command until its outcome is known, so that the leader needn't send it back ({@link EchoFilter}). Does
   * nothing if the kept commands have reached their size limit.
   */
  synchronized void keepCommand(long id, Bytes command, long bytesMax) {
    Pending<R> pending = undecided.get(id);
    if (pending != null && keptCommandBytes < bytesMax) {
      pending.command = command;
      keptCommandBytes += command.size();
    }
  }

  /** Releases and returns the kept command of a proposal that is undecided, or was accepted at this index. */
  synchronized @Nullable Bytes takeCommand(long id, long index) {
    Pending<R> pending = undecided.getOrDefault(id, waiting.get(index));
    while (pending != null && pending.id != id) {
      pending = pending.next;
    }
    return pending == null ? null : releaseCommand(pending);
  }

  private @Nullable Bytes releaseCommand(Pending<R> pending) {
    Bytes command = pending.command;
    pending.command = null;
    keptCommandBytes -= command == null ? 0 : command.size();
    return command;
  }

  /** Processes the core's decision on consecutive proposals. Called only on the event loop. */
  void onDecision(ProposalDecision decision) {
    Callbacks<R> callbacks = new Callbacks<>();
    synchronized (this) {
      for (int i = 0; i < decision.count(); i++) {
        Pending<R> pending = undecided.remove(decision.firstProposalId() + i);
        if (pending != null) {
          decide(pending, decision, i, callbacks);
        }
      }
      clearUnneededResults();
    }
    callbacks.run();
  }

  private void decide(
      Pending<R> pending, ProposalDecision decision, int offset, Callbacks<R> callbacks) {
    switch (decision) {
      case ProposalDecision.Accepted(_, _, EntryId first) ->
          accept(pending, new EntryId(first.term(), first.index() + offset), callbacks);
      case ProposalDecision.Rejected rejected ->
          callbacks.add(finish(pending), l -> l.onRejected(rejected.reason(), rejected.leader()));
      case ProposalDecision.Unknown _ ->
          callbacks.add(finish(pending), ProposalListener::onUnknown);
    }
  }

  private void accept(Pending<R> pending, EntryId id, Callbacks<R> callbacks) {
    pending.entry = id;
    if (id.index() > appliedIndex && id.term() < appliedTerm) {
      supersede(pending, callbacks);
      return;
    }
    if (id.index() > appliedIndex) {
      pending.next = waiting.get(id.index());
      waiting.put(id.index(), pending);
      return;
    }
    RecentResults.Applied<R> applied = recent.get(id.index());
    if (applied == null) {
      callbacks.add(finish(pending), ProposalListener::onUnknown);
    } else {
      complete(pending, applied, callbacks);
    }
  }

  /**
   * Processes the next applied entries, in log order, and the results of their commands. Called only on the apply
   * thread.
   */
  void onApplied(List<Entry> entries, CommandResults<R> results) {
    Callbacks<R> callbacks = new Callbacks<>();
    synchronized (this) {
      int commands = 0;
      for (Entry entry : entries) {
        boolean isCommand = entry.kind() == Entry.Kind.COMMAND;
        appliedIndex = entry.index();
        Pending<R> pending = waiting.remove(appliedIndex);
        if (pending != null || !undecided.isEmpty()) {
          R result = isCommand ? results.result(commands) : null;
          String refusal = isCommand ? results.refusal(commands) : null;
          onApplied(
              new RecentResults.Applied<>(entry.id(), isCommand, result, refusal),
              pending,
              callbacks);
        }
        commands += isCommand ? 1 : 0;
        if (entry.id().term() > appliedTerm) {
          appliedTerm = entry.id().term();
          supersedeEarlierTerms(callbacks);
        }
      }
    }
    callbacks.run();
  }

  private void supersedeEarlierTerms(Callbacks<R> callbacks) {
    for (Pending<R> pending : byDeadline) {
      if (pending.listener != null && pending.entry != null && pending.entry.term() < appliedTerm) {
        removePending(pending);
        supersede(pending, callbacks);
      }
    }
  }

  private void supersede(Pending<R> pending, Callbacks<R> callbacks) {
    callbacks.add(finish(pending), l -> l.onRejected(RejectReason.SUPERSEDED, Optional.empty()));
  }

  private void onApplied(
      RecentResults.Applied<R> applied,
      @Nullable Pending<R> waitingProposals,
      Callbacks<R> callbacks) {
    if (!undecided.isEmpty()) {
      recent.add(applied);
    }
    for (Pending<R> pending = waitingProposals; pending != null; pending = pending.next) {
      complete(pending, applied, callbacks);
    }
  }

  private void complete(
      Pending<R> pending, RecentResults.Applied<R> applied, Callbacks<R> callbacks) {
    if (applied.id().equals(pending.entry)) {
      Invariant.check(
          applied.isCommand(),
          "proposal %d became entry %s, which isn't a command",
          pending.id,
          applied.id());
      String refusal = applied.refusal();
      if (refusal == null) {
        callbacks.add(finish(pending), l -> l.onCommitted(applied.id(), resultOf(applied)));
      } else {
        callbacks.add(finish(pending), l -> l.onRefused(refusal));
      }
    } else {
      supersede(pending, callbacks);
    }
  }

  @SuppressWarnings("NullAway") // null only if R is a nullable type
  private static <R> R resultOf(RecentResults.Applied<R> applied) {
    return applied.result();
  }

  /** Reports an unknown outcome for the proposals that a snapshot covers. Called only on the apply thread. */
  void onSnapshotInstalled(long index) {
    Callbacks<R> callbacks = new Callbacks<>();
    synchronized (this) {
      appliedIndex = Math.max(appliedIndex, index);
      abandonThrough(index, callbacks);
    }
    callbacks.run();
  }

  /**
   * Reports an unknown outcome for all accepted proposals, because a removed node doesn't receive their entries. Called
   * only on the apply thread.
   */
  void onRemoved() {
    Callbacks<R> callbacks = new Callbacks<>();
    synchronized (this) {
      abandonThrough(Long.MAX_VALUE, callbacks);
    }
    callbacks.run();
  }

  private void abandonThrough(long index, Callbacks<R> callbacks) {
    for (Pending<R> pending : byDeadline) {
      if (pending.entry != null && pending.entry.index() <= index) {
        waiting.remove(pending.entry.index());
        callbacks.add(finish(pending), ProposalListener::onUnknown);
      }
    }
  }

  /**
   * Reports that the state machine has completed a step of the batch that ends at this index. The proposals of the batch
   * don't expire while the steps continue; the index 0 ends that. Called only on the apply thread.
   */
  void onApplying(long throughIndex) {
    applyingIndex.lazySet(throughIndex);
    applySteps.lazySet(applySteps.get() + 1);
  }

  private boolean isProgressing(Pending<R> pending) {
    return pending.entry != null
        && pending.entry.index() <= applyingIndex.get()
        && pending.stepsAtExtension != applySteps.get();
  }

  /** Reports an unknown outcome for expired proposals. Called only on the event loop. */
  void expire(long nowNanos) {
    Callbacks<R> callbacks = new Callbacks<>();
    synchronized (this) {
      for (Pending<R> head = byDeadline.peek(); head != null; head = byDeadline.peek()) {
        if (head.listener != null && head.deadlineNanos > nowNanos) {
          break;
        }
        byDeadline.remove();
        if (head.listener != null && isProgressing(head)) {
          head.stepsAtExtension = applySteps.get();
          head.deadlineNanos = nowNanos + timeoutNanos;
          byDeadline.add(head);
        } else if (head.listener != null) {
          removePending(head);
          callbacks.add(finish(head), ProposalListener::onUnknown);
        }
      }
      clearUnneededResults();
    }
    callbacks.run();
  }

  synchronized long nextDeadline() {
    Pending<R> head = byDeadline.peek();
    return head == null ? Long.MAX_VALUE : head.deadlineNanos;
  }

  /** Fails all pending and future proposals. Thread-safe; idempotent. */
  void stop(NodeStoppedException reason) {
    Callbacks<R> callbacks = new Callbacks<>();
    synchronized (this) {
      stopped = reason;
      for (Pending<R> pending : byDeadline) {
        callbacks.add(finish(pending), l -> l.onStopped(reason));
      }
      byDeadline.clear();
      undecided.clear();
      waiting.clear();
      recent.clear();
    }
    callbacks.run();
  }

  /** Releases the command. Removes and returns the listener, so that it is notified only once. */
  private @Nullable ProposalListener<R> finish(Pending<R> pending) {
    ProposalListener<R> listener = pending.listener;
    pending.listener = null;
    releaseCommand(pending);
    return listener;
  }

  private void removePending(Pending<R> pending) {
    undecided.remove(pending.id);
    EntryId entry = pending.entry;
    if (entry == null) {
      return;
    }
    Pending<R> remaining = null;
    for (Pending<R> p = waiting.remove(entry.index()); p != null; ) {
      Pending<R> following = p.next;
      if (p != pending) {
        p.next = remaining;
        remaining = p;
      }
      p = following;
    }
    if (remaining != null) {
      waiting.put(entry.index(), remaining);
    }
  }

  private void clearUnneededResults() {
    if (undecided.isEmpty()) {
      recent.clear();
    } else {
      recent.discardThrough(byDeadline.element().appliedBefore);
    }
  }

  /** A proposal. The field {@code listener} is set to null when the listener is notified. */
  private static final class Pending<R> {
    final long id;
    long deadlineNanos;
    long stepsAtExtension;

    /** The applied index when the proposal was made. Its entry has a higher index. */
    final long appliedBefore;

    @Nullable ProposalListener<R> listener;
    @Nullable EntryId entry;
    @Nullable Bytes command;
    @Nullable Pending<R> next;

    Pending(long id, long deadlineNanos, long appliedBefore, ProposalListener<R> listener) {
      this.id = id;
      this.deadlineNanos = deadlineNanos;
      this.appliedBefore = appliedBefore;
      this.listener = listener;
    }
  }

  /** Notifications to deliver outside the lock, because listeners run user code. */
  private static final class Callbacks<R> {
    private final List<Runnable> calls = new ArrayList<>();

    void add(@Nullable ProposalListener<R> listener, Consumer<ProposalListener<R>> callback) {
      if (listener != null) {
        calls.add(() -> callback.accept(listener));
      }
    }

    void run() {
      calls.forEach(Runnable::run);
    }
  }
}
