package io.balsa.kv.daemon;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import javax.management.JMException;
import javax.management.JMRuntimeException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the JVM compile the code that serves calls before the first call arrives (docs/decisions/0052). It compiles the
 * methods that were hot in the training run as soon as their classes are initialized, so the warm-up needs no calls and
 * touches no data.
 */
final class WarmUp {
  /** The system property in which {@code bin/balsa} names the directory with the files of {@code balsa-prepare}. */
  static final String PROPERTY = "balsa.warmUp";

  private static final Logger log = LoggerFactory.getLogger(WarmUp.class);

  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final int PAUSES_MAX = 75;

  private WarmUp() {}

  /**
   * Initializes the classes, and on one processor also waits for the compiler. An outdated or unreadable file is only logged. Must run before the member starts threads,
   * because two threads that enter a cycle of initializers at different classes deadlock.
   *
   * @throws LinkageError if a class outside Netty and gRPC can't be initialized
   */
  static void run(Path lib) {
    try {
      addDirectives(lib.resolve("balsa.directives"));
      for (String name : Files.readAllLines(lib.resolve("balsa.classes"))) {
        initialize(name);
      }
      // Calls that share the only processor with the compiler would queue up for seconds.
      if (Runtime.getRuntime().availableProcessors() == 1) {
        log.info("compiling the code before serving, because there is only one processor");
        awaitIdle(WarmUp::cpuTime, () -> Uninterruptibles.sleepUninterruptibly(PAUSE));
      }
    } catch (IOException | ClassNotFoundException | JMException | JMRuntimeException e) {
      log.warn(
          "can't warm up with the files in {}, so the first calls are slower; run balsa-prepare again: {}",
          lib,
          e.toString());
    }
  }

  /** Returns after a pause in which the process was nearly idle, or after 15 s. The JVM doesn't report the end of its compilations. */
  static void awaitIdle(Supplier<Duration> cpuTime, Runnable pause) {
    for (int i = 0; i < PAUSES_MAX; i++) {
      Duration before = cpuTime.get();
      pause.run();
      if (cpuTime.get().minus(before).compareTo(PAUSE.dividedBy(10)) < 0) {
        return;
      }
    }
  }

  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /** Adds directives for the compilers. The JVM's option for this would print a line before the member's log. */
  private static void addDirectives(Path file) throws JMException, IOException {
    Object response =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "compilerDirectivesAdd",
                new Object[] {new String[] {"\"" + file + "\""}},
                new String[] {String[].class.getName()});
    if (!String.valueOf(response).contains("directives added")) {
      throw new IOException(String.valueOf(response).strip());
    }
  }

  private static void initialize(String name) throws ClassNotFoundException {
    try {
      Class.forName(name);
    } catch (LinkageError e) {
      // A member can run without Netty's native libraries, but not without RocksDB's.
      if (!name.startsWith("io.netty.") && !name.startsWith("io.grpc.")) {
        throw e;
      }
      log.debug("the warm-up skips {}", name, e);
    }
  }
}
