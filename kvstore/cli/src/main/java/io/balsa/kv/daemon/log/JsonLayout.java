package io.balsa.kv.daemon.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import io.balsa.kv.model.UserText;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import org.slf4j.Marker;

/** Formats an event as a line of JSON with etcd's field names, and the additional field {@code thread}. */
final class JsonLayout extends LayoutBase<ILoggingEvent> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSX", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final Gson gson = new GsonBuilder().disableHtmlEscaping().create();

  @Override
  public String doLayout(ILoggingEvent event) {
    JsonObject line = new JsonObject();
    line.addProperty("level", level(event));
    line.addProperty("ts", TIME.format(event.getInstant()));
    line.addProperty("caller", caller(event));
    line.addProperty("msg", event.getFormattedMessage());
    line.addProperty("thread", event.getThreadName());
    IThrowableProxy failure = event.getThrowableProxy();
    if (failure != null) {
      line.addProperty("error", failure.getClassName() + ": " + failure.getMessage());
      line.addProperty("stacktrace", ThrowableProxyUtil.asString(failure));
    }
    return UserText.json(gson.toJson(line)) + "\n";
  }

  private static String level(ILoggingEvent event) {
    return has(event, LogSetup.fatal())
        ? "fatal"
        : event.getLevel().toString().toLowerCase(Locale.ROOT);
  }

  private static boolean has(ILoggingEvent event, Marker marker) {
    List<Marker> markers = event.getMarkerList();
    return markers != null && markers.contains(marker);
  }

  /** Returns the package, file and line, such as {@code server/KvServer.java:135}. */
  private static String caller(ILoggingEvent event) {
    StackTraceElement[] callers = event.getCallerData();
    if (callers.length == 0) {
      return event.getLoggerName();
    }
    String[] names = callers[0].getClassName().split("\\.");
    String folder = names.length < 2 ? "" : names[names.length - 2] + "/";
    return folder + callers[0].getFileName() + ":" + callers[0].getLineNumber();
  }
}
