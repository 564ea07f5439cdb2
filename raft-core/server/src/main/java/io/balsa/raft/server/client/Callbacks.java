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
   * their callbacks. If a callback blocks while others wait, a new runner takes over, and the old one ends with its callback.
   */
  private static final Duration TAKEOVER = Duration.ofMillis(5);
  private static final int THREADS_MAX = 1024;
  private static final long BYTES_MAX = 32L << 20;
  private static final int TASK_BYTES = 64;

  private final RaftRuntime.Pool pool;
  private final RaftRuntime.Lane timers;

  // The following fields, and those of the nested classes, are guarded by the monitor of this
  // object.
  private final Queue<Mailbox> ready = new ArrayDeque<>();

  /** The mailboxes that are ready, or whose task is running. */
  private final Set<Mailbox> busy = new LinkedHashSet<>();

  private @Nullable Object runner;
  private long turns;
  private boolean isWatching;
  private long bytes;

  /** Memory that counts once, however many tasks refer to it. */
  static final class Shared {
    private final long bytes;
    private int references;

    Shared(long bytes) {
      this.bytes = bytes;
    }
  }

  private record Task(Mailbox mailbox, Runnable callback, Shared memory) {}

  private enum State {
    OPEN,
    /** Discards events, because the subscriber must read the state first. */
    SUSPENDED,
    CLOSED
  }

  Callbacks(RaftRuntime runtime, RaftRuntime.Lane timers) {
    this.pool = runtime.pool("balsa-subscriber", THREADS_MAX);
    this.timers = timers;
  }

  /** The tasks of one subscriber, which run one at a time. It begins suspended. */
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

    /** Ends the suspension with this task. */
    void open(Runnable first) {
      synchronized (Callbacks.this) {
        if (state == State.SUSPENDED) {
          state = State.OPEN;
          push(first, new Shared(0));
        }
      }
    }

    /** Adds a task. If the memory is full, the subscribers with the most waiting events lose them. */
    void add(Runnable callback, Shared memory) {
      synchronized (Callbacks.this) {
        if (isOpen()) {
          push(callback, memory);
          if (bytes > BYTES_MAX) {
            shed();
          }
        }
      }
    }

    void onGap() {
      suspend(readAgain);
    }

    /** Replaces the waiting tasks with this one, which must lead to {@link #open}. Only affects an open mailbox. */
    void suspend(Runnable last) {
      synchronized (Callbacks.this) {
        if (isOpen()) {
          discardAll(State.SUSPENDED);
          push(last, new Shared(0));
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
        var unused = pop();
      }
    }

    private void push(Runnable callback, Shared memory) {
      tasks.add(new Task(this, callback, memory));
      waitingBytes += memory.bytes;
      bytes += TASK_BYTES + (memory.references++ == 0 ? memory.bytes : 0);
      if (busy.add(this)) {
        onReady(this);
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

  private void shed() {
    List<Mailbox> fullest = new ArrayList<>(busy);
    fullest.sort(Comparator.comparingLong(mailbox -> -mailbox.waitingBytes));
    for (int i = 0; i < fullest.size() && bytes > BYTES_MAX; i++) {
      fullest.get(i).onGap();
    }
  }

  private void onReady(Mailbox mailbox) {
    ready.add(mailbox);
    if (runner == null) {
      startRunner();
    } else if (!isWatching) {
      watch();
    }
  }

  private void startRunner() {
    Object self = new Object();
    runner = self;
    pool.execute(() -> run(self));
  }

  private void watch() {
    isWatching = true;
    long turnsBefore = turns;
    timers.schedule(TAKEOVER, () -> takeOverIfBlocked(turnsBefore));
  }

  private synchronized void takeOverIfBlocked(long turnsBefore) {
    isWatching = false;
    if (!ready.isEmpty()) {
      if (turns == turnsBefore && pool.waiting() == 0) {
        startRunner();
      }
      watch();
    }
  }

  /** An error ends the runner, which is then replaced like one that blocks. */
  private void run(Object self) {
    for (Task task = next(self); task != null; task = next(self)) {
      try {
        task.callback().run();
      } finally {
        var unused = Thread.interrupted(); // It must not affect another subscriber.
        finishTurn(task.mailbox());
      }
    }
  }

  private synchronized @Nullable Task next(Object self) {
    if (runner != self) {
      return null;
    }
    for (Mailbox mailbox = ready.poll(); mailbox != null; mailbox = ready.poll()) {
      if (!mailbox.tasks.isEmpty()) {
        turns++;
        return mailbox.pop();
      }
      busy.remove(mailbox);
    }
    runner = null;
    return null;
  }

  private synchronized void finishTurn(Mailbox mailbox) {
    if (mailbox.tasks.isEmpty()) {
      busy.remove(mailbox);
    } else {
      onReady(mailbox);
    }
  }

  /** Doesn't wait for running callbacks. */
  void close() {
    pool.shutdown();
  }
}
