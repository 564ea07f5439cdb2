package io.balsa.kv.ctl.keys;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.ctl.client.RangeOptions;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeRequest.SortOrder;
import io.balsa.kv.proto.RangeRequest.SortTarget;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments of {@code get}, also within a transaction. */
final class GetArguments {
  /** The consistency of a read: linearizable ({@code l}) or serializable ({@code s}). */
  enum Consistency {
    l,
    s
  }

  private enum Order {
    NONE,
    ASCEND,
    DESCEND
  }

  private enum Target {
    KEY,
    CREATE,
    MODIFY,
    VALUE,
    VERSION
  }

  @Parameters(index = "0", paramLabel = "KEY", description = "Key, or start of a range.")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "END",
      description = "First key after the range.")
  private Optional<String> end = Optional.empty();

  @Mixin private RangeOptions range = new RangeOptions();

  @Option(names = "--rev", paramLabel = "REVISION", description = "Read an earlier revision.")
  private long revision;

  @Option(names = "--limit", paramLabel = "N", description = "Maximum number of keys.")
  private long limit;

  @Option(
      names = "--order",
      paramLabel = "ORDER",
      description = "Order of the keys: ${COMPLETION-CANDIDATES}.")
  private Order order = Order.NONE;

  @Option(
      names = "--sort-by",
      paramLabel = "FIELD",
      description = "Field that determines the order: ${COMPLETION-CANDIDATES} (${DEFAULT-VALUE}).")
  private Target target = Target.KEY;

  @Option(names = "--keys-only", description = "Read no values.")
  private boolean isKeysOnly;

  @Option(names = "--count-only", description = "Only count the keys; needs -w fields.")
  private boolean isCountOnly;

  @Option(
      names = "--consistency",
      paramLabel = "l|s",
      description =
          "'l' returns the latest data of the cluster, 's' the data of the member, which may be"
              + " older (${DEFAULT-VALUE}).")
  private Consistency consistency = Consistency.l;

  @Option(
      names = "--min-create-rev",
      paramLabel = "REVISION",
      description = "Omit keys that were created earlier.")
  private long createRevisionMin;

  @Option(
      names = "--max-create-rev",
      paramLabel = "REVISION",
      description = "Omit keys that were created later.")
  private long createRevisionMax;

  @Option(
      names = "--min-mod-rev",
      paramLabel = "REVISION",
      description = "Omit keys whose last write was earlier.")
  private long modRevisionMin;

  @Option(
      names = "--max-mod-rev",
      paramLabel = "REVISION",
      description = "Omit keys whose last write was later.")
  private long modRevisionMax;

  /** @throws CtlException if arguments contradict each other */
  RangeRequest request() {
    if (isKeysOnly && isCountOnly) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS, "--keys-only and --count-only exclude each other");
    }
    checkOrder("create", createRevisionMin, createRevisionMax);
    checkOrder("mod", modRevisionMin, modRevisionMax);
    KeySpan span = range.span(key, end);
    return span.range()
        .setRevision(Math.max(0, revision))
        .setLimit(limit)
        .setSortOrder(SortOrder.valueOf(order.name()))
        .setSortTarget(target == Target.MODIFY ? SortTarget.MOD : SortTarget.valueOf(target.name()))
        .setKeysOnly(isKeysOnly)
        .setCountOnly(isCountOnly)
        .setSerializable(consistency == Consistency.s)
        .setMinCreateRevision(createRevisionMin)
        .setMaxCreateRevision(createRevisionMax)
        .setMinModRevision(modRevisionMin)
        .setMaxModRevision(modRevisionMax)
        .build();
  }

  private static void checkOrder(String name, long min, long max) {
    if (max > 0 && min > max) {
      throw new CtlException(
          CtlException.UNSUPPORTED,
          "--min-%s-rev=%d is greater than --max-%s-rev=%d".formatted(name, min, name, max));
    }
  }
}
