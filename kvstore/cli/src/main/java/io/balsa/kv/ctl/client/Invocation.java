package io.balsa.kv.ctl.client;

import java.io.InputStream;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import picocli.CommandLine.Model.CommandSpec;

/** One run of {@code balsactl}: its standard input, its environment variables and its open connections. Thread-safe. */
public final class Invocation implements AutoCloseable {
  private final InputStream in;
  private final Map<String, String> environment;
  private final Queue<Runnable> atEnd = new ConcurrentLinkedQueue<>();

  /** The root command, through which the other commands find their invocation. */
  public interface Source {
    Invocation invocation();
  }

  public Invocation(InputStream in, Map<String, String> environment) {
    this.in = in;
    this.environment = environment;
  }

  /** Returns the run to which a command belongs. */
  public static Invocation of(CommandSpec command) {
    if (command.root().userObject() instanceof Source source) {
      return source.invocation();
    }
    throw new IllegalStateException("the root command has no invocation");
  }

  public InputStream in() {
    return in;
  }

  public Map<String, String> environment() {
    return environment;
  }

  /** Registers a task that runs when the command has ended. */
  void atEnd(Runnable task) {
    atEnd.add(task);
  }

  @Override
  public void close() {
    atEnd.forEach(Runnable::run);
  }
}
