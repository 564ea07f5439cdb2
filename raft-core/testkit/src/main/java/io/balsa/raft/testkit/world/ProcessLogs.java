package io.balsa.raft.testkit.world;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.MessageFormatter;

/**
 * Keeps the log lines of simulated processes out of Logback's output, where thousands of injected faults would look like real
 * ones. Adds the lines to the trace instead, if that is being printed.
 */
final class ProcessLogs extends TurboFilter {
  private final World world;

  private ProcessLogs(World world) {
    this.world = world;
  }

  /** Installs a filter, and returns the action that removes it. */
  static Runnable divert(World world) {
    List<TurboFilter> filters =
        ((LoggerContext) LoggerFactory.getILoggerFactory()).getTurboFilterList();
    ProcessLogs filter = new ProcessLogs(world);
    filters.add(filter);
    return () -> filters.remove(filter);
  }

  @Override
  public FilterReply decide(
      Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object[] arguments,
      Throwable cause) {
    if (!world.scheduler.isInEvent()) {
      return FilterReply.NEUTRAL;
    }
    SimPool pool = world.scheduler.current;
    if (level.isGreaterOrEqual(Level.WARN) && pool != null && pool.process.isAlive()) {
      Throwable failure = cause != null ? cause : MessageFormatter.getThrowableCandidate(arguments);
      if (failure != null) {
        world.check(() -> world.loggedFailureCheck.accept(failure));
      }
    }
    if (pool != null
        && pool.process.isAlive()
        && world.trace().isEchoed()
        && level.isGreaterOrEqual(Level.INFO)) {
      if (format == null) {
        return FilterReply.ACCEPT; // The caller only asks whether the level is enabled.
      }
      LoggingEvent event = new LoggingEvent(Logger.FQCN, logger, level, format, cause, arguments);
      String text =
          level
              + " "
              + event.getFormattedMessage()
              + "\n"
              + ThrowableProxyUtil.asString(event.getThrowableProxy());
      world.trace().log(pool.process.host(), text::strip);
    }
    return FilterReply.DENY;
  }
}
