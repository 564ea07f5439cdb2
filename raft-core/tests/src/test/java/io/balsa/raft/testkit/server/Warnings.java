package io.balsa.raft.testkit.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.MessageFormatter;

/** Captures the warnings and errors that a class of the server logs. It is a filter, because simulated processes reach no appender. */
final class Warnings extends TurboFilter {
  private final String loggerName;
  private final List<String> lines = new CopyOnWriteArrayList<>();

  private Warnings(String loggerName) {
    this.loggerName = loggerName;
  }

  /**
   * Returns what the class logs during the action.
   *
   * @param source the name of the class, relative to the package of {@code RaftServer}
   */
  static List<String> of(String source, Runnable action) {
    return ofLogger("io.balsa.raft.server." + source, action);
  }

  static List<String> ofLogger(String name, Runnable action) {
    List<TurboFilter> filters =
        ((LoggerContext) LoggerFactory.getILoggerFactory()).getTurboFilterList();
    Warnings warnings = new Warnings(name);
    filters.add(0, warnings);
    try {
      action.run();
    } finally {
      filters.remove(warnings);
    }
    return warnings.lines;
  }

  @Override
  public FilterReply decide(
      Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object[] arguments,
      Throwable cause) {
    if (format != null
        && level.isGreaterOrEqual(Level.WARN)
        && logger.getName().equals(loggerName)) {
      lines.add(MessageFormatter.arrayFormat(format, arguments).getMessage());
    }
    return FilterReply.NEUTRAL;
  }
}
