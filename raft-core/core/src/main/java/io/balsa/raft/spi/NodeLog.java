package io.balsa.raft.spi;

import io.balsa.raft.model.Internal;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.spi.LocationAwareLogger;

/** An SLF4J logger whose lines use {@link NodeNames}. Each host has its own, so several can share a JVM and its logging. Thread-safe. */
@Internal
@SuppressWarnings("exports") // Applications don't need the annotations of JSpecify.
public final class NodeLog {
  private final Logger logger;
  private final NodeNames names;

  NodeLog(Class<?> source, NodeNames names) {
    this.logger = LoggerFactory.getLogger(source);
    this.names = names;
  }

  public void trace(String format, @Nullable Object... arguments) {
    if (logger.isTraceEnabled()) {
      write(LocationAwareLogger.TRACE_INT, logger::trace, format, arguments);
    }
  }

  public void debug(String format, @Nullable Object... arguments) {
    if (logger.isDebugEnabled()) {
      write(LocationAwareLogger.DEBUG_INT, logger::debug, format, arguments);
    }
  }

  public void info(String format, @Nullable Object... arguments) {
    if (logger.isInfoEnabled()) {
      write(LocationAwareLogger.INFO_INT, logger::info, format, arguments);
    }
  }

  public void warn(String format, @Nullable Object... arguments) {
    write(LocationAwareLogger.WARN_INT, logger::warn, format, arguments);
  }

  public void error(String format, @Nullable Object... arguments) {
    write(LocationAwareLogger.ERROR_INT, logger::error, format, arguments);
  }

  private void write(
      int level,
      BiConsumer<String, Throwable> withoutCaller,
      String format,
      @Nullable Object[] arguments) {
    FormattingTuple line = MessageFormatter.arrayFormat(format, arguments);
    String text = names.inText(line.getMessage());
    if (logger instanceof LocationAwareLogger located) {
      located.log(null, NodeLog.class.getName(), level, text, null, line.getThrowable());
    } else {
      withoutCaller.accept(text, line.getThrowable());
    }
  }
}
