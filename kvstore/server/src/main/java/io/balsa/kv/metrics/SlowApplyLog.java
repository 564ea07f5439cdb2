package io.balsa.kv.metrics;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.LogLimiter;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.ApplyHooks;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs batches of commands that take longer than {@code --warning-apply-duration}. Any thread may call {@link #count}. */
public final class SlowApplyLog implements ApplyHooks.ApplyTimer {
  private static final Logger log = LoggerFactory.getLogger(SlowApplyLog.class);

  private final long limitNanos;
  private final LogLimiter limiter = new LogLimiter();
  private final LongAdder slowBatches = new LongAdder();

  public SlowApplyLog(SlowLimits limits) {
    this.limitNanos = limits.apply().toNanos();
  }

  public long count() {
    return slowBatches.sum();
  }

  @Override
  public void onApplied(List<Entry> commands, EntryId through, long nanos) {
    if (nanos > limitNanos && !commands.isEmpty()) {
      onSlow(commands, through, nanos);
    }
  }

  private void onSlow(List<Entry> commands, EntryId through, long nanos) {
    slowBatches.increment();
    OptionalLong omitted = limiter.admit(System.nanoTime());
    if (omitted.isPresent()) {
      log.warn(
          "apply took too long: {} commands, the last at entry {}, took {} ms (limit {} ms);"
              + " largest command: {}{}",
          commands.size(),
          through,
          SlowRequestLog.millis(nanos),
          SlowRequestLog.millis(limitNanos),
          largest(commands),
          LogLimiter.suffix(omitted.getAsLong()));
    }
  }

  private static String largest(List<Entry> commands) {
    Bytes payload =
        commands.stream()
            .map(Entry::payload)
            .max(Comparator.comparingInt(Bytes::size))
            .orElseThrow();
    KvCommand command = CommandCodec.decode(payload);
    String summary =
        switch (command.getBodyCase()) {
          case PUT -> RequestSummary.of(command.getPut());
          case DELETE_RANGE -> RequestSummary.of(command.getDeleteRange());
          case TXN -> RequestSummary.of(command.getTxn());
          default -> "";
        };
    return command.getBodyCase().name().toLowerCase(Locale.ROOT)
        + " of "
        + payload.size()
        + " bytes"
        + (summary.isEmpty() ? "" : ", " + summary);
  }
}
