package io.balsa.kv.ctl.client;

import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.model.KeyRange;
import io.balsa.raft.model.Bytes;
import java.util.Optional;

/**
 * A key or a range of keys, as the API of etcd represents it.
 *
 * @param end empty for a single key; a zero byte if the range has no end
 */
public record KeySpan(ByteString key, ByteString end) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /**
   * Returns the range that a command describes with one or two keys and the options --prefix and --from-key.
   *
   * @throws CtlException if the options contradict each other
   */
  public static KeySpan of(String key, Optional<String> end, boolean isPrefix, boolean isFromKey) {
    if ((isPrefix && isFromKey) || (end.isPresent() && (isPrefix || isFromKey))) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--prefix, --from-key and the end of a range exclude each other: use only one");
    }
    ByteString start = ByteText.encode(key);
    if (isFromKey || (isPrefix && start.isEmpty())) {
      return new KeySpan(start.isEmpty() ? ZERO : start, ZERO);
    }
    return isPrefix
        ? ofPrefix(start)
        : new KeySpan(start, end.map(ByteText::encode).orElse(ByteString.EMPTY));
  }

  /** Returns the range of all keys with a prefix; all keys if it is empty. */
  public static KeySpan ofPrefix(ByteString prefix) {
    return prefix.isEmpty()
        ? new KeySpan(ZERO, ZERO)
        : new KeySpan(
            prefix,
            ByteString.copyFrom(
                KeyRange.prefix(Bytes.wrap(prefix.toByteArray())).end().toByteArray()));
  }
}
