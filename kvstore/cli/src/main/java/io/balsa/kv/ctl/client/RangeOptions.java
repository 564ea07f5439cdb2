package io.balsa.kv.ctl.client;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Options that select a range of keys. */
public final class RangeOptions {
  @Option(names = "--prefix", description = "Select all keys that start with KEY.")
  private boolean isPrefix;

  @Option(names = "--from-key", description = "Select KEY and all keys after it.")
  private boolean isFromKey;

  /**
   * Returns the selected key or range.
   *
   * @throws CtlException if the options contradict each other or {@code end}
   */
  public KeySpan span(String key, Optional<String> end) {
    return span(key, end, isPrefix, isFromKey);
  }

  /** Like {@link #span(String, Optional)}, for a command that declares these options itself. */
  public static KeySpan span(
      String key, Optional<String> end, boolean isPrefix, boolean isFromKey) {
    if ((isPrefix && isFromKey) || (end.isPresent() && (isPrefix || isFromKey))) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--prefix, --from-key and the end of a range exclude each other: use only one");
    }
    ByteString start = ByteText.encode(key);
    if (isFromKey) {
      return start.isEmpty() ? KeySpan.ALL : new KeySpan(start, KeySpan.ZERO);
    }
    return isPrefix
        ? KeySpan.ofPrefix(start)
        : new KeySpan(start, end.map(ByteText::encode).orElse(ByteString.EMPTY));
  }
}
