package io.balsa.raft.server.client;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Runs the callbacks of a client's subscribers, and limits the events that wait for them. Thread-safe. */
final class Callbacks {
  /*
   * One runner serves all mailboxes in turn, because waking a thread for each of a thousand subscribers takes far longer than
   * their callbacks. While slow callbacks let others wait, the runners double at short intervals. They end when none waits.
   *
   * Each check wakes two threads, which costs more than a delivery. The first check therefore comes later, and covers several.
   */
  private static final Duration INTERVAL = Duration.ofMillis(5);
  private static final Duration FIRST_INTERVAL = Duration.ofMillis(80);

  /**
   * If the runner threads each start fewer callbacks than this between two checks, the callbacks count as slow, and more runners
   * start.
   */
  private static final int TURNS_MIN = 20;

  private static final int THREADS_MAX = 1024;
  private static final long BYTES_MAX = 32L << 20;
  private static final int TASK_BYTES = 64;

  private final RaftRuntime.Pool pool;
  private final RaftRuntime.Lane timers;

  // The following fields, and those of the nested classes, are guarded by the monitor of this
  // object.
  private final Queue<Mailbox> ready = new ArrayDeque<>();

  /** The mailboxes (one queue of callbacks per subscriber) that wait for a thread, or whose callback is running. */
  private final Set<Mailbox> busy = new LinkedHashSet<>();

  /** Whether a thread for callbacks was started since the queue was last found empty. Older threads may be blocked in a callback. */
  private boolean hasRunner;

  private long turns;
  private boolean isWatching;

  private long bytes;

  /** The size of events that several subscribers receive. It counts towards the memory limit only once. */
  static final class Shared {
    private final long bytes;
    private int references;

    Shared(long bytes) {
      this.bytes = bytes;
    }
  }

  record Task(Mailbox mailbox, Runnable callback, Shared memory) {}

  private enum State {
    OPEN,
    /** The mailbox discards events, because the subscriber must read the state first. */
    SUSPENDED,
    CLOSED
  }

  Callbacks(RaftRuntime runtime, RaftRuntime.Lane timers) {
    this.pool = runtime.pool("balsa-subscriber", THREADS_MAX);
    this.timers = timers;
  }

  /** The queue of one subscriber's callbacks, which run one at a time. A new mailbox is suspended. */
  final class Mailbox {
    private final Queue<Task> tasks = new ArrayDeque<>(1);
    private final Runnable readAgain;
    private volatile State state = State.SUSPENDED;
    private long waitingBytes;

    Mailbox(Runnable readAgain) {
      this.readAgain = readAgain;
    }

    boolean isOpen() {
      return state == State.OPEN;
    }

    boolean isClosed() {
      return state == State.CLOSED;
    }

    /** Lets a suspended mailbox accept events, and queues this task as its first. */
    void open(Runnable first) {
      synchronized (Callbacks.this) {
        if (state == State.SUSPENDED) {
          state = State.OPEN;
          push(new Task(this, first, new Shared(0)));
          serve();
        }
      }
    }

    void onGap() {
      suspend(readAgain);
    }

    /**
     * Discards the queued callbacks, stops accepting events, and queues {@code last}, which must eventually cause a call of
     * {@link #open}. Does nothing unless the mailbox is open.
     */
    void suspend(Runnable last) {
      synchronized (Callbacks.this) {
        if (isOpen()) {
          discardAll(State.SUSPENDED);
          push(new Task(this, last, new Shared(0)));
          serve();
        }
      }
    }

    void close() {
      synchronized (Callbacks.this) {
        discardAll(State.CLOSED);
      }
    }

    private void discardAll(State next) {
      state = next;
      while (!tasks.isEmpty()) {
        var _ = pop();
      }
    }

