package io.balsa.kv.simulator.history;

/** Prints messages in the explanation of a violation. Stateless. */
public final class MessageText {

  private static final int LENGTH_MAX = 2_000;

  private MessageText() {}

  /** Returns one line, in which long keys and values are shortened. */
  public static String of(Object messages) {
    String line =
        messages.toString().replaceAll("(: \".{24}).{8,}\"", "$1...\"").replaceAll("\\s+", " ");
    return "{"
        + (line.length() > LENGTH_MAX ? line.substring(0, LENGTH_MAX) + "..." : line.strip())
        + "}";
  }
}
