package io.balsa.kv.http.latency;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.LogLimiter;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.KvResult;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A state machine that logs batches of commands that take longer than {@code --warning-apply-duration}. Has the
 * threading rules of {@link DurableStateMachine}, except that any thread may call {@link #count}.
 */
public final class SlowApplyLog implements DurableStateMachine<KvResult> {
  private static final Logger log = LoggerFactory.getLogger(SlowApplyLog.class);

  private final DurableStateMachine<KvResult> state;
  private final long limitNanos;
  private final LogLimiter limiter = new LogLimiter();
  private final LongAdder slowBatches = new LongAdder();

  public SlowApplyLog(DurableStateMachine<KvResult> state, SlowLimits limits) {
    this.state = state;
    this.limitNanos = limits.apply().toNanos();
  }

  public long count() {
    return slowBatches.sum();
  }

  @Override
  public void validate(Bytes command) {
    state.validate(command);
  }

  @Override
  public void applyAll(List<Entry> commands, EntryId through, Results<KvResult> results) {
    long start = System.nanoTime();
    state.applyAll(commands, through, results);
    long nanos = System.nanoTime() - start;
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

  @Override
  public KvResult apply(EntryId id, Bytes command) {
    return state.apply(id, command);
  }

  @Override
  public EntryId lastApplied() {
    return state.lastApplied();
  }

  @Override
  public EntryId flush() {
    return state.flush();
  }

  @Override
  public Snapshot capture() {
    return state.capture();
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    state.restore(meta, snapshot);
  }

  @Override
  public String describeCommand(Bytes command) {
    return state.describeCommand(command);
  }

  @Override
  public String describeResult(Bytes command, KvResult result) {
    return state.describeResult(command, result);
  }

  @Override
  public String describeState() {
    return state.describeState();
  }
}