    private void push(Task task) {
      Shared memory = task.memory();
      tasks.add(task);
      waitingBytes += memory.bytes;
      bytes += TASK_BYTES + (memory.references++ == 0 ? memory.bytes : 0);
      if (busy.add(this)) {
        ready.add(this);
      }
    }

    private Task pop() {
      Task task = tasks.remove();
      Shared memory = task.memory();
      waitingBytes -= memory.bytes;
      bytes -= TASK_BYTES + (--memory.references == 0 ? memory.bytes : 0);
      return task;
    }
  }

  /**
   * Queues each task whose mailbox is open. Above the memory limit, drops the waiting events of the subscribers with the largest
   * backlogs.
   */
  void addAll(List<Task> tasks) {
    synchronized (this) {
      for (Task task : tasks) {
        if (task.mailbox().isOpen()) {
          task.mailbox().push(task);
          if (bytes > BYTES_MAX) {
            shed();
          }
        }
      }
      if (!claimRunner()) {
        return;
      }
    }
    pool.execute(this::run); // outside of the monitor, which the woken thread needs first
  }

  /** Queues a task behind all subscribers that now wait for a callback thread. It runs once each of them has been given a thread. */
  void afterReady(Runnable task) {
    new Mailbox(task).open(task);
  }

  private void shed() {
    List<Mailbox> fullest = new ArrayList<>(busy);
    fullest.sort(Comparator.comparingLong(mailbox -> -mailbox.waitingBytes));
    for (int i = 0; i < fullest.size() && bytes > BYTES_MAX; i++) {
      fullest.get(i).onGap();
    }
  }

  private void serve() {
    if (claimRunner()) {
      startRunner();
    }
  }

  /**
   * Returns whether the caller must start a runner thread. If a mailbox has to wait behind another, also schedules a check for
   * slow callbacks.
   */
  private boolean claimRunner() {
    boolean isNeeded = !hasRunner && !ready.isEmpty();
    hasRunner |= isNeeded;
    if (!isWatching && ready.size() > (isNeeded ? 1 : 0)) {
      watch(FIRST_INTERVAL);
    }
    return isNeeded;
  }

  private void startRunner() {
    hasRunner = true;
    pool.execute(this::run);
  }

  private void watch(Duration interval) {
    isWatching = true;
    long turnsBefore = turns;
    int waiting = ready.size();
    timers.schedule(interval, () -> addRunnersIfSlow(turnsBefore, waiting));
  }

  private synchronized void addRunnersIfSlow(long turnsBefore, int waitingBefore) {
    isWatching = false;

    if (!ready.isEmpty()) {
      int running = Math.max(1, busy.size() - ready.size());
      if (turns - turnsBefore < Math.min(waitingBefore, TURNS_MIN * running)
          && pool.waiting() == 0) {
        for (int i = Math.min(running, ready.size()); i > 0; i--) {
          startRunner();
        }
      }
      watch(INTERVAL);
    }
  }

  /**
   * Runs callbacks until no mailbox is ready. If a callback throws an error, this runner ends, and the check for slow callbacks
   * replaces it.
   */
  private void run() {
    for (Task task = next(); task != null; task = next()) {
      try {
        task.callback().run();
      } finally {
        var _ = Thread.interrupted(); // It must not affect another subscriber.
        finishTurn(task.mailbox());
      }
    }
  }

  private synchronized @Nullable Task next() {
    for (Mailbox mailbox = ready.poll(); mailbox != null; mailbox = ready.poll()) {
      if (!mailbox.tasks.isEmpty()) {
        turns++;
        return mailbox.pop();
      }
      busy.remove(mailbox);
    }
    hasRunner = false;
    return null;
  }

  private synchronized void finishTurn(Mailbox mailbox) {
    if (mailbox.tasks.isEmpty()) {
      busy.remove(mailbox);
    } else {
      ready.add(mailbox);
      serve();
    }
  }

  /** Shuts down the threads, without waiting for running callbacks. */
  void close() {
    pool.shutdown();
  }
}
