package io.balsa.raft.driver;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** Runs one group's tasks on the host's pools, and counts the unfinished tasks. Thread-safe. */
final class GroupExecutors {
  private final HostContext host;
  private final Set<Thread> busyThreads = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final WorkCounter logReads = new WorkCounter();
  private final WorkCounter snapshotWork = new WorkCounter();
  private int running;
  private boolean isShutDown;

  GroupExecutors(HostContext host) {
    this.host = host;
  }

  /**
   * Runs a log read for a lagging peer or for the application, or the write of a received snapshot chunk. Returns false
   * after {@link #shutdown}.
   */
  boolean read(Runnable task) {
    return execute(host.readers(), task);
  }

  /** Runs the write of a snapshot, or a flush. */
  void snapshot(Runnable task) {
    execute(
        host.snapshotWriters(),
        () -> {
          snapshotWork.begin();
          try {
            task.run();
          } finally {
            snapshotWork.end();
          }
        });
  }

  /** Returns the counter of the log reads for followers. */
  WorkCounter logReads() {
    return logReads;
  }

  /** Returns the counter of flushes, and of the writes and reads of snapshots. */
  WorkCounter snapshotWork() {
    return snapshotWork;
  }

  /** Returns whether the current thread is running a task of this group. */
  boolean isBusyOnCurrentThread() {
    return busyThreads.contains(Thread.currentThread());
  }

  /** Refuses further tasks. The future completes when all tasks have ended. */
  synchronized CompletableFuture<Void> shutdown() {
    isShutDown = true;
    if (running == 0) {
      ended.complete(null);
    }
    return ended;
  }

  private boolean execute(Executor pool, Runnable task) {
    if (!begin()) {
      return false;
    }
    pool.execute(() -> {
      try {
        runAsBusy(task);
      } finally {
        end();
      }
    });
    return true;
  }

  /** Runs one step of a task on the current thread. During the step, {@link #isBusyOnCurrentThread} returns true. */
  void runAsBusy(Runnable step) {
    busyThreads.add(Thread.currentThread());
    try {
      step.run();
    } finally {
      busyThreads.remove(Thread.currentThread());
    }
  }

  /** Counts a task until {@link #end} is called, or returns false after {@link #shutdown}. */
  synchronized boolean begin() {
    if (!isShutDown) {
      running++;
    }
    return !isShutDown;
  }

  synchronized void end() {
    if (--running == 0 && isShutDown) {
      ended.complete(null);
    }
  }
}
