package io.balsa.kv.daemon.log;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import io.balsa.kv.model.UserText;

/** Formats an event as one line of plain text, and its stack trace as indented lines. So no name in a message can pass as an event. */
final class TextLayout extends LayoutBase<ILoggingEvent> {
  private static final String START =
      "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{0}: %nopex";

  private final PatternLayout start = new PatternLayout();

  TextLayout(LoggerContext context) {
    start.setContext(context);
    start.setPattern(START);
    start.start();
  }

  @Override
  public String doLayout(ILoggingEvent event) {
    String line = UserText.line(start.doLayout(event) + event.getFormattedMessage()) + "\n";
    IThrowableProxy failure = event.getThrowableProxy();
    return failure == null
        ? line
        : line + UserText.lines(ThrowableProxyUtil.asString(failure)).indent(2);
  }
}
