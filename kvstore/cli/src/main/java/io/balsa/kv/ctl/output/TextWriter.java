package io.balsa.kv.ctl.output;

import io.balsa.kv.model.UserText;
import java.io.PrintWriter;

/**
 * The standard output or error output of a command. It escapes whatever could control a terminal, so no command can forget that. Only
 * line feeds and tabs pass: a name that may contain them still needs {@link UserText#line}. Thread-safe.
 */
public final class TextWriter extends PrintWriter {
  private final PrintWriter target;

  public TextWriter(PrintWriter target) {
    super(target, true);
    this.target = target;
  }

  /** Returns a writer to the same destination that escapes nothing, for data and for the command's own control sequences. */
  public static PrintWriter unescaped(PrintWriter out) {
    return out instanceof TextWriter text ? text.target : out;
  }

  @Override
  public void write(String text, int offset, int length) {
    target.write(UserText.lines(text.substring(offset, offset + length)));
  }

  @Override
  public void write(char[] text, int offset, int length) {
    write(new String(text, offset, length));
  }

  @Override
  public void write(int c) {
    write(String.valueOf((char) c));
  }
}
