package io.balsa.kv.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.LimitException;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Pool;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Hashes and verifies passwords with bcrypt. A hash takes about 50 ms. Therefore a separate thread pool computes the
 * hashes, on at most half of the processors. Clients take turns, so a flood of logins delays mainly its sender. Thread-safe.
 */
public final class Passwords {
  private static final int QUEUE_LENGTH_MIN = 1024;
  private static final int SALT_BYTES = 16;

  private static final BCrypt.Version VERSION = BCrypt.Version.VERSION_2A;

  private final RaftRuntime runtime;
  private final int cost;
  private final int waitingMax;
  private final Pool pool;

  /** The waiting hashes of each client; the first client is next. Guarded by this. */
  private final Map<ClientId, Deque<Task>> queues = new LinkedHashMap<>();

  /** The number of queued tasks. For each, the thread pool holds a runnable that takes the next task. Guarded by this. */
  private int waiting;

  /** The hash for unknown users, so that the response time doesn't reveal which users exist. */
  private final byte[] dummyHash;

  private record Task(Runnable work, CompletableFuture<?> result) {}

  /**
   * @param cost the base-2 logarithm of the number of rounds: 4 to 31
   * @param clientsMax the number of clients that the member can hold. After a restart, they all log in at once
   */
  public Passwords(RaftRuntime runtime, int processors, int cost, int clientsMax) {
    this.waitingMax = Math.max(QUEUE_LENGTH_MIN, clientsMax);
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

  public CompletableFuture<String> hash(ClientId client, String password) {
    byte[] input = input(password);
    return run(
        client,
        () -> {
          byte[] salt = new byte[SALT_BYTES];
          runtime.secureRandom().nextBytes(salt);
          return hash(input, cost, salt);
        });
  }

  /** Computes a hash on the calling thread, with a salt of 16 bytes. */
  public static String hash(String password, int cost, byte[] salt) {
    return hash(input(password), cost, salt);
  }

  /** Replaces a long password by its digest, so that it needs no memory while it waits. */
  private static byte[] input(String password) {
    return LongPasswordStrategies.hashSha512(VERSION)
        .derive(password.getBytes(StandardCharsets.UTF_8));
  }

  private static String hash(byte[] input, int cost, byte[] salt) {
    byte[] hash =
        BCrypt.with(VERSION, LongPasswordStrategies.hashSha512(VERSION)).hash(cost, salt, input);
    return new String(hash, StandardCharsets.US_ASCII);
  }

  /**
   * Compares a password with a hash.
   *
   * @param isAbandoned whether the client has cancelled its call. The future then fails with REQUEST_CANCELED, so that
   *     clients that gave up don't delay the others. Called directly before the comparison; if it throws, the future fails
   */
  public CompletableFuture<Boolean> matches(
      ClientId client, String password, ByteString hash, BooleanSupplier isAbandoned) {
    return matches(client, input(password), hash, isAbandoned);
  }

  /** Completes with false, but takes as long as comparing the password of an existing user. */
  public CompletableFuture<Boolean> matchesUnknownUser(
      ClientId client, String password, BooleanSupplier isAbandoned) {
    return matches(client, input(password), ByteString.copyFrom(dummyHash), isAbandoned)
        .thenApply(matched -> false);
  }

  private CompletableFuture<Boolean> matches(
      ClientId client, byte[] input, ByteString hash, BooleanSupplier isAbandoned) {
    return run(
        client,
        () -> {
          if (isAbandoned.getAsBoolean()) {
            throw KvError.REQUEST_CANCELED.exception();
          }
          return BCrypt.verifyer(VERSION, LongPasswordStrategies.hashSha512(VERSION))
              .verify(input, hash.toByteArray())
              .verified;
        });
  }

  private <T> CompletableFuture<T> run(ClientId client, Supplier<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable complete =
        () -> {
          var _ = result.completeAsync(work, Runnable::run);
        };
    Optional<Task> dropped = add(client, new Task(complete, result));
    if (dropped.isPresent()) {
      dropped.get().result().completeExceptionally(new LimitException(Reason.TOO_MANY_LOGINS));
    } else {
      pool.execute(() -> next().work().run());
    }
    return result;
  }

  /** If too many tasks wait, removes and returns the newest one of the client that has the most. */
  private synchronized Optional<Task> add(ClientId client, Task task) {
    queues.computeIfAbsent(client, first -> new ArrayDeque<>()).add(task);
    if (waiting < waitingMax) {
      waiting++;
      return Optional.empty();
    }
    Task dropped =
        Collections.max(queues.values(), Comparator.comparingInt(Deque::size)).removeLast();
    queues.values().removeIf(Deque::isEmpty);
    return Optional.of(dropped);
  }

  private synchronized Task next() {
    ClientId client = queues.keySet().iterator().next();
    Deque<Task> tasks = Objects.requireNonNull(queues.remove(client));
    Task task = tasks.remove();
    if (!tasks.isEmpty()) {
      queues.put(client, tasks);
    }
    waiting--;
    return task;
  }
}
