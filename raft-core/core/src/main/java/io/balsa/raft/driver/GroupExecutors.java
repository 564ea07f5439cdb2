package io.balsa.raft.driver;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** Runs one group's tasks on the host's thread pools, and counts the unfinished tasks. Thread-safe. */
final class GroupExecutors {
  private final HostExecutors executors;
  private final Set<Thread> busyThreads = ConcurrentHashMap.newKeySet();
  private int running;

  GroupExecutors(HostExecutors executors) {
    this.executors = executors;
  }

  /**
   * Runs a log read for a lagging peer or for the application, or the write of a received snapshot chunk. Returns false
   * if the host has stopped.
   */
  boolean read(Runnable task) {
    return execute(executors.readers(), task);
  }

  /** Runs the write or transfer of a snapshot. */
  void snapshot(Runnable task) {
    execute(executors.snapshots(), task);
  }

  /** Returns whether the current thread is running a task of this group. */
  boolean isBusyOnCurrentThread() {
    return busyThreads.contains(Thread.currentThread());
  }

  /** Blocks until all tasks have completed. Call this method only when no new tasks can be submitted. */
  synchronized void awaitIdle() throws InterruptedException {
    while (running > 0) {
      wait();
    }
  }

  /** Returns false if the host has stopped, so that the result of the task is no longer needed. */
  private boolean execute(Executor pool, Runnable task) {
    begin();
    try {
      pool.execute(
          () -> {
            busyThreads.add(Thread.currentThread());
            try {
              task.run();
            } finally {
              busyThreads.remove(Thread.currentThread());
              end();
            }
          });
      return true;
    } catch (RejectedExecutionException e) {
      end();
      return false;
    }
  }

  private synchronized void begin() {
    running++;
  }

  private synchronized void end() {
    running--;
    notifyAll();
  }
}
