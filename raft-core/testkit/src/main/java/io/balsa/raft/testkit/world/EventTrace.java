package io.balsa.raft.testkit.world;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The most recent events of a run, and a hash over all events and their times. */
public final class EventTrace {
  private static final int EVENTS_KEPT = 150;

  private record Event(long atNanos, String source, Supplier<String> text) {
    String render() {
      String head = String.format(Locale.ROOT, "%12.6f %-4s ", atNanos / 1e9, source);
      return head + text.get().replace("\n", "\n" + " ".repeat(head.length()));
    }
  }

  private final EventQueue queue;
  private final Deque<Event> last = new ArrayDeque<>();
  private @Nullable Consumer<String> echo;
  private boolean hashesText;
  private boolean isFrozen;
  private long hash = 17;

  EventTrace(EventQueue queue) {
    this.queue = queue;
  }

  /** Records a rare event, such as a fault. Its text is part of the hash. */
  public void note(String source, String text) {
    note(source, () -> text);
    mix(text.hashCode());
  }

  /** Records a frequent event. The text is computed later or never, so it must depend only on immutable values. */
  public void note(String source, Supplier<String> text) {
    log(source, text);
    if (hashesText) {
      mix(text.get().hashCode());
    }
  }

  /** Records a line that is never part of the hash, such as a line of a process's log. */
  public void log(String source, Supplier<String> text) {
    if (isFrozen) {
      return;
    }
    last.addLast(new Event(queue.now(), source, text));
    if (last.size() > EVENTS_KEPT) {
      last.removeFirst();
    }
    if (echo != null) {
      echo.accept(last.getLast().render());
    }
  }

  /** Adds a value to the hash. */
  public void mix(long value) {
    if (!isFrozen) {
      hash = (hash ^ value) * 0x9E3779B97F4A7C15L;
      hash ^= hash >>> 29;
    }
  }

  /** Adds the text of frequent events to the hash too, which is slow. */
  public void hashText() {
    hashesText = true;
  }

  /** Passes each further event to the consumer when it happens. */
  public void echoTo(Consumer<String> lines) {
    echo = lines;
  }

  boolean isEchoed() {
    return echo != null;
  }

  /** Ignores all further events, so that the trace ends with the failure. */
  void freeze() {
    isFrozen = true;
  }

  public long hash() {
    return hash;
  }

  /** Returns the most recent events with their times in seconds. */
  public String render() {
    return last.stream().map(event -> event.render() + "\n").collect(Collectors.joining());
  }
}
