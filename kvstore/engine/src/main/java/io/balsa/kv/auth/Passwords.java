package io.balsa.kv.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Pool;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Hashes and verifies passwords with bcrypt. A hash takes about 50 ms. Therefore a separate thread pool computes the
 * hashes, on at most half of the processors. Thread-safe.
 */
public final class Passwords {
  private static final int QUEUE_MAX = 1024;
  private static final int SALT_BYTES = 16;

  private static final BCrypt.Version VERSION = BCrypt.Version.VERSION_2A;

  private final RaftRuntime runtime;
  private final int cost;
  private final Pool pool;

  /** The hash for unknown users, so that the response time doesn't reveal which users exist. */
  private final byte[] dummyHash;

  /** @param cost the base-2 logarithm of the number of rounds: 4 to 31 */
  public Passwords(RaftRuntime runtime, int processors, int cost) {
    this.runtime = runtime;
    this.cost = cost;
    int threadCount = Math.max(1, processors / 2);
    this.pool = runtime.pool("kv-password", threadCount);
    this.dummyHash = newDummyHash(cost);
  }

  /** Returns a well-formed bcrypt hash that no known password matches. */
  private static byte[] newDummyHash(int cost) {
    String hash = String.format("$2a$%02d$%s", cost, ".".repeat(53));
    return hash.getBytes(StandardCharsets.US_ASCII);
  }

  public CompletableFuture<String> hash(String password) {
    return run(
        () -> {
          byte[] salt = new byte[SALT_BYTES];
          runtime.secureRandom().nextBytes(salt);
          return hash(password, cost, salt);
        });
  }

  /** Computes a hash on the calling thread, with a salt of 16 bytes. */
  public static String hash(String password, int cost, byte[] salt) {
    byte[] hash =
        BCrypt.with(VERSION, LongPasswordStrategies.hashSha512(VERSION))
            .hash(cost, salt, password.getBytes(StandardCharsets.UTF_8));
    return new String(hash, StandardCharsets.US_ASCII);
  }

  /**
   * Compares a password with a hash.
   *
   * @param isAbandoned whether nobody waits for the result any more. The future then fails with REQUEST_CANCELED, so that
   *     clients that gave up don't delay the others
   */
  public CompletableFuture<Boolean> matches(
      String password, ByteString hash, BooleanSupplier isAbandoned) {
    return matches(password, hash.toByteArray(), isAbandoned);
  }

  /** Completes with false, but takes as long as comparing the password of an existing user. */
  public CompletableFuture<Boolean> matchesUnknownUser(
      String password, BooleanSupplier isAbandoned) {
    return matches(password, dummyHash, isAbandoned).thenApply(matched -> false);
  }

  private CompletableFuture<Boolean> matches(
      String password, byte[] hash, BooleanSupplier isAbandoned) {
    return run(
        () -> {
          if (isAbandoned.getAsBoolean()) {
            throw KvError.REQUEST_CANCELED.exception();
          }
          return BCrypt.verifyer(VERSION, LongPasswordStrategies.hashSha512(VERSION))
              .verify(password.getBytes(StandardCharsets.UTF_8), hash)
              .verified;
        });
  }

  private <T> CompletableFuture<T> run(Supplier<T> task) {
    return pool.waiting() < QUEUE_MAX
        ? CompletableFuture.supplyAsync(task, pool)
        : CompletableFuture.failedFuture(KvError.TOO_MANY_REQUESTS.exception());
  }
}
