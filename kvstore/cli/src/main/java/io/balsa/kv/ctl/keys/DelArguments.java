package io.balsa.kv.ctl.keys;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.ctl.client.RangeOptions;
import io.balsa.kv.proto.DeleteRangeRequest;
import java.util.Optional;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments of {@code del}, also within a transaction. */
final class DelArguments {
  @Parameters(index = "0", paramLabel = "KEY", description = "Key, or start of a range.")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "END",
      description = "First key after the range.")
  private Optional<String> end = Optional.empty();

  @Option(names = "--prefix", description = "Delete all keys that start with KEY.")
  private boolean isPrefix;

  @Option(names = "--from-key", description = "Delete KEY and all keys after it.")
  private boolean isFromKey;

  @Option(
      names = "--range",
      description = "Delete the keys from KEY to END immediately, not after two seconds.")
  private boolean isRange;

  @Option(names = "--prev-kv", description = "Also show the deleted keys and values.")
  private boolean hasPrevious;

  /** Returns whether a range end was given without {@code --range}. The user may have meant it as a second key to delete. */
  boolean isDoubtful() {
    return end.isPresent() && !isRange;
  }

  DeleteRangeRequest request() {
    KeySpan span = RangeOptions.span(key, end, isPrefix, isFromKey);
    return span.delete().setPrevKv(hasPrevious).build();
  }
}
