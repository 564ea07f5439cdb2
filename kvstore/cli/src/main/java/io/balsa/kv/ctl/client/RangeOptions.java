package io.balsa.kv.ctl.client;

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
    return KeySpan.of(key, end, isPrefix, isFromKey);
  }
}
