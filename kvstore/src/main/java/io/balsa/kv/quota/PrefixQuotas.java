package io.balsa.kv.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.kv.model.KvError;
import io.balsa.kv.model.KvException;
import io.balsa.kv.model.LogLimiter;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import io.balsa.kv.request.AdmissionControl;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.CommandAuthorizer;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.rows.VersionRow;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects the commands that would enlarge a key prefix beyond its quota. A full prefix still accepts deletions, and puts
 * that don't enlarge their keys. Commands in flight aren't counted. Thread-safe.
 */
public final class PrefixQuotas implements AdmissionControl, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PrefixQuotas.class);

  private final Map<ByteString, Long> quotas;
  private final KvStateMachine state;
  private final Executor reads;
  private final PrefixSizes sizes;
  private final LogLimiter lines = new LogLimiter(1);

  /**
   * Must be created before entries are applied, and closed before the state.
   *
   * @param reads runs tasks that may wait for the disk
   */
  public PrefixQuotas(QuotaSettings settings, KvStateMachine state, Executor reads) {
    this.quotas = settings.prefixBytes();
    this.state = state;
    this.reads = reads;
    this.sizes = new PrefixSizes(state, quotas.keySet());
  }

  /** Returns the quota of each prefix in bytes. */
  public Map<ByteString, Long> quotas() {
    return quotas;
  }

  /** Returns the size of the current keys and values with a prefix that has a quota. */
  public long usedBytes(ByteString prefix) {
    return sizes.bytes(prefix);
  }

  /** Reads the current values only if the command wouldn't fit in addition to them. */
  @Override
  public CompletableFuture<Optional<KvError>> check(KvCommand.Builder command) {
    if (quotas.isEmpty() || exceededPrefix(command, key -> 0).isEmpty()) {
      return AdmissionControl.admitted();
    }
    KvCommand built = command.build();
    try {
      return CompletableFuture.supplyAsync(() -> checkExactly(built), reads);
    } catch (KvException overloaded) {
      return CompletableFuture.failedFuture(overloaded);
    }
  }

  private Optional<KvError> checkExactly(KvCommand command) {
    PublishedState now = state.retain();
    try {
      if (now.auth().enabled()) {
        // Otherwise, the error would reveal the size of a value to a user without permission.
        CommandAuthorizer.check(command, now.auth(), lease -> List.of());
      }
      Optional<ByteString> exceeded =
          exceededPrefix(command, key -> currentSize(now.reader(), key));
      exceeded.ifPresent(this::logRefusal);
      return exceeded.map(prefix -> KvError.PREFIX_QUOTA_EXCEEDED);
    } finally {
      now.snapshot().close();
    }
  }

  private static long currentSize(MvccReader reader, ByteString key) {
    VersionRow version = reader.latest(key);
    return PrefixSizes.sizeOf(version == null ? null : version.toKeyValue(key, reader.rows()));
  }

  private Optional<ByteString> exceededPrefix(
      KvCommandOrBuilder command, ToLongFunction<ByteString> currentSize) {
    for (Map.Entry<ByteString, Long> quota : quotas.entrySet()) {
      ByteString prefix = quota.getKey();
      long growth = new PrefixGrowth(prefix, currentSize).of(command);
      if (growth > 0 && growth > quota.getValue() - sizes.bytes(prefix)) {
        return Optional.of(prefix);
      }
    }
    return Optional.empty();
  }

  private void logRefusal(ByteString prefix) {
    lines
        .admit(System.nanoTime())
        .ifPresent(
            omitted ->
                LOG.warn(
                    "rejected a write to the prefix '{}', which uses {} of its {} bytes; delete"
                        + " keys with this prefix, or raise --balsa-prefix-quotas{}",
                    TextFormat.escapeBytes(prefix),
                    sizes.bytes(prefix),
                    quotas.get(prefix),
                    LogLimiter.suffix(omitted)));
  }

  @Override
  public void close() {
    sizes.close();
  }
}
