package io.balsa.kv.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.balsa.kv.call.Rpc;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * A request, with {@link Symbols} for values that are only known when it is sent. Immutable.
 *
 * @param stream the index of the client's watch stream; 0 for other calls
 */
record Operation(Rpc call, Message request, int stream, Spelling spelling) {
  private static final int TEXT_MAX = 4000;

  private static final Pattern MANY_ZEROS = Pattern.compile("(\\\\000){20,}+");

  Operation(Rpc call, Message request) {
    this(call, request, 0);
  }

  Operation(Rpc call, Message request, int stream) {
    this(call, request, stream, Spelling.DEFAULT);
  }

  Operation withRequest(Message other) {
    return new Operation(call, other, stream, spelling);
  }

  Operation withSpelling(Spelling other) {
    return new Operation(call, request, stream, other);
  }

  byte[] json() {
    return RandomJson.write(request, spelling);
  }

  String jsonText() {
    return new String(json(), StandardCharsets.ISO_8859_1);
  }

  /** Returns the call and its request in protobuf's text format, with readable symbols. */
  @Override
  public String toString() {
    String where = call == Rpc.WATCH ? " on stream " + stream : "";
    String json = spelling.equals(Spelling.DEFAULT) ? "" : " as " + shorten(jsonText());
    return call + where + " {" + text(request) + "}" + json;
  }

  static String text(Message message) {
    String text =
        MANY_ZEROS
            .matcher(
                Symbols.withNames(
                    TextFormat.printer().emittingSingleLine(true).printToString(message)))
            .replaceAll("…");
    return shorten(text);
  }

  private static String shorten(String text) {
    return text.length() <= TEXT_MAX
        ? text
        : text.substring(0, TEXT_MAX) + "… (" + text.length() + " characters)";
  }
}
