package io.balsa.raft.server.host;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Function;

/** What a start has opened so far, and must close if it fails. Not thread-safe. */
public final class Startup {
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  private Startup() {}

  /** Returns the result of the steps. If they throw an exception, closes their parts in reverse order. */
  public static <T> T run(Function<Startup, T> steps) {
    Startup startup = new Startup();
    try {
      return steps.apply(startup);
    } catch (RuntimeException | LinkageError e) {
      for (AutoCloseable part : startup.opened) {
        try {
          part.close();
        } catch (Exception suppressed) {
          e.addSuppressed(suppressed);
        }
      }
      throw e;
    }
  }

  public <T extends AutoCloseable> T add(T part) {
    opened.push(part);
    return part;
  }

  /** Forgets the parts that were opened so far, because they now have an owner that closes them. */
  void handOver() {
    opened.clear();
  }
}
