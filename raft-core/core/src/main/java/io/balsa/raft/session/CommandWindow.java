package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The pending commands of a client in the order of their calls, and which of them to send next. Not thread-safe. */
final class CommandWindow<R> {
  /*
   *     acknowledged        sentThrough    lastNumber
   *     ───────────┤ 4   5   6   7 │ 8   9 │ ·   ·   ·   ·
   *                 ─── numbered ────────── ─── queued ───
   *
   * The session table accepts only the next number, so a failed attempt also fails all that follow it. The window then waits
   * for their outcomes, and starts again with the oldest command (go-back-N). Each such round halves the commands in flight, and
   * each decided command adds one, so that the repetitions can't overload the group.
   *
   * A numbered command whose caller has given up stays here as a withdrawal. This fills the gap, and tells whether the command
   * was applied. Until then, no further command gets a number, because the answer may end the session.
   */
  private static final long QUEUED_BYTES_MAX = 64L << 20;

  /** The approximate memory of a command apart from its content. */
  private static final int OVERHEAD_BYTES = 512;

  /** The maximum size of the commands in one request. A larger command is sent alone. */
  private static final int BATCH_BYTES_MAX = 256 << 10;

  private final Set<Proposal<R, ?>> queued = new LinkedHashSet<>();
  private final TreeMap<Long, Proposal<R, ?>> numbered = new TreeMap<>();
  private long queuedBytes;
  private long lastNumber;
  private long sentThrough;
  private int withdrawals;
  private int inFlight;
  private long inFlightMax = Integer.MAX_VALUE;
  private boolean mustGoBack;

  boolean isEmpty() {
    return queued.isEmpty() && numbered.isEmpty();
  }

  boolean hasUnsent() {
    return !queued.isEmpty() || numbered.size() > inFlight;
  }

  boolean hasCallers() {
    return !queued.isEmpty() || hasNumberedCallers();
  }

  boolean hasNumberedCallers() {
    return numbered.size() > withdrawals;
  }

  /** Returns the commands whose callers still wait for a result, in the order of their calls. */
  List<Proposal<R, ?>> withCallers() {
    List<Proposal<R, ?>> all = new ArrayList<>(numbered.values());
    all.removeIf(proposal -> !proposal.hasCaller);
    all.addAll(queued);
    return all;
  }

  /** Returns the sequence number up to which all commands have a final outcome. */
  long acknowledged() {
    return numbered.isEmpty() ? lastNumber : numbered.firstKey() - 1;
  }

  boolean hasRoomFor(Proposal<R, ?> proposal) {
    return queued.isEmpty() || queuedBytes + sizeOf(proposal) <= QUEUED_BYTES_MAX;
  }

  void add(Proposal<R, ?> proposal) {
    proposal.number = 0;
    queued.add(proposal);
    queuedBytes += sizeOf(proposal);
  }

  /**
   * Returns the commands for one request, which then count as in flight. Assigns sequence numbers to queued commands, up to
   * {@code commandsMax} beyond the last acknowledged number.
   */
  List<Proposal<R, ?>> takeBatch(int commandsMax) {
    if (mustGoBack && inFlight == 0) {
      mustGoBack = false;
      sentThrough = 0;
      inFlightMax = Math.max(1, Math.min(inFlightMax, numbered.size()) / 2);
    }
    List<Proposal<R, ?>> batch = new ArrayList<>();
    long bytes = 0;
    while (!mustGoBack && inFlight < inFlightMax) {
      Proposal<R, ?> next = nextUnsent(commandsMax);
      if (next == null || (bytes > 0 && bytes + sizeOf(next) > BATCH_BYTES_MAX)) {
        break;
      }
      bytes += sizeOf(next);
      sentThrough = next.number;
      next.isInFlight = true;
      inFlight++;
      batch.add(next);
    }
    return batch;
  }

  private @Nullable Proposal<R, ?> nextUnsent(int commandsMax) {
    var unsent = numbered.higherEntry(sentThrough);
    if (unsent != null) {
      return unsent.getValue();
    }
    if (queued.isEmpty() || withdrawals > 0 || lastNumber - acknowledged() >= commandsMax) {
      return null;
    }
    Proposal<R, ?> next = queued.iterator().next();
    dequeue(next);
    next.number = ++lastNumber;
    numbered.put(next.number, next);
    return next;
  }

  /** Removes a command whose attempt has returned a final outcome. */
  void onDecided(Proposal<R, ?> proposal) {
    inFlight--;
    inFlightMax++;
    numbered.remove(proposal.number);
    withdrawals -= proposal.hasCaller ? 0 : 1;
    proposal.hasCaller = false;
  }

  /** Records that an attempt to send a command has ended without a final outcome, so that the command must be sent again. */
  void onUndecided(Proposal<R, ?> proposal, boolean isUnknown) {
    inFlight--;
    mustGoBack = true;
    proposal.isInFlight = false;
    proposal.hasUnknownAttempt |= isUnknown;
  }

  /** Ensures that the command isn't sent again. Idempotent. */
  void withdraw(Proposal<R, ?> proposal) {
    if (!proposal.hasCaller) {
      return;
    }
    if (proposal.number == 0) {
      dequeue(proposal);
    } else {
      withdrawals++;
    }
    proposal.hasCaller = false;
    proposal.command = Bytes.EMPTY;
  }

  /** Returns a window for the next session with the commands whose callers still wait. These commands must not have been applied. */
  CommandWindow<R> successor() {
    CommandWindow<R> next = new CommandWindow<>();
    withCallers().forEach(next::add);
    return next;
  }

  private void dequeue(Proposal<R, ?> proposal) {
    if (queued.remove(proposal)) {
      queuedBytes -= sizeOf(proposal);
    }
  }

  private static long sizeOf(Proposal<?, ?> proposal) {
    return (long) proposal.command.size() + OVERHEAD_BYTES;
  }
}
