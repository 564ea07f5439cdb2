package io.balsa.kv.daemon;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the JVM compile the code that serves calls before the first call arrives (docs/decisions/0052). It compiles the
 * methods that were hot in the training run as soon as their classes are initialized, so the warm-up needs no calls and
 * touches no data.
 */
final class WarmUp {
  /** The system property in which {@code bin/balsa} names a file with one class in each line. */
  static final String PROPERTY = "balsa.warmUp";

  private static final Logger log = LoggerFactory.getLogger(WarmUp.class);

  private WarmUp() {}

  /**
   * Initializes the classes. An outdated or unreadable file is only logged. Must run before the member starts threads,
   * because two threads that enter a cycle of initializers at different classes deadlock.
   */
  static void run(Path classNames) {
    try {
      for (String name : Files.readAllLines(classNames)) {
        initialize(name);
      }
    } catch (IOException | ClassNotFoundException e) {
      log.warn(
          "can't warm up with {}, so the first calls are slower; run balsa-archive again: {}",
          classNames,
          e.toString());
    }
  }

  private static void initialize(String name) throws ClassNotFoundException {
    try {
      Class.forName(name);
    } catch (LinkageError e) {
      // Unlike the training run, this member may run without Netty's native transport.
      log.debug("the warm-up skips {}", name, e);
    }
  }
}
