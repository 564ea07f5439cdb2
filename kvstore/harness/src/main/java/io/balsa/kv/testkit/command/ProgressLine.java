package io.balsa.kv.testkit.command;

import java.io.PrintWriter;

/** Shows the current activity: in one line that is overwritten on a terminal, otherwise in a line each. Thread-safe. */
public final class ProgressLine {
  private static final int WIDTH = 78;
  private static final String ERASE_LINE = "\r\u001b[K";

  private final PrintWriter out;
  private final boolean terminal;
  private String last = "";

  public ProgressLine(PrintWriter out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
  }

  public synchronized void show(String text) {
    if (terminal) {
      out.print(ERASE_LINE + text.substring(0, Math.min(text.length(), WIDTH)));
    } else if (!text.equals(last)) {
      out.println(text);
    }
    last = text;
    out.flush();
  }

  public synchronized void erase() {
    if (terminal) {
      out.print(ERASE_LINE);
      out.flush();
    }
  }
}
