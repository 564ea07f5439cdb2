package io.balsa.raft.driver;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.ProposalDecision;
import io.balsa.raft.protocol.proposal.ProposalIds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One group's pending membership changes. Thread-safe: the event loop registers changes and processes the core's
 * decisions, and the apply thread completes the changes. Listeners are called outside the lock.
 *
 * <p>Each change starts with a membership entry. If this entry starts a joint configuration, the change completes when
 * this node applies the entry that ends the joint configuration. Otherwise, the change completes when this node applies
 * the first entry. The leader that commits a joint configuration also appends the final membership, even if another
 * leader started the change.
 */
final class PendingMembershipChanges {
  private static final class Pending {
    final long deadlineNanos;
    final ProposalListener<Membership> listener;

    /** The entry that starts the change; null until the leader has appended it. */
    @Nullable EntryId entry;

    /** Whether {@code entry} itself has been applied. */
    boolean isStartApplied;

    Pending(long deadlineNanos, ProposalListener<Membership> listener) {
      this.deadlineNanos = deadlineNanos;
      this.listener = listener;
    }
  }

  /** The number of applied membership entries to remember: enough for a joint configuration, its end, and an automatic promotion. */
  private static final int RECENT_MAX = 4;

  private final long timeoutNanos;

  /** The pending changes by id. The ids decrease, so the newest change comes first. */
  private final TreeMap<Long, Pending> pendingChanges = new TreeMap<>();

  /**
   * The latest applied membership entries, oldest first. A follower may apply its change before it receives the leader's
   * decision.
   */
  private final Deque<Entry> recent = new ArrayDeque<>(1);

  private long appliedIndex;
  private long nextNumber;
  private @Nullable NodeStoppedException stopped;

  /** @param firstNumber the start of this run's counter, from {@link ProposalIds#first} */
  PendingMembershipChanges(long firstNumber, long timeoutNanos) {
    this.nextNumber = firstNumber;
    this.timeoutNanos = timeoutNanos;
  }

  /** Returns the id for the next change, which another node may have requested. Called only on the event loop. */
  synchronized long newId() {
    return ProposalIds.ofMembershipChange(nextNumber++);
  }

  /** Registers a change and returns its id, or empty if the group has stopped. Called only on the event loop. */
  Optional<Long> register(ProposalListener<Membership> listener, long nowNanos) {
    NodeStoppedException reason;
    synchronized (this) {
      reason = stopped;
      if (reason == null) {
        long id = newId();
        pendingChanges.put(id, new Pending(nowNanos + timeoutNanos, listener));
        return Optional.of(id);
      }
    }
    listener.onStopped(reason);
    return Optional.empty();
  }

  /** Processes a decision of the leader. Called on the event loop. */
  void onDecision(ProposalDecision decision) {
    List<Runnable> callbacks = new ArrayList<>();
    synchronized (this) {
      long id = decision.firstProposalId();
      Pending pending = pendingChanges.get(id);
      if (pending == null) {
        return; // expired
      }
      if (decide(pending, decision, callbacks::add)) {
        pendingChanges.remove(id);
      }
    }
    callbacks.forEach(Runnable::run);
  }

  /** Returns whether the decision completes the change. */
  private boolean decide(Pending pending, ProposalDecision decision, Consumer<Runnable> callbacks) {
    switch (decision) {
      case ProposalDecision.Accepted accepted -> {
        pending.entry = accepted.first();
        return accepted.first().index() <= appliedIndex && completeLate(pending, callbacks);
      }
      case ProposalDecision.Rejected rejected ->
          callbacks.accept(() -> pending.listener.onRejected(rejected.reason(), rejected.leader()));
      case ProposalDecision.Unknown _ -> callbacks.accept(pending.listener::onUnknown);
    }
    return true;
  }

  /**
   * Handles a change whose first entry was applied before the leader's acceptance arrived. Returns whether the change has
   * completed.
   */
  private boolean completeLate(Pending pending, Consumer<Runnable> callbacks) {
    if (recent.stream().noneMatch(entry -> entry.id().equals(pending.entry))) {
      callbacks.accept(pending.listener::onUnknown);
      return true;
    }
    return recent.stream().anyMatch(entry -> onApplied(pending, entry, callbacks));
  }

