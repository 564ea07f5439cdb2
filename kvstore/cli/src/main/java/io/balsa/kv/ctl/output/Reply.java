package io.balsa.kv.ctl.output;

import com.google.protobuf.Message;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.ResponseHeader;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A response of the cluster, and how each format shows it. Unless a command sets something else, the format "fields" shows
 * the header, and the format "json" the whole message. Not thread-safe.
 */
public final class Reply {
  private final Message message;
  private final ResponseHeader header;
  private Consumer<SimpleText> simple = text -> {};
  private Consumer<FieldText> fields = text -> {};
  private Optional<Object> json = Optional.empty();
  private boolean hasMemberIds;

  private Reply(Message message, ResponseHeader header) {
    this.message = message;
    this.header = header;
  }

  public static Reply of(Message message, ResponseHeader header) {
    return new Reply(message, header);
  }

  public Reply line(String line) {
    return simple(text -> text.escaped(UserText.lines(line)));
  }

  public Reply simple(Consumer<SimpleText> content) {
    simple = content;
    return this;
  }

  /** Sets the fields after the header. */
  public Reply fields(Consumer<FieldText> content) {
    fields = content;
    return this;
  }

  /** Replaces the JSON of the message. */
  public Reply json(Object content) {
    json = Optional.of(content);
    return this;
  }

  /** Marks the reply as containing member ids, which its JSON shows in hexadecimal if {@code --hex} is set. */
  public Reply withMemberIds() {
    hasMemberIds = true;
    return this;
  }

  /** Appends this reply in the format "simple", and returns the whole text. */
  public SimpleText appendTo(SimpleText text) {
    simple.accept(text);
    return text;
  }

  /** Appends this reply in the format "fields", and returns the whole text. */
  public FieldText appendTo(FieldText text) {
    text.header(header);
    fields.accept(text);
    return text;
  }

  Object json(boolean isHex) {
    return json.orElseGet(() -> MessageJson.of(message, isHex && hasMemberIds));
  }

  byte[] protobuf() {
    return message.toByteArray();
  }
}
