package io.balsa.kv.daemon.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.Layout;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Formats events on the logging thread, and writes them to one output on a thread of its own. While the output is blocked,
 * lines beyond a size limit are dropped and counted. Logback's {@code AsyncAppender} limits only the number of events, keeps
 * their arguments alive, and drops them silently. Thread-safe; logging never blocks.
 */
final class QueuedAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private static final int QUEUED_CHARS_MAX = 512 << 10;
  private static final long FLUSH_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final Layout<ILoggingEvent> layout;
  private final Appender<String> output;

  // The following fields are guarded by `this`. A line stays in the queue until it is written.
  private final Queue<String> lines = new ArrayDeque<>();
  private long queuedChars;
  private long dropped;

  QueuedAppender(Layout<ILoggingEvent> layout, Appender<String> output) {
    this.layout = layout;
    this.output = output;
  }

  @Override
  public void start() {
    super.start();
    Thread writer = new Thread(this::writeAll, "balsa-log-output");
    writer.setDaemon(true);
    writer.start();
  }

  @Override
  protected void append(ILoggingEvent event) {
    add(layout.doLayout(event));
  }

  private synchronized void add(String line) {
    if (queuedChars >= QUEUED_CHARS_MAX) {
      dropped++;
    } else {
      lines.add(line);
      queuedChars += line.length();
      notifyAll();
    }
  }

  private void writeAll() {
    try {
      for (String line = next(); line != null; line = next()) {
        output.doAppend(line);
        onWritten();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized @Nullable String next() throws InterruptedException {
    while (lines.isEmpty() && isStarted()) {
      wait();
    }
    return lines.peek();
  }

  private synchronized void onWritten() {
    queuedChars -= lines.remove().length();
    if (dropped > 0 && queuedChars < QUEUED_CHARS_MAX / 2) {
      Logger logger = ((LoggerContext) getContext()).getLogger(QueuedAppender.class);
      String text =
          "dropped " + dropped + " lines of the log, because this output was blocked or too slow";
      append(new LoggingEvent(Logger.FQCN, logger, Level.WARN, text, null, null));
      dropped = 0;
    }
    notifyAll();
  }

  /** Blocks until all lines are written, but for two seconds at most. */
  synchronized void flush() {
    long deadline = System.nanoTime() + FLUSH_NANOS_MAX;
    try {
      while (!lines.isEmpty() && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public synchronized void stop() {
    super.stop();
    notifyAll();
    flush();
    if (lines.isEmpty()) { // Otherwise, the blocked write holds the output's lock.
      output.stop();
    }
  }
}