  private synchronized void remember(List<Entry> applied) {
    appliedIndex = applied.get(applied.size() - 1).index();
    for (Entry entry : applied) {
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        recent.add(entry);
      }
    }
    while (recent.size() > RECENT_MAX) {
      recent.remove();
    }
  }

  /** Processes the next applied entries, in log order. Called only on the apply thread. */
  void onApplied(List<Entry> entries) {
    // Records the entries first. A concurrent decision then either finds them in `recent`, or is
    // seen by the loop below.
    remember(entries);
    completeIf((pending, callbacks) -> {
      for (Entry entry : entries) {
        if (onApplied(pending, entry, callbacks)) {
          return true;
        }
      }
      return false;
    });
  }

  /** Returns whether the entry completes the change. */
  private static boolean onApplied(Pending pending, Entry entry, Consumer<Runnable> callbacks) {
    EntryId start = pending.entry;
    if (start == null || entry.index() < start.index()) {
      return false;
    }
    if (entry.index() == start.index() && !entry.id().equals(start)) {
      callbacks.accept(
          () -> pending.listener.onRejected(RejectReason.SUPERSEDED, Optional.empty()));
      return true;
    }
    pending.isStartApplied = true;
    return entry.kind() == Entry.Kind.MEMBERSHIP
        && completeUnlessJoint(
            pending,
            new MembershipEntry(entry.id(), Membership.decode(entry.payload())),
            callbacks);
  }

  private static boolean completeUnlessJoint(
      Pending pending, MembershipEntry applied, Consumer<Runnable> callbacks) {
    if (applied.membership().isJoint()) {
      return false;
    }
    callbacks.accept(() -> pending.listener.onCommitted(applied.id(), applied.membership()));
    return true;
  }

  /** Completes the changes whose entries are covered by an installed snapshot. Called only on the apply thread. */
  void onSnapshotInstalled(SnapshotMeta meta) {
    synchronized (this) {
      appliedIndex = meta.index();
    }
    completeIf((pending, callbacks) -> {
      EntryId start = pending.entry;
      if (start == null || start.index() > meta.index()) {
        return false;
      }
      if (pending.isStartApplied) {
        return completeUnlessJoint(pending, meta.membership(), callbacks);
      }
      callbacks.accept(pending.listener::onUnknown);
      return true;
    });
  }

  /**
   * Reports an unknown outcome for all accepted changes, because a removed node doesn't receive their entries. Called
   * only on the apply thread.
   */
  void onRemoved() {
    completeIf((pending, callbacks) -> {
      boolean isAccepted = pending.entry != null;
      if (isAccepted) {
        callbacks.accept(pending.listener::onUnknown);
      }
      return isAccepted;
    });
  }

  /** Reports an unknown outcome for expired changes. Called only on the event loop. */
  void expire(long nowNanos) {
    completeIf((pending, callbacks) -> {
      boolean isExpired = pending.deadlineNanos <= nowNanos;
      if (isExpired) {
        callbacks.accept(pending.listener::onUnknown);
      }
      return isExpired;
    });
  }

  synchronized long nextDeadline() {
    return pendingChanges.isEmpty()
        ? Long.MAX_VALUE
        : pendingChanges.lastEntry().getValue().deadlineNanos;
  }

  /** Fails all pending and future changes. Thread-safe; idempotent. */
  void stop(NodeStoppedException reason) {
    synchronized (this) {
      stopped = reason;
    }
    completeIf((pending, callbacks) -> {
      callbacks.accept(() -> pending.listener.onStopped(reason));
      return true;
    });
  }

  /** Returns whether a change has completed. If so, adds the listener's call to {@code callbacks}. */
  @FunctionalInterface
  private interface Completion {
    boolean of(Pending pending, Consumer<Runnable> callbacks);
  }

  private void completeIf(Completion completion) {
    List<Runnable> callbacks = new ArrayList<>();
    synchronized (this) {
      Iterator<Pending> all = pendingChanges.values().iterator();
      while (all.hasNext()) {
        if (completion.of(all.next(), callbacks::add)) {
          all.remove();
        }
      }
    }
    callbacks.forEach(Runnable::run);
  }
}
