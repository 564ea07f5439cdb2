package io.balsa.kv.executable;

import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.graalvm.word.WordFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the memory of the native server small while the server has little to do. Confined to its own thread.
 *
 * <p>Without it, even a small load would fill the whole young generation before the first garbage collection. And the
 * process would keep all pages of its executable that were needed only for the start.
 */
final class MemoryTrimmer implements Runnable {
  private static final Path MAPPINGS = Path.of("/proc/self/smaps");

  static final long PERIOD_SECONDS = 2;

  /** Garbage is collected above this size, or above half the size of the live data, which takes longer to collect. */
  private static final long GARBAGE_BYTES_MIN = 8L << 20;

  /** The number of periods after which pages are released, and then released again. */
  private static final int FIRST_RELEASE = 5;

  private static final int RELEASE_INTERVAL = 300;

  private long collections;
  private long usedAfterCollection;
  private int periods;

  @Override
  public void run() {
    collectIfIdle();
    if (++periods % RELEASE_INTERVAL == FIRST_RELEASE) {
      releasePages();
    }
  }

  /** Collects garbage, unless the load is so high that collections happen by themselves. */
  private void collectIfIdle() {
    long before = collections;
    collections = collections();
    if (collections != before) {
      usedAfterCollection = used();
    } else if (used() - usedAfterCollection
        > Math.max(GARBAGE_BYTES_MIN, usedAfterCollection / 2)) {
      System.gc();
      collections = collections();
      usedAfterCollection = used();
    }
  }

  private static long collections() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
        .sum();
  }

  private static long used() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  private static void releasePages() {
    // Not a static field, because logback would then be configured before the flags are parsed,
    // too.
    Logger log = LoggerFactory.getLogger(MemoryTrimmer.class);
    try {
      for (FileMapping mapping : FileMapping.unchanged(Files.readAllLines(MAPPINGS))) {
        int failed =
            LibC.madvise(
                WordFactory.pointer(mapping.address()),
                WordFactory.unsigned(mapping.size()),
                LibC.MADV_DONTNEED);
        if (failed != 0) {
          log.debug("can't release the pages of {}", mapping);
        }
      }
    } catch (IOException e) {
      log.debug("can't read the memory mappings", e);
    }
  }
}
