package io.balsa.kv.daemon.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.balsa.kv.model.UserText;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * The latest lines of the log, for a bug report. Keeps only Balsa's own messages from the level "info" on, which never
 * contain values. Debug lines, other libraries and the messages of unexpected exceptions make no such promise. Thread-safe.
 */
public final class RecentLog extends AppenderBase<ILoggingEvent> {
  private static final String NAME = "recent";
  private static final int CHARS_MAX = 256 << 10;
  private static final int MESSAGE_CHARS_MAX = 4000;
  private static final int FRAMES_MAX = 20;

  /** Matches the loggers whose lines are kept: all of Balsa except those of discovery, which logs its token. */
  private static final Pattern OWN_LOGGER =
      Pattern.compile("io\\.balsa\\.(?!kv\\.daemon\\.discovery\\.).*");

  /** Matches the key in a line about a slow request or a lock. It is removed, because it may be a secret such as a session's id. */
  private static final Pattern KEY = Pattern.compile("key \".*");

  // Guarded by this.
  private final Queue<String> lines = new ArrayDeque<>();
  private int chars;

  private RecentLog() {}

  public static RecentLog attachTo(Logger root) {
    RecentLog recent = new RecentLog();
    recent.setName(NAME);
    recent.setContext(root.getLoggerContext());
    recent.start();
    root.addAppender(recent);
    return recent;
  }

  /** @throws IllegalStateException if this process keeps no lines */
  public static String ofProcess() {
    if (LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof Logger root
        && root.getAppender(NAME) instanceof RecentLog recent) {
      return recent.text();
    }
    throw new IllegalStateException("the member has its own configuration of logback");
  }

  synchronized String text() {
    return String.join("", lines);
  }

  @Override
  protected synchronized void append(ILoggingEvent event) {
    if (event.getLevel().isGreaterOrEqual(Level.INFO)) {
      String line = format(event);
      lines.add(line);
      chars += line.length();
      while (chars > CHARS_MAX) {
        chars -= lines.remove().length();
      }
    }
  }

  private static String format(ILoggingEvent event) {
    String logger = event.getLoggerName();
    StringBuilder line = new StringBuilder();
    line.append(event.getInstant()).append(' ').append(event.getLevel()).append(' ');
    line.append(logger.substring(logger.lastIndexOf('.') + 1)).append(": ");
    line.append(OWN_LOGGER.matcher(logger).matches() ? message(event) : "(omitted)").append('\n');
    for (IThrowableProxy cause = event.getThrowableProxy();
        cause != null;
        cause = cause.getCause()) {
      line.append("  ").append(cause.getClassName()).append('\n');
      Arrays.stream(cause.getStackTraceElementProxyArray())
          .limit(FRAMES_MAX)
          .forEach(frame -> line.append("    ").append(frame).append('\n'));
    }
    return line.toString();
  }

  private static String message(ILoggingEvent event) {
    String text =
        KEY.matcher(UserText.line(String.valueOf(event.getFormattedMessage())))
            .replaceAll("key (omitted)");
    // Truncate long messages between words, because the credentials in half a URL wouldn't be
    // recognized for redaction.
    return text.length() <= MESSAGE_CHARS_MAX
        ? text
        : text.substring(0, text.lastIndexOf(' ', MESSAGE_CHARS_MAX) + 1) + "...";
  }
}
