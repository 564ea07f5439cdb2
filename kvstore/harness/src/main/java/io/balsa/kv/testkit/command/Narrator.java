package io.balsa.kv.testkit.command;

import java.io.PrintStream;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Prints one aligned line per step: duration, topic and result. Not thread-safe. */
public final class Narrator {
  private static final String DIM = "\u001b[2m";
  private static final String BOLD = "\u001b[1m";
  private static final String RED = "\u001b[31m";
  private static final String PLAIN = "\u001b[0m";

  private final PrintStream out;
  private final boolean colour = Boolean.getBoolean("balsa.terminal");
  private long stepStart = System.nanoTime();

  public Narrator(PrintStream out) {
    this.out = out;
  }

  /** Prints a line without a duration and starts timing the next step. */
  public void say(String text) {
    out.println(text);
    stepStart = System.nanoTime();
  }

  /** Prints the result of a step with the time since the previous line. */
  public void step(String topic, String format, Object... arguments) {
    line(topic, String.format(Locale.ROOT, format, arguments), "");
  }

  /** Like {@link #step}, in bold. */
  public void highlight(String topic, String format, Object... arguments) {
    line(topic, String.format(Locale.ROOT, format, arguments), BOLD);
  }

  public void failure(String text) {
    out.println(paint(RED, text));
  }

  private void line(String topic, String text, String style) {
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - stepStart);
    String time = String.format(Locale.ROOT, "%,8d ms", millis);
    out.println(paint(DIM, time) + "  " + paint(BOLD, pad(topic)) + paint(style, text));
    stepStart = System.nanoTime();
  }

  private static String pad(String topic) {
    return String.format(Locale.ROOT, "%-10s", topic);
  }

  private String paint(String style, String text) {
    return colour && !style.isEmpty() ? style + text + PLAIN : text;
  }
}
