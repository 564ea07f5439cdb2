package io.balsa.kv.ctl.output;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.KeyValue;
import java.util.HexFormat;

/** The text of a response in the format "simple". Not thread-safe. */
public final class SimpleText {
  static final HexFormat HEX = HexFormat.of().withPrefix("\\x");

  private final StringBuilder text = new StringBuilder();
  private final boolean isHex;

  SimpleText(boolean isHex) {
    this.isHex = isHex;
  }

  public void line(String line) {
    text.append(UserText.line(line)).append('\n');
  }

  /** Appends one or more lines, in which the caller has escaped all names. */
  public void escaped(String lines) {
    text.append(lines).append('\n');
  }

  /** Appends a key or a value unchanged, because scripts read it as they do from etcdctl. */
  public void line(ByteString bytes) {
    text.append(isHex ? HEX.formatHex(bytes.toByteArray()) : ByteText.decode(bytes)).append('\n');
  }

  public void keyValue(KeyValue kv) {
    line(kv.getKey());
    line(kv.getValue());
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
