package io.balsa.kv.lease;

import io.balsa.raft.invariant.Invariant;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A hierarchical timing wheel with millisecond deadlines. Scheduling, rescheduling, cancelling and expiring a timer
 * each take constant time. Not thread-safe.
 */
final class TimerWheel<T> {
  /*
   * There are eight wheels of 64 slots; a slot of wheel L spans 64^L milliseconds. Each wheel
   * corresponds to one digit of a time in base 64. The highest digit in which a timer's deadline
   * differs from `now` selects the timer's wheel, and this digit of the deadline selects the slot:
   *
   *     now       =  5 . 17 . 60 . 03
   *     deadline  =  5 . 18 . 01 . 40        first difference in digit 2 → wheel 2, slot 18
   *
   * Timers are therefore only in slots that `now` hasn't reached yet, and every timer of a lower
   * wheel is due before any timer of a higher one. The next occupied slot is given by the first set
   * bit in the bitmap of the lowest non-empty wheel, and empty slots are never visited. When `now`
   * reaches a slot of wheel L > 0, the slot's timers move to lower wheels. A timer moves at most
   * seven times.
   *
   * Reference: G. Varghese, T. Lauck, "Hashed and hierarchical timing wheels", SOSP 1987.
   */
  private static final int DIGIT_BITS = 6;
  private static final int SLOTS = 1 << DIGIT_BITS;
  private static final int WHEELS = 8;

  /** The latest possible deadline: about 8,900 years after time 0, far more than the maximum TTL. */
  static final long DEADLINE_MAX = (1L << (DIGIT_BITS * WHEELS)) - 1;

  private static final int UNSCHEDULED = -1;
  private static final int DUE = WHEELS * SLOTS;

  /** A timer with a deadline. A scheduled timer is linked into exactly one slot or into the due list. */
  static final class Timer<T> {
    private final @Nullable T owner;
    private long deadline;
    private int slot = UNSCHEDULED;
    private Timer<T> prev = this;
    private Timer<T> next = this;

    private Timer(@Nullable T owner) {
      this.owner = owner;
    }

    static <T> Timer<T> of(T owner) {
      return new Timer<>(owner);
    }

    long deadline() {
      return deadline;
    }
  }

  private final long[] occupied = new long[WHEELS];
  private final Timer<T>[] heads;

  /** The current time; never decreases. Scheduled timers whose deadline has been reached are in the due list. */
  private long now;

  TimerWheel(long now) {
    this.now = now;
    this.heads = newHeads();
  }

  // This generic array creation is safe, because the array never escapes.
  @SuppressWarnings({"unchecked", "rawtypes"})
  private static <T> Timer<T>[] newHeads() {
    Timer<T>[] heads = new Timer[DUE + 1];
    for (int i = 0; i < heads.length; i++) {
      heads[i] = new Timer<>(null);
    }
    return heads;
  }

  /** Sets or changes a timer's deadline. A timer whose deadline has passed is due immediately. */
  void schedule(Timer<T> timer, long deadline) {
    Invariant.check(
        deadline >= 0 && deadline <= DEADLINE_MAX, "deadline %d is out of range", deadline);
    cancel(timer);
    timer.deadline = deadline;
    insert(timer);
  }

  /** Cancels a timer. Has no effect if the timer isn't scheduled. */
  void cancel(Timer<T> timer) {
    int slot = timer.slot;
    if (slot == UNSCHEDULED) {
      return;
    }
    unlink(timer);
    if (slot != DUE && heads[slot].next == heads[slot]) {
      occupied[slot / SLOTS] &= ~(1L << (slot % SLOTS));
    }
  }

  /** Removes up to {@code max} due timers, passes their owners to the consumer, and returns the number of timers. */
  int expire(long timeNow, int max, Consumer<T> consumer) {
    advance(timeNow);
    int expired = 0;
    Timer<T> due = heads[DUE];
    while (expired < max && due.next != due) {
      Timer<T> timer = due.next;
      unlink(timer);
      expired++;
      consumer.accept(ownerOf(timer));
    }
    return expired;
  }

  private void advance(long timeNow) {
    int wheel = firstOccupied();
    while (wheel < WHEELS && firstStart(wheel) <= timeNow) {
      int slot = Long.numberOfTrailingZeros(occupied[wheel]);
      now = firstStart(wheel);
      occupied[wheel] &= ~(1L << slot);
      redistribute(heads[wheel * SLOTS + slot]);
      wheel = firstOccupied(); // Timers may have moved to a lower wheel.
    }
    now = Math.max(now, timeNow);
  }

  private int firstOccupied() {
    int wheel = 0;
    while (wheel < WHEELS && occupied[wheel] == 0) {
      wheel++;
    }
    return wheel;
  }

  private void redistribute(Timer<T> head) {
    while (head.next != head) {
      Timer<T> timer = head.next;
      unlink(timer);
      insert(timer);
    }
  }

  /** Returns the start time of the first occupied slot of a wheel. */
  private long firstStart(int wheel) {
    int slot = Long.numberOfTrailingZeros(occupied[wheel]);
    int shift = wheel * DIGIT_BITS;
    long base = now >>> shift >>> DIGIT_BITS << DIGIT_BITS;
    return (base | slot) << shift;
  }

  private void insert(Timer<T> timer) {
    if (timer.deadline <= now) {
      link(timer, DUE);
      return;
    }
    int highestDifference = Long.SIZE - 1 - Long.numberOfLeadingZeros(timer.deadline ^ now);
    int wheel = highestDifference / DIGIT_BITS;
    int slot = (int) (timer.deadline >>> (wheel * DIGIT_BITS)) & (SLOTS - 1);
    occupied[wheel] |= 1L << slot;
    link(timer, wheel * SLOTS + slot);
  }

  private void link(Timer<T> timer, int slot) {
    Timer<T> head = heads[slot];
    timer.slot = slot;
    timer.prev = head.prev;
    timer.next = head;
    head.prev.next = timer;
    head.prev = timer;
  }

  private static <T> void unlink(Timer<T> timer) {
    timer.prev.next = timer.next;
    timer.next.prev = timer.prev;
    timer.prev = timer;
    timer.next = timer;
    timer.slot = UNSCHEDULED;
  }

  private static <T> T ownerOf(Timer<T> timer) {
    T owner = timer.owner;
    if (owner == null) {
      throw new AssertionError("a list head has no owner");
    }
    return owner;
  }
}
