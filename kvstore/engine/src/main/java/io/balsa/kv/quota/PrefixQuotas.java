package io.balsa.kv.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.SpaceCost;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.admin.PrefixUsage;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import io.balsa.kv.request.AdmissionControl;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.CommandAuthorizer;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.rows.SeekableKeys;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.raft.spi.RaftRuntime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.ToLongFunction;

/**
 * Rejects the commands that would enlarge a key prefix beyond its quota. A full prefix still accepts deletions, and puts
 * that don't enlarge their keys. Commands in flight aren't counted. Thread-safe.
 */
public final class PrefixQuotas implements AdmissionControl.StateRule, AutoCloseable {

  /** The heap of a call that waits for an exact check, without its command. */
  private static final int CHECK_BYTES = 4 << 10;

  private final MemoryBudget waitingChecks;

  private final KvStateMachine state;
  private final Executor reads;
  private final PrefixSizes sizes;
  private final ClientRejections rejections;

  /**
   * Must be created before entries are applied, and closed before the state.
   *
   * @param reads runs tasks that may wait for the disk
   */
  public PrefixQuotas(
      RaftRuntime runtime, KvStateMachine state, Executor reads, ClientMemory memory) {

    this.state = state;
    this.reads = reads;
    this.rejections = memory.rejections();
    this.waitingChecks = new MemoryBudget(memory.requests().bytesMax());
    this.sizes = new PrefixSizes(runtime, state, () -> state.limits().quotas().keySet());
  }

  /** Returns the quota of each prefix in bytes. */
  public Map<ByteString, Long> quotas() {
    return state.limits().quotas();
  }

  /** Returns the size of the current keys and values with a prefix that has a quota. */
  public long usedBytes(ByteString prefix) {
    return sizes.bytes(prefix);
  }

  /**
   * Returns whether the first scan of a prefix has ended, so that {@link #usedBytes} includes the keys from before its quota was
   * set.
   */
  boolean isMeasured(ByteString prefix) {
    return sizes.isMeasured(prefix);
  }

  /** Returns all quotas with their used bytes. */
  public List<PrefixUsage> usage() {
    return quotas().entrySet().stream()
        .map(quota ->
            PrefixUsage.newBuilder()
                .setPrefix(TextFormat.escapeBytes(quota.getKey()))
                .setUsedBytes(sizes.bytes(quota.getKey()))
                .setQuotaBytes(quota.getValue())
                .build())
        .toList();
  }

  @Override
  public void screen(KvCommand.Builder command) {
    if (!fitsBesideCurrentValues(command)) {
      throw KvError.PREFIX_QUOTA_EXCEEDED.exception();
    }
  }

  private boolean fitsBesideCurrentValues(KvCommand.Builder command) {
    return quotas().isEmpty() || excess(command, key -> 0).isEmpty();
  }

  /** Fails if the command would exceed a quota. Reads the values that it replaces only if it wouldn't fit without subtracting them. */
  @Override
  public CompletableFuture<Void> decide(KvCommand.Builder command) {
    if (fitsBesideCurrentValues(command)) {
      return CompletableFuture.completedFuture(null);
    }
    KvCommand built = command.build();
    // Reserve memory for the command, which stays in the queue of reads even if its call is
    // cancelled.
    MemoryBudget.Reservation memory = waitingChecks.open();
    if (!memory.tryExtend(CHECK_BYTES + 2L * built.getSerializedSize())) {
      memory.close();
      return CompletableFuture.failedFuture(KvError.TOO_MANY_REQUESTS.exception());
    }
    // Unlike runAsync, this reports a full queue through the future.
    return CompletableFuture.completedFuture(built)
        .thenAcceptAsync(this::checkExactly, reads)
        .whenComplete((admitted, failure) -> memory.close());
  }

  private void checkExactly(KvCommand command) {
    PublishedState now = state.retain();
    try {
      if (now.auth().enabled()) {
        // Check the permission first. Otherwise, the quota error would reveal the size of a value
        // to a user without permission.
        CommandAuthorizer.check(command, now.auth(), lease -> SeekableKeys.NONE);
      }
      Optional<Excess> excess = excess(command, key -> currentSize(now.reader(), key));
      if (excess.isPresent()) {
        report(excess.get());
        throw KvError.PREFIX_QUOTA_EXCEEDED.exception();
      }
    } finally {
      now.snapshot().close();
    }
  }

  private static long currentSize(MvccReader reader, ByteString key) {
    VersionRow version = reader.latest(key);
    return PrefixSizes.sizeOf(version == null ? null : reader.keyValue(key, version));
  }

  /** A command's growth that doesn't fit into the quota of a prefix. All sizes are bytes. */
  private record Excess(ByteString prefix, long growth, long used, long quota) {}

  private Optional<Excess> excess(
      KvCommandOrBuilder command, ToLongFunction<ByteString> currentSize) {
    for (Map.Entry<ByteString, Long> quota : quotas().entrySet()) {
      ByteString prefix = quota.getKey();
      long growth = SpaceCost.ofPuts(command, put -> growth(prefix, put, currentSize));
      if (growth <= 0) {
        continue;
      }
      long used = sizes.bytes(prefix);
      if (growth > quota.getValue() - used) {
        return Optional.of(new Excess(prefix, growth, used, quota.getValue()));
      }
    }
    return Optional.empty();
  }

  /** @param currentSize returns the size of a key with its value, or a lower bound */
  private static long growth(
      ByteString prefix, PutRequest put, ToLongFunction<ByteString> currentSize) {
    ByteString key = put.getKey();
    return put.getIgnoreValue() || !key.startsWith(prefix)
        ? 0
        : (long) key.size() + put.getValue().size() - currentSize.applyAsLong(key);
  }

  private void report(Excess excess) {
    rejections.add(
        ClientRejections.Reason.PREFIX_QUOTA,
        () ->
            "rejected a write that would add %d bytes to the prefix '%s', which uses %d of its %d bytes"
                .formatted(
                    excess.growth,
                    TextFormat.escapeBytes(excess.prefix),
                    excess.used,
                    excess.quota));
  }

  @Override
  public void close() {
    sizes.close();
  }
}
