package io.balsa.kv.daemon.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Layout;
import ch.qos.logback.core.LayoutBase;

/** Prefixes each line with its syslog priority for the systemd journal; see sd-daemon(3). */
final class JournalLayout extends LayoutBase<ILoggingEvent> {
  private final Layout<ILoggingEvent> lines;

  JournalLayout(Layout<ILoggingEvent> lines) {
    this.lines = lines;
  }

  @Override
  public String doLayout(ILoggingEvent event) {
    String prefix = "<" + priority(event.getLevel()) + ">";
    return lines
        .doLayout(event)
        .lines()
        .map(line -> prefix + line + "\n")
        .reduce("", String::concat);
  }

  private static int priority(Level level) {
    return switch (level.toInt()) {
      case Level.ERROR_INT -> 3;
      case Level.WARN_INT -> 4;
      case Level.INFO_INT -> 6;
      default -> 7;
    };
  }
}
