package io.balsa.kv.ctl.output;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.UserText;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Consumer;

/** Prints responses in the format that the user has chosen. Thread-safe: responses aren't interleaved. */
public final class Printer {
  /** The formats of etcdctl. */
  public enum Format {
    simple,
    json,
    fields,
    protobuf,
    table;

    /** The formats in which {@link Printer#print(Reply)} can print. */
    public static final List<Format> OF_REPLIES = List.of(simple, json, fields, protobuf);
  }

  private static final int SUMMARY_BYTES = 80;

  private final PrintWriter out;
  private final Format format;
  private final boolean isHex;

  public Printer(PrintWriter out, Format format, boolean isHex) {
    this.out = out;
    this.format = format;
    this.isHex = isHex;
  }

  public Format format() {
    return format;
  }

  public void print(Reply reply) {
    write(
        TextWriter.unescaped(out),
        switch (format) {
          case simple -> reply.appendTo(new SimpleText(isHex)).toString();
          case fields -> reply.appendTo(new FieldText(isHex)).toString();
          case json -> json(reply.json(isHex));
          case protobuf -> ByteText.decode(reply.protobuf());
          case table -> throw unsupported();
        });
  }

  /** Prints a list that isn't a single message of the cluster. */
  public void print(TextTable table, Consumer<FieldText> fields, Object json) {
    write(
        switch (format) {
          case simple -> table.simple();
          case fields -> {
            FieldText text = new FieldText(isHex);
            fields.accept(text);
            yield text.toString();
          }
          case json -> json(json);
          case protobuf -> throw unsupported();
          case table -> table.toString();
        });
  }

  /** Returns a key on one line, for people. */
  public String text(ByteString key) {
    return isHex
        ? SimpleText.HEX.formatHex(key.toByteArray())
        : UserText.exact(ByteText.decode(key));
  }

  /** Returns a value on one line, shortened to about 80 characters. */
  public String summary(ByteString value) {
    boolean isLong = value.size() > SUMMARY_BYTES;
    ByteString start = isLong ? value.substring(0, SUMMARY_BYTES) : value;
    return (isHex ? text(start) : QuotedText.quote(start))
        + (isLong ? "… (" + Output.bytes(value.size()) + ")" : "");
  }

  /** Prints a line of text, whichever output format is chosen. */
  public void line(String line) {
    write(UserText.line(line) + "\n");
  }

  private void write(String text) {
    write(out, text);
  }

  private void write(PrintWriter writer, String text) {
    synchronized (out) {
      writer.print(text);
      writer.flush();
    }
  }

  private static String json(Object value) {
    // Escape HTML's special characters, as etcdctl does. A plain replacement is safe, because they
    // appear only inside JSON strings.
    return Output.json(value)
            .replace("&", "\\u0026")
            .replace("<", "\\u003c")
            .replace(">", "\\u003e")
        + "\n";
  }

  /** Prints the result of a command that etcdctl doesn't have: as text, or as JSON. */
  public void print(String simple, Object json) {
    write(
        switch (format) {
          case simple -> simple;
          case json -> json(json);
          default -> throw unsupported();
        });
  }

  public CtlException unsupported() {
    return new CtlException(
        CtlException.UNSUPPORTED, "this command doesn't support the output format " + format);
  }
}
