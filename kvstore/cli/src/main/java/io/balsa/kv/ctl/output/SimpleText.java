package io.balsa.kv.ctl.output;

import com.google.protobuf.ByteString;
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
    text.append(line).append('\n');
  }

  public void line(ByteString bytes) {
    line(isHex ? HEX.formatHex(bytes.toByteArray()) : ByteText.decode(bytes));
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
