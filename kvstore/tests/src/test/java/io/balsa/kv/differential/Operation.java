package io.balsa.kv.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.util.regex.Pattern;

/**
 * A request, with {@link Symbols} for values that are only known when it is sent. Immutable.
 *
 * @param stream the index of the client's watch stream; 0 for other calls
 */
record Operation(CallType call, Message request, int stream) {
  private static final int TEXT_MAX = 4000;

  private static final Pattern MANY_ZEROS = Pattern.compile("(\\\\000){20,}+");

  Operation(CallType call, Message request) {
    this(call, request, 0);
  }

  /** Returns the call and its request in protobuf's text format, with readable symbols. */
  @Override
  public String toString() {
    String where = call == CallType.WATCH ? " on stream " + stream : "";
    return call + where + " {" + text(request) + "}";
  }

  static String text(Message message) {
    String text =
        MANY_ZEROS
            .matcher(
                Symbols.withNames(
                    TextFormat.printer().emittingSingleLine(true).printToString(message)))
            .replaceAll("…");
    return text.length() <= TEXT_MAX
        ? text
        : text.substring(0, TEXT_MAX) + "… (" + text.length() + " characters)";
  }
}
