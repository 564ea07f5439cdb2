package io.balsa.kv.daemon;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.balsa.kv.admin.LogControl;
import io.balsa.kv.daemon.log.JulBridge;
import io.balsa.kv.daemon.log.LogFlags;
import io.balsa.kv.daemon.log.LogSettings;
import io.balsa.kv.daemon.log.LogSetup;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.model.UserText;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.server.KvServer;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.config.FlagHelp;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.kv.server.pod.PodReconciler;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import java.security.Security;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.Logger;
import org.slf4j.LoggerFactory;

/**
 * The program {@code balsa}. Exit codes: 0 after a requested stop, 1 if the member can't start or continue, 2 for an
 * invalid command line, 3 if it has run out of memory or threads, 4 if it was removed from its cluster and must not be
 * restarted. For every code except 0, stderr contains an explanation.
 */
public final class BalsaMain {
  private static final int STOPPED = 0;
  private static final int FAILED = 1;
  private static final int INVALID_USAGE = 2;

  /**
   * The exit code after running out of memory or threads. It equals that of {@code -XX:+ExitOnOutOfMemoryError}, which itself
   * covers neither direct memory nor threads.
   */
  private static final int OUT_OF_MEMORY = 3;

  private static final int REMOVED = 4;

  /** The time after which the process exits without its explanation, because stderr is blocked. */
  private static final long PRINT_MILLIS_MAX = 2_000;

  /** The process exits after this time even if closing takes longer. Acknowledged writes are already durable. */
  private static final long STOP_MILLIS_MAX = 15_000;

  /**
   * A strong reference to gRPC's logger. Without it, the logger could be garbage-collected and lose its level, because
   * java.util.logging stores only weak references.
   */
  private static final Logger GRPC_LOG = Logger.getLogger("io.grpc");

  private static final ScheduledExecutorService HOUSEKEEPING =
      Executors.newSingleThreadScheduledExecutor(
          new ThreadFactoryBuilder().setNameFormat("balsa-housekeeping").setDaemon(true).build());

  /** Lets the member change the log level. An embedded member may not, because logging belongs to its application. */
  private static final class ProgramEnvironment implements MemberEnvironment {
    @Override
    public Optional<LogControl> logControl() {
      return LogSetup.control();
    }
  }

  private BalsaMain() {}

  public static void main(String[] args) {
    SerialHeap.ofJvm()
        .map(heap -> new HeapSizer(heap, System::nanoTime, CpuProbe::isStarved))
        .ifPresent(sizer -> runPeriodically(sizer, HeapSizer.PERIOD_SECONDS));
    Thread.setDefaultUncaughtExceptionHandler(BalsaMain::onUncaught);
    disableDnsCache();
    ProcessName.apply();
    int code = run(List.of(args));
    if (code != STOPPED) {
      System.exit(code);
    }
  }

  private static void runPeriodically(Runnable task, long periodSeconds) {
    var _ =
        HOUSEKEEPING.scheduleWithFixedDelay(task, periodSeconds, periodSeconds, TimeUnit.SECONDS);
  }

  /**
   * Disables the JVM's DNS cache, which returns the old address of a replaced container for 30 s. Must be called before
   * the first DNS query. The setting is global, so only the program changes it, never the library.
   */
  static void disableDnsCache() {
    Security.setProperty("networkaddress.cache.ttl", "0");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
  }

  /** Runs the server until it fails or the member is removed. After a signal, the shutdown hook ends the process. */
  private static int run(List<String> args) {
    ServerConfig config;
    Flags flags;
    try {
      flags = ProgramSettings.load(args, System.getenv());
      if (flags.isOn("version")) {
        System.out.print(version());
        return STOPPED;
      }
      if (flags.isOn("help")) {
        System.out.print(FlagHelp.text());
        return STOPPED;
      }
      configureLogging(LogFlags.parse(flags));
      config = ServerConfig.of(flags);
    } catch (UsageException e) {
      return explain(INVALID_USAGE, e);
    }
    try {
      return serve(config, flags);
    } catch (RemovedException e) {
      return fail(config, REMOVED, e);
    } catch (StartupException e) {
      return fail(config, exitCodeOf(e), e);
    } catch (RuntimeException e) {
      LoggerFactory.getLogger(BalsaMain.class).error("unexpected error: can't start the member", e);
      return exitCodeOf(e);
    }
  }

  private static int serve(ServerConfig config, Flags flags) {
    org.slf4j.Logger log = LoggerFactory.getLogger(BalsaMain.class);
    flags.withoutEffect().forEach(log::info);
    for (String warning : flags.warnings()) {
      log.warn(warning);
    }
    for (String warning : config.warnings()) {
      log.warn(warning);
    }
    if (Failpoints.areArmed()) {
      log.warn("{} is set, for tests only: this member injects faults", Failpoints.PROPERTY);
    }
    AtomicInteger exitCode = new AtomicInteger(STOPPED);
    try {
      while (runUntilReplaced(config, exitCode)) {
        log.info("'balsactl restore --join' has named a new cluster; restarting as its member");
      }
      return STOPPED;
    } catch (CompletionException e) {
      if (e.getCause() instanceof RemovedException removed) {
        exitCode.set(REMOVED);
        return fail(config, REMOVED, removed);
      }
      exitCode.set(exitCodeOf(e));
      if (e.getCause() instanceof StartupException refused) {
        return fail(config, exitCode.get(), refused);
      }
      boolean isRepaired = config.selfRepair() && DataCorruptionException.findIn(e).isPresent();
      log.error(
          "member {} stops {}",
          config.name(),
          isRepaired ? "for a repair, which its next start makes" : "after an unrecoverable error",
          e.getCause());
      return exitCode.get();
    }
  }

