package io.balsa.kv.daemon.log;

import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/** Passes the records of java.util.logging to the log. The default handler would write to stderr on the logging thread. */
public final class JulBridge extends Handler {
  private final SimpleFormatter formatter = new SimpleFormatter();

  @Override
  public void publish(LogRecord record) {
    LoggerFactory.getLogger(String.valueOf(record.getLoggerName()))
        .atLevel(levelOf(record.getLevel().intValue()))
        .setCause(record.getThrown())
        .log(formatter.formatMessage(record));
  }

  private static org.slf4j.event.Level levelOf(int value) {
    if (value >= Level.SEVERE.intValue()) {
      return org.slf4j.event.Level.ERROR;
    }
    return value >= Level.WARNING.intValue()
        ? org.slf4j.event.Level.WARN
        : org.slf4j.event.Level.INFO;
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
