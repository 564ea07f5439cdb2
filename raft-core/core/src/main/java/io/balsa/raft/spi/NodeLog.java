package io.balsa.raft.spi;

import io.balsa.raft.model.Internal;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;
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

  /**
   * Returns the log marker for the warning that a peer keeps refusing this node's configured cluster id. Installers of the store
   * delete a member's data when they see this warning. The marker is therefore omitted for connections from unknown hosts, and
   * for refusals that have only just begun, which also occur when restarted containers swap their addresses.
   */
  public static Marker clusterIdMismatch() {
    return MarkerFactory.getMarker("CLUSTER_ID_MISMATCH");
  }

  public void trace(String format, @Nullable Object... arguments) {
    if (logger.isTraceEnabled()) {
      write(null, LocationAwareLogger.TRACE_INT, logger::trace, format, arguments);
    }
  }

  public void debug(String format, @Nullable Object... arguments) {
    if (logger.isDebugEnabled()) {
      write(null, LocationAwareLogger.DEBUG_INT, logger::debug, format, arguments);
    }
  }

  public void info(String format, @Nullable Object... arguments) {
    if (logger.isInfoEnabled()) {
      write(null, LocationAwareLogger.INFO_INT, logger::info, format, arguments);
    }
  }

  public void warn(String format, @Nullable Object... arguments) {
    write(null, LocationAwareLogger.WARN_INT, logger::warn, format, arguments);
  }

  public void warn(@Nullable Marker marker, String format, @Nullable Object... arguments) {
    write(marker, LocationAwareLogger.WARN_INT, logger::warn, format, arguments);
  }

  public void error(String format, @Nullable Object... arguments) {
    write(null, LocationAwareLogger.ERROR_INT, logger::error, format, arguments);
  }

  private void write(
      @Nullable Marker marker,
      int level,
      BiConsumer<String, Throwable> withoutCaller,
      String format,
      @Nullable Object[] arguments) {
    FormattingTuple line = MessageFormatter.arrayFormat(format, arguments);
    String text = names.inText(line.getMessage());
    if (logger instanceof LocationAwareLogger located) {
      located.log(marker, NodeLog.class.getName(), level, text, null, line.getThrowable());
    } else {
      withoutCaller.accept(text, line.getThrowable());
    }
  }
}
