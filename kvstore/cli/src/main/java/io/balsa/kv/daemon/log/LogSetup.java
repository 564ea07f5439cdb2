package io.balsa.kv.daemon.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.Layout;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.util.FileSize;
import io.balsa.kv.admin.LogControl;
import io.balsa.kv.daemon.log.LogSettings.Format;
import io.balsa.kv.daemon.log.LogSettings.Rotation;
import io.balsa.kv.daemon.log.LogSettings.Stream;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/**
 * Configures logback, which finds this class through {@link java.util.ServiceLoader}. Has no effect unless {@link #use}
 * was called or {@code -Dbalsa.log.level} is set. There is no XML configuration, because loading it took a tenth of the
 * server's start time.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_HIGH_PRIORITY)
public final class LogSetup extends ContextAwareBase implements Configurator {
  private static final String LEVEL = "balsa.log.level";
  private static final String OWN_FILE = "logback.configurationFile";

  private static volatile @Nullable LogSettings chosen;

  /** Whether logback has already requested its configuration. */
  private static volatile boolean isLoaded;

  /** The constructor that logback calls. */
  public LogSetup() {}

  /**
   * Configures the log, also if loggers already exist. {@code -Dbalsa.log.level} overrides the level, and
   * {@code -Dlogback.configurationFile} replaces the whole configuration.
   */
  public static void use(LogSettings settings) {
    chosen = settings;
    if (isLoaded
        && System.getProperty(OWN_FILE) == null
        && LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      context.reset();
      var _ = new LogSetup().configure(context);
    }
  }

  /** Returns the control of the level that {@link #use} has set; empty if a file has replaced the configuration. */
  public static Optional<LogControl> control() {
    return System.getProperty(OWN_FILE) == null
            && LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof Logger root
        ? Optional.of(new RootLevel(root, root.getLevel().toString().toLowerCase(Locale.ROOT)))
        : Optional.empty();
  }

  private record RootLevel(Logger root, String configuredLevel) implements LogControl {
    @Override
    public void setLevel(String level) {
      root.setLevel(Level.toLevel(level));
    }
  }

  /**
   * Returns the marker for the level {@code fatal} in JSON. Bitnami's image deletes the data directory after such a line, so it is only
   * for the exit of a member that has nothing to lose.
   */
  public static Marker fatal() {
    return MarkerFactory.getMarker("FATAL");
  }

  /** Returns whether the log is written as JSON. */
  public static boolean isJson() {
    LogSettings settings = chosen;
    return settings != null && settings.format() == Format.JSON;
  }

  /** Blocks until the queued lines are written, but not for long. Call this before {@link Runtime#halt}. */
  public static void flush() {
    if (isLoaded && LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      context
          .getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)
          .iteratorForAppenders()
          .forEachRemaining(appender -> {
            if (appender instanceof QueuedAppender queue) {
              queue.flush();
            }
          });
    }
  }

  private static void flushAtExit() {
    try {
      Runtime.getRuntime().addShutdownHook(new Thread(LogSetup::flush, "balsa-log-flush"));
    } catch (IllegalStateException e) {
      // The process is already ending.
    }
  }

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    isLoaded = true;
    LogSettings settings = chosen;
    String level = System.getProperty(LEVEL, settings == null ? "" : settings.level());
    if (level.isEmpty() || System.getProperty(OWN_FILE) != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    configure(context, settings == null ? LogSettings.stderr(level) : settings);
    context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).setLevel(Level.toLevel(level, Level.INFO));
    flushAtExit();
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  static void configure(LoggerContext context, LogSettings settings) {
    Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.toLevel(settings.level(), Level.INFO));
    for (Stream stream : settings.streams()) {
      ConsoleAppender<String> output = new ConsoleAppender<>();
      output.setTarget(stream == Stream.STDOUT ? "System.out" : "System.err");
      Layout<ILoggingEvent> layout = layout(settings.format(), context);
      start(output, stream == Stream.JOURNAL ? new JournalLayout(layout) : layout, root);
    }
    var _ = RecentLog.attachTo(root);
    for (Path file : settings.files()) {
      FileAppender<String> output =
          settings
              .rotation()
              .map(rotation -> rotating(file, rotation, context))
              .orElseGet(() -> growing(file));
      start(output, layout(settings.format(), context), root);
    }
    context.getLogger("io.netty").setLevel(Level.WARN);
    context.getLogger("io.grpc").setLevel(Level.WARN);
    // The AWS SDK's debug lines contain the signed headers, including session tokens.
    context.getLogger("software.amazon").setLevel(Level.WARN);
  }

  private static Layout<ILoggingEvent> layout(Format format, LoggerContext context) {
    return format == Format.JSON ? new JsonLayout() : new TextLayout(context);
  }

  private static FileAppender<String> growing(Path file) {
    FileAppender<String> output = new FileAppender<>();
    output.setFile(file.toString());
    return output;
  }

  /** Starts a new file each day and when a file is full. Old files have names like {@code etcd-2026-01-31.0.log}. */
  private static FileAppender<String> rotating(
      Path file, Rotation rotation, LoggerContext context) {
    RollingFileAppender<String> output = new RollingFileAppender<>();
    output.setFile(file.toString());
    String stamp = rotation.localTime() ? "-%d{yyyy-MM-dd}.%i" : "-%d{yyyy-MM-dd,UTC}.%i";
    SizeAndTimeBasedRollingPolicy<String> policy =
        new SizeAndTimeBasedRollingPolicy<>() {
          @Override
          public void rollover() {
            if (rotation.backupsMax() > 0) {
              keepNewestBackups(file, rotation.backupsMax() - 1);
            }
            super.rollover();
          }
        };
    policy.setContext(context);
    policy.setParent(output);
    policy.setFileNamePattern(
        file.toString().replaceFirst("(\\.\\w+)?$", stamp + "$1")
            + (rotation.compress() ? ".gz" : ""));
    policy.setMaxFileSize(new FileSize(rotation.bytesMax()));
    policy.setMaxHistory(rotation.daysMax());
    policy.start();
    output.setRollingPolicy(policy);
    return output;
  }

  /** Logback limits only the age and the total size of old files, not their number. */
  private static void keepNewestBackups(Path file, int count) {
    String stem = file.toFile().getName().replaceFirst("\\.\\w+$", "");
    Pattern backup =
        Pattern.compile(Pattern.quote(stem) + "-(\\d{4}-\\d\\d-\\d\\d)\\.(\\d+)(\\.\\w+)?(\\.gz)?");
    File folder = file.toFile().getAbsoluteFile().getParentFile();
    Arrays.stream(Objects.requireNonNullElse(folder.list(), new String[0]))
        .map(backup::matcher)
        .filter(Matcher::matches)
        .sorted(
            Comparator.comparing((Matcher name) -> name.group(1))
                .thenComparingLong(name -> Long.parseLong(name.group(2)))
                .reversed())
        .skip(count)
        .forEach(name -> new File(folder, name.group()).delete());
  }

  private static void start(
      OutputStreamAppender<String> output, Layout<ILoggingEvent> layout, Logger root) {
    LayoutWrappingEncoder<String> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(root.getLoggerContext());
    encoder.setCharset(StandardCharsets.UTF_8);
    encoder.setLayout(
        new LayoutBase<>() {
          @Override
          public String doLayout(String line) {
            return line;
          }
        });
    encoder.start();
    output.setContext(root.getLoggerContext());
    output.setEncoder(encoder);
    output.start();
    QueuedAppender queue = new QueuedAppender(layout, output);
    queue.setContext(root.getLoggerContext());
    queue.start();
    root.addAppender(queue);
  }
}
