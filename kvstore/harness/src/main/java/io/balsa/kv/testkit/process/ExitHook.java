package io.balsa.kv.testkit.process;

/** A task that runs when this JVM exits, for example after Ctrl-C. */
public final class ExitHook {
  private final Thread thread;

  public ExitHook(String threadName, Runnable task) {
    this.thread = new Thread(task, threadName);
  }

  public void register() {
    Runtime.getRuntime().addShutdownHook(thread);
  }

  /** Cancels the task, unless the JVM is already exiting. */
  public void remove() {
    try {
      Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException e) {
      return; // The JVM is exiting, and the task is running.
    }
  }
}
