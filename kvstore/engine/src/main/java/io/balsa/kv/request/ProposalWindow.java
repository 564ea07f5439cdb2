package io.balsa.kv.request;

import io.balsa.kv.rpc.ReservationQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Limits the bytes of large commands in flight, when more of them would only queue for the network or the disk (decision 90). The
 * log is first in, first out, so this is the last place where a small command can overtake them. Thread-safe.
 *
 * <p>The window has no limit until commits have been late for a while, as in CoDel. It then admits the bytes that commit within
 * the target time, by Little's law. That is twice the time of a commit without load, so the link or the disk stays busy.
 */
final class ProposalWindow {
  /** The size of the smallest window, as a multiple of the size from which a command counts as large. */
  private static final long COMMANDS_MIN = 64;

  /** The delay that is always tolerated, so that short paths aren't limited because of noise. */
  private static final long TOLERANCE_NANOS = Duration.ofMillis(50).toNanos();

  /**
   * How long commits must keep being late before the window shrinks. That indicates a standing queue, whereas the late commits
   * after a single pause arrive together.
   */
  private static final long STANDING_NANOS = Duration.ofMillis(500).toNanos();

  /** A command that waits for the window, or is in flight. */
  static final class Ticket {
    private final int bytes;
    private final Runnable onAdmitted;

    private long admittedAt;
    private long bytesAhead;

    /** @param onAdmitted runs on the executor if the command had to wait */
    Ticket(int bytes, Runnable onAdmitted) {
      this.bytes = bytes;
      this.onAdmitted = onAdmitted;
    }

    /** Returns the size, rounded down to a power of two. Each such class of waiting commands gets an equal share of the bytes. */
    private int sizeClass() {
      return Integer.highestOneBit(bytes);
    }
  }

  /**
   * The smallest size of the window. A commit with fewer bytes in flight ahead of it serves as a sample of the latency without
   * load.
   */
  private final long bytesMin;

  private final LongSupplier clock;
  private final Executor executor;

  private final ReservationQueue<Ticket> waiting = new ReservationQueue<>();

  private long windowBytes = Long.MAX_VALUE;
  private long inFlightBytes;

  /** The estimated time of a commit without load, and the bytes in flight when it was last measured. */
  private long unloadedNanos;

  private long unloadedBytes = Long.MAX_VALUE;

  /** The time since which all commits have been late; empty if the latest one was on time. */
  private OptionalLong lateSince = OptionalLong.empty();

  ProposalWindow(int largeBytes, LongSupplier clock, Executor executor) {
    this.bytesMin = COMMANDS_MIN * largeBytes;
    this.clock = clock;
    this.executor = executor;
  }

  /** Returns true if the command may be proposed at once. Otherwise, it waits. */
  synchronized boolean enter(Ticket ticket) {

    if (inFlightBytes < windowBytes) {
      admit(ticket);
      return true;
    }
    waiting.add(ticket.sizeClass(), ticket, ticket.bytes);
    return false;
  }

  /** Ends the wait of a command. Returns false if it doesn't wait. */
  synchronized boolean withdraw(Ticket ticket) {
    return waiting.remove(ticket.sizeClass(), ticket);
  }

  /** Reports the outcome of an admitted command. */
  synchronized void leave(Ticket ticket, boolean isCommitted) {
    inFlightBytes -= ticket.bytes;
    if (isCommitted) {
      adjust(ticket, clock.getAsLong());
    }
    admitWaiting();
  }

  /** Admits all waiting commands. */
  synchronized void open() {
    windowBytes = Long.MAX_VALUE;
    lateSince = OptionalLong.empty();
    admitWaiting();
  }

  private void adjust(Ticket ticket, long now) {
    long nanos = Math.max(1, now - ticket.admittedAt);
    long targetNanos = 2 * unloadedNanos + TOLERANCE_NANOS;
    long bytes = ticket.bytesAhead + ticket.bytes;
    long fittingBytes = (long) ((double) bytes * targetNanos / nanos);
    boolean wasUnloaded = ticket.bytesAhead < bytesMin;
    if (nanos <= targetNanos) {
      lateSince = OptionalLong.empty();
      windowBytes = Math.max(windowBytes, fittingBytes);
    } else if (wasUnloaded && fittingBytes < unloadedBytes) {
      // The bytes in flight don't explain the delay, so the link or the disk itself has become
      // slower.
      open();
    } else if (lateSince.isEmpty()) {
      lateSince = OptionalLong.of(now);
    } else if (now - lateSince.getAsLong() >= STANDING_NANOS) {
      windowBytes = Math.max(bytesMin, fittingBytes);
    }
    // Update the estimate of a commit's time without load. It rises at once and falls slowly,
    // because flush times vary, and a low target would leave the disk idle.
    if (wasUnloaded) {
      unloadedNanos = Math.max(nanos, unloadedNanos - unloadedNanos / 8);
      unloadedBytes = bytes;
    }
    unloadedNanos = Math.min(unloadedNanos, 2 * nanos);
  }

  private void admitWaiting() {
    List<Runnable> admitted = new ArrayList<>();
    while (inFlightBytes < windowBytes && !waiting.isEmpty()) {
      Ticket next = waiting.first();
      waiting.removeFirst();
      admit(next);
      admitted.add(next.onAdmitted);
    }
    admitted.forEach(executor::execute); // Last, because a closed router ends them on this thread.
  }

  private void admit(Ticket ticket) {
    ticket.admittedAt = clock.getAsLong();
    ticket.bytesAhead = inFlightBytes;
    inFlightBytes += ticket.bytes;
  }
}
