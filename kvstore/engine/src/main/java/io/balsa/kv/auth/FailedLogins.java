package io.balsa.kv.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.LogLimiter;
import io.balsa.kv.model.UserText;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.LimitException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Slows down and logs the guessing of passwords. Nothing that one address does affects another. Thread-safe. */
final class FailedLogins {
  /*
   * Each address has a leaky bucket of failures, and one for each user name that it tries, whether or not the user exists.
   *
   *   level       the next attempt
   *   low         is answered at once
   *   raised      is answered late if it fails. A client that waits for its answers gets no higher
   *   full        is refused without a look at its password, so a client gains nothing by not waiting
   *
   * Repeating the last wrong password is no guess, and doesn't raise the level. Clients with an outdated password therefore
   * don't shut out those with the new one behind the same proxy.
   */

  static final Duration DELAY = Duration.ofSeconds(1);

  /** The number of buckets, of about 300 bytes each. The one whose last failure is oldest makes room. */
  static final int BUCKETS_MAX = 1024;

  private static final Logger log = LoggerFactory.getLogger(FailedLogins.class);
  private static final Limit OF_USER = new Limit(DELAY.toNanos(), 3, 10);
  private static final Limit OF_ADDRESS = new Limit(DELAY.toNanos() / 5, 15, 50);

  private final LongSupplier nanoClock;
  private final LogLimiter lines = new LogLimiter();
  private final SequencedMap<Key, Bucket> buckets = new LinkedHashMap<>();

  /** A login. Has only digests, so that it is small. */
  record Attempt(ClientId client, ByteString user, ByteString password) {
    static Attempt of(ClientId client, String user, String password) {
      return new Attempt(client, Digests.sha256(user), Digests.sha256(password));
    }

    private Key ofUser() {
      return new Key(client.host(), user);
    }

    private Key ofAddress() {
      return new Key(client.host(), ByteString.EMPTY);
    }
  }

  /** A bucket loses one failure in {@code leakNanos}. The levels are numbers of failures. */
  private record Limit(long leakNanos, int raised, int full) {}

  private record Key(String host, ByteString user) {}

  private record Bucket(long emptyAt, ByteString lastPassword) {}

  FailedLogins(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Throws if the password must not be checked. Call it directly before the check, so that a burst of attempts counts. */
  synchronized void admit(Attempt attempt) {
    long now = nanoClock.getAsLong();
    if (level(attempt.ofUser(), OF_USER, now) >= OF_USER.full
        || level(attempt.ofAddress(), OF_ADDRESS, now) >= OF_ADDRESS.full) {
      throw new LimitException(Reason.FAILED_LOGINS);
    }
  }

  /**
   * Records a failure, and returns whether its answer must wait for {@link #DELAY}.
   *
   * @param existingUser null for an unknown name, which isn't logged, because it may be a password in the wrong field
   */
  boolean add(Attempt attempt, @Nullable ByteString existingUser) {
    long now = nanoClock.getAsLong();
    lines
        .admit(now)
        .ifPresent(omitted ->
            log.warn(
                "{} failed to log in as {}{}",
                attempt.client,
                existingUser == null
                    ? "an unknown user"
                    : "user \"" + UserText.exact(existingUser.toStringUtf8()) + '"',
                LogLimiter.suffix(omitted)));
    return count(attempt, now);
  }

  private synchronized boolean count(Attempt attempt, long now) {
    Bucket earlier = buckets.get(attempt.ofUser());
    if (earlier != null && earlier.lastPassword.equals(attempt.password)) {
      return true;
    }
    raise(attempt.ofUser(), OF_USER, attempt.password, now);
    raise(attempt.ofAddress(), OF_ADDRESS, ByteString.EMPTY, now);
    return level(attempt.ofUser(), OF_USER, now) > OF_USER.raised
        || level(attempt.ofAddress(), OF_ADDRESS, now) > OF_ADDRESS.raised;
  }

  private void raise(Key key, Limit limit, ByteString password, long now) {
    buckets.putLast(key, new Bucket(now + nanosUntilEmpty(key, now) + limit.leakNanos, password));
    if (buckets.size() > BUCKETS_MAX) {
      buckets.pollFirstEntry();
    }
  }

  private long level(Key key, Limit limit, long now) {
    return Math.ceilDiv(nanosUntilEmpty(key, now), limit.leakNanos);
  }

  private long nanosUntilEmpty(Key key, long now) {
    Bucket bucket = buckets.get(key);
    return bucket == null ? 0 : Math.max(0, bucket.emptyAt - now);
  }
}
