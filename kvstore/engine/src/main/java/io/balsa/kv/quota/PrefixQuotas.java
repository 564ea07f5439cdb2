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
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.request.TryAgainException;
import io.balsa.kv.request.UnappliedCommands;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.ToLongFunction;

/**
 * Rejects the commands that would enlarge a key prefix beyond its quota. A full prefix still accepts deletions, and puts
 * that don't enlarge their keys. Counts this member's commands in flight, but can't see those of others. Thread-safe.
 */
public final class PrefixQuotas implements AdmissionControl, AutoCloseable {
  /*
   * A command in flight counts with the whole size of its puts, because the values that it replaces may be deleted before it is
   * applied. That is only an upper bound, so it never causes a refusal: a command that would fit without them waits for them.
   *
   * A check first counts its command, then reads the size of the prefix, and then the values. A concurrent command is thus
   * counted twice at worst, and never missed.
   */

  /** The pause of a command that waits for those in flight. */
  private static final Duration PAUSE = Duration.ofMillis(20);

  /** The heap of a call that waits for an exact check, without its command. */
  private static final int CHECK_BYTES = 4 << 10;

  private final MemoryBudget waitingChecks;

  private final KvStateMachine state;
  private final RequestRouter router;
  private final Executor reads;
  private final PrefixSizes sizes;
  private final ClientRejections rejections;
  private final Map<ByteString, UnappliedCommands> inFlight = new ConcurrentHashMap<>();

  /**
   * Must be created before entries are applied, and closed before the state.
   *
   * @param reads runs tasks that may wait for the disk
   */
  public PrefixQuotas(
      RaftRuntime runtime,
      KvStateMachine state,
      RequestRouter router,
      Executor reads,
      ClientMemory memory) {

    this.state = state;
    this.router = router;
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

  /** Reads the values that the command replaces only if it wouldn't fit without subtracting them. */
  @Override
  public CompletableFuture<Optional<KvError>> check(KvCommand.Builder command, Checked proposal) {
    List<Claim> claims = quotas().isEmpty() ? List.of() : claim(command);
    if (claims.isEmpty()) {
      return AdmissionControl.admitted();
    }
    CompletableFuture<Void> outcome = proposal.outcome();
    if (claims.stream().allMatch(claim -> claim.bytes <= claim.room() - claim.earlierBytes)) {
      claims.forEach(claim -> claim.keepUntil(outcome));
      return AdmissionControl.admitted();
    }
    claims.forEach(Claim::withdraw);
    KvCommand built = command.build();
    // Reserve memory for the command, which stays in the queue of reads even if its call is
    // cancelled.
    MemoryBudget.Reservation memory = waitingChecks.open();
    if (!memory.tryExtend(CHECK_BYTES + 2L * built.getSerializedSize())) {
      memory.close();
      return CompletableFuture.failedFuture(KvError.TOO_MANY_REQUESTS.exception());
    }
    return router
        .commandBarrier()
        .thenCompose(passed ->
            router.retrying(
                PAUSE,
                // Unlike runAsync, this reports a full queue through the future.
                () ->
                    AdmissionControl.admitted()
                        .thenAcceptAsync(start -> checkExactly(built, outcome), reads)))
        .whenComplete((admitted, failure) -> memory.close())
        .thenApply(admitted -> Optional.empty());
  }

  /**
   * The whole size of a command's puts to a prefix, which counts as in flight.
   *
   * @param earlierBytes the same for the commands that were in flight before it
   */
  private record Claim(
      ByteString prefix,
      UnappliedCommands counter,
      long bytes,
      long earlierBytes,
      long used,
      long quota) {
    long room() {
      return quota - used;
    }

    void keepUntil(CompletableFuture<Void> outcome) {
      counter.removeAfter(bytes, outcome);
    }

    void withdraw() {
      counter.remove(bytes);
    }
  }

  private List<Claim> claim(KvCommandOrBuilder command) {
    List<Claim> claims = new ArrayList<>();
    quotas()
        .forEach((prefix, quota) -> {
          long bytes = SpaceCost.ofPuts(command, put -> growth(prefix, put, key -> 0));
          if (bytes > 0) {
            UnappliedCommands counter = counterOf(prefix);
            long earlierBytes = counter.add(bytes);
            claims.add(new Claim(prefix, counter, bytes, earlierBytes, sizes.bytes(prefix), quota));
          }
        });
    return claims;
  }

  private UnappliedCommands counterOf(ByteString prefix) {
    if (!inFlight.containsKey(prefix)) {
      inFlight.keySet().removeIf(former -> !quotas().containsKey(former));
    }
    return inFlight.computeIfAbsent(
        prefix, added -> new UnappliedCommands(router::readBarrier, PrefixQuotas::mustWait));
  }

  private static RuntimeException mustWait() {
    return new TryAgainException(KvError.TOO_MANY_REQUESTS);
  }

  private void checkExactly(KvCommand command, CompletableFuture<Void> outcome) {
    List<Claim> claims = claim(command);
    try {
      requireRoom(command, claims);
    } catch (RuntimeException e) {
      claims.forEach(Claim::withdraw);
      throw e;
    }
    claims.forEach(claim -> claim.keepUntil(outcome));
  }

  private void requireRoom(KvCommand command, List<Claim> claims) {
    PublishedState now = state.retain();
    try {
      if (now.auth().enabled()) {
        // Check the permission first. Otherwise, the quota error would reveal the size of a value
        // to a user without permission.
        CommandAuthorizer.check(command, now.auth(), lease -> SeekableKeys.NONE);
      }
      boolean fitsBesideEarlier = true;
      for (Claim claim : claims) {
        long growth =
            SpaceCost.ofPuts(
                command, put -> growth(claim.prefix, put, key -> currentSize(now.reader(), key)));
        if (growth > Math.max(0, claim.room())) {
          report(claim, growth);
          throw KvError.PREFIX_QUOTA_EXCEEDED.exception();
        }
        fitsBesideEarlier &= growth <= Math.max(0, claim.room() - claim.earlierBytes);
      }
      if (!fitsBesideEarlier) {
        throw mustWait();
      }
    } finally {
      now.snapshot().close();
    }
  }

  private static long currentSize(MvccReader reader, ByteString key) {
    VersionRow version = reader.latest(key);
    return PrefixSizes.sizeOf(version == null ? null : reader.keyValue(key, version));
  }

  /**
   * Returns 0 for a put that shrinks its key, because a concurrent one may restore the size without a check.
   *
   * @param currentSize returns the size of a key with its value, or a lower bound
   */
  private static long growth(
      ByteString prefix, PutRequest put, ToLongFunction<ByteString> currentSize) {
    ByteString key = put.getKey();
    return put.getIgnoreValue() || !key.startsWith(prefix)
        ? 0
        : Math.max(0, (long) key.size() + put.getValue().size() - currentSize.applyAsLong(key));
  }

  private void report(Claim claim, long growth) {
    rejections.add(
        ClientRejections.Reason.PREFIX_QUOTA,
        () ->
            "rejected a write that would add %d bytes to the prefix '%s', which uses %d of its %d bytes"
                .formatted(growth, TextFormat.escapeBytes(claim.prefix), claim.used, claim.quota));
  }

  @Override
  public void close() {
    sizes.close();
  }
}