  /** Runs the member until it stops. Returns true if a restore wants to replace its files; the member is then closed. */
  private static boolean runUntilReplaced(ServerConfig config, AtomicInteger exitCode) {
    Opened opened = open(config, exitCode);
    KvServer server = opened.server();
    server.publish(); // A member that has reported its readiness must handle SIGTERM.
    var _ = server.ready().thenRunAsync(SystemdNotifier::notifyReady);
    CompletableFuture<Boolean> isReplaced = server.stopped().thenApply(stopped -> false);
    // A thread of its own, because the disk may hang.
    Thread.ofPlatform()
        .name("balsa-replacement")
        .daemon()
        .start(() -> {
          while (!isReplaced.isDone()) {
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
            if (Replacement.isPending(Disk.ofSystem(), config.dataDir())) {
              isReplaced.complete(true);
            }
          }
        });
    if (!isReplaced.join()) {
      return false;
    }
    server.close();
    Runtime.getRuntime().removeShutdownHook(opened.stopHook());
    return true;
  }

  private record Opened(KvServer server, Thread stopHook) {}

  /** Opens the server, and lets a signal stop it. The start can take minutes, so a signal ends it at once, like a crash. */
  private static Opened open(ServerConfig config, AtomicInteger exitCode) {
    CompletableFuture<Runnable> close = new CompletableFuture<>();
    Runnable abort =
        () -> LoggerFactory.getLogger(BalsaMain.class).info("stopped during the start");
    long millisMax =
        STOP_MILLIS_MAX + (config.pods().isPresent() ? PodReconciler.SCALE_DOWN_MAX.toMillis() : 0);
    Thread hook =
        new Thread(() -> stop(close.getNow(abort), millisMax, exitCode.get()), "balsa-stop");
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      KvServer server = KvServer.open(config, new ProgramEnvironment());
      close.complete(server::close);
      return new Opened(server, hook);
    } catch (RuntimeException | Error e) {
      Runtime.getRuntime().removeShutdownHook(hook); // It would replace the exit code.
      throw e;
    }
  }

  /**
   * Closes the server within a bounded time and exits with the given code. Without an explicit code, the JVM would exit
   * with a code other than 0 after a signal, and a supervisor would report a failure.
   */
  private static void stop(Runnable close, long millisMax, int exitCode) {
    runBounded("balsa-close", close, millisMax);
    LogSetup.flush();
    Runtime.getRuntime().halt(exitCode);
  }

  /** Runs a task that may hang, and waits for it only for a limited time. */
  private static void runBounded(String name, Runnable task, long millisMax) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
    try {
      thread.join(millisMax);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static int exitCodeOf(Throwable failure) {
    return Throwables.getCausalChain(failure).stream().anyMatch(OutOfMemoryError.class::isInstance)
        ? OUT_OF_MEMORY
        : FAILED;
  }

  /** Ends the process if a thread has ended for lack of memory. An orderly stop would need memory and threads itself. */
  private static void onUncaught(Thread thread, Throwable failure) {
    try {
      LoggerFactory.getLogger(BalsaMain.class)
          .error("the thread {} has failed", thread.getName(), failure);
      LogSetup.flush();
    } finally {
      if (exitCodeOf(failure) == OUT_OF_MEMORY) {
        Runtime.getRuntime().halt(OUT_OF_MEMORY);
      }
    }
  }

  private static void configureLogging(LogSettings settings) {
    LogSetup.use(settings);
    LogManager.getLogManager().reset();
    Logger.getLogger("").addHandler(new JulBridge());
    GRPC_LOG.setLevel(Level.SEVERE);
  }

  private static int fail(ServerConfig config, int exitCode, RuntimeException e) {
    if (LogSetup.isJson()) {
      org.slf4j.Logger log = LoggerFactory.getLogger(BalsaMain.class);
      if (exitCode == REMOVED || DataDirectory.isUnused(config.dataDir())) {
        log.error(LogSetup.fatal(), e.getMessage());
      } else {
        log.error(e.getMessage());
      }
    }
    return explain(exitCode, e);
  }

  private static int explain(int exitCode, RuntimeException e) {
    LogSetup.flush();
    runBounded(
        "balsa-exit",
        () -> System.err.println(UserText.line("balsa: " + e.getMessage())),
        PRINT_MILLIS_MAX);
    return exitCode;
  }

  /** Returns the output of {@code --version}. The first line has etcd's format, which scripts parse. */
  private static String version() {
    return String.format(
        Locale.ROOT,
        "etcd Version: %s%nBalsa Version: %s%nGit SHA: %s%nJava Version: %s%nJava OS/Arch: %s/%s%n",
        ServerVersion.ETCD,
        ServerVersion.BALSA,
        ServerVersion.commit(),
        System.getProperty("java.version"),
        System.getProperty("os.name").toLowerCase(Locale.ROOT),
        System.getProperty("os.arch"));
  }
}
