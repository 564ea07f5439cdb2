package io.balsa.kv.admin;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.proto.admin.LogLevelRequest;
import io.balsa.kv.proto.admin.MemberLogLevel;
import io.balsa.kv.rpc.CallException;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Replaces this member's configured log level for a while. Thread-safe. */
final class LogLevelOverride {
  private static final Logger LOG = LoggerFactory.getLogger(LogLevelOverride.class);
  private static final String RESET = "reset";

  /** The levels that an operator may set. The level trace is excluded, because its lines contain stored values. */
  private static final List<String> LEVELS = List.of("debug", "info", "warn", "error");

  private final LogControl log;
  private final RaftRuntime.Lane timers;
  private final LongSupplier nanoClock;

  /** Null while the configured level applies. Guarded by this. */
  private @Nullable Active active;

  private record Active(String level, long endNanos, RaftRuntime.Timer expiry) {}

  LogLevelOverride(LogControl log, RaftRuntime.Lane timers, LongSupplier nanoClock) {
    this.log = log;
    this.timers = timers;
    this.nanoClock = nanoClock;
  }

  /** @throws CallException if the level or its duration is invalid */
  static void check(LogLevelRequest request) {
    String level = request.getLevel();
    if (LEVELS.contains(level)) {
      if (request.getSeconds() < 1 || request.getSeconds() > Duration.ofDays(1).toSeconds()) {
        throw new CallException(
            Code.INVALID_ARGUMENT,
            "balsa: a log level can last from 1s to 24h; to keep it, change --log-level");
      }
    } else if (!level.isEmpty() && !level.equals(RESET)) {
      throw new CallException(
          Code.INVALID_ARGUMENT, "balsa: the log level must be debug, info, warn, error or reset");
    } else if (request.getSeconds() != 0) {
      throw new CallException(
          Code.INVALID_ARGUMENT, "balsa: a duration needs a level, such as debug");
    }
  }

  /** Executes a request, and returns the level afterwards. */
  synchronized MemberLogLevel apply(LogLevelRequest request) {
    check(request);
    if (!request.getLevel().isEmpty()) {
      reset();
    }
    if (LEVELS.contains(request.getLevel())) {
      start(request.getLevel(), Duration.ofSeconds(request.getSeconds()));
    }
    MemberLogLevel.Builder now =
        MemberLogLevel.newBuilder().setConfiguredLevel(log.configuredLevel());
    if (active == null) {
      return now.setLevel(log.configuredLevel()).build();
    }
    long seconds = Math.round((active.endNanos - nanoClock.getAsLong()) / 1e9);
    return now.setLevel(active.level).setRemainingSeconds(Math.max(1, seconds)).build();
  }

  private void start(String level, Duration duration) {
    LOG.warn("an administrator has set the log level to {} for {} s", level, duration.toSeconds());
    long endNanos = nanoClock.getAsLong() + duration.toNanos();
    active = new Active(level, endNanos, timers.schedule(duration, () -> expire(endNanos)));
    log.setLevel(level);
  }

  /**
   * Ends the override, unless another one has replaced it. The check is needed because a timer may already be running when it is
   * cancelled.
   */
  private synchronized void expire(long endNanos) {
    if (active != null && active.endNanos == endNanos) {
      reset();
    }
  }

  private void reset() {
    if (active != null) {
      active.expiry.cancel();
      active = null;
      log.setLevel(log.configuredLevel());
      LOG.info("the log level is {} again", log.configuredLevel());
    }
  }
}
