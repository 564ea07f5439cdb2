package io.balsa.examples.chaos.checker;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Collects the results of one check. Thread-safe. */
public final class Findings {
  private static final int MESSAGES_MAX = 10;
  private static final int CHARS_MAX = 1000;

  private final String check;
  private final Consumer<String> log;
  private final List<String> messages = new ArrayList<>();
  private long count;
  private long checked;

  public Findings(String check) {
    this(check, message -> {});
  }

  /** @param log receives the first violations when they occur */
  public Findings(String check, Consumer<String> log) {
    this.check = check;
    this.log = log;
  }

  /** Counts one checked item, such as an operation or an event. */
  public synchronized void checked() {
    checked++;
  }

  public synchronized void violated(String message) {
    count++;
    if (messages.size() < MESSAGES_MAX) {
      messages.add(truncate(message));
      log.accept("VIOLATED " + check + ": " + message);
    }
  }

  /** Truncates long messages. The history file has the full response. */
  private static String truncate(String message) {
    return message.length() <= CHARS_MAX
        ? message
        : message.substring(0, CHARS_MAX)
            + " … ("
            + (message.length() - CHARS_MAX)
            + " characters more)";
  }

  synchronized Verdict verdict() {
    return new Verdict(check, checked, messages, count, "");
  }
}
