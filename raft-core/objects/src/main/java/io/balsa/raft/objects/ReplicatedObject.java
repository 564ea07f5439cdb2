package io.balsa.raft.objects;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Proxies.Encoded;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A Java object that a group replicates by calling its methods on every replica. Servers and clients call it alike. Thread-safe.
 *
 * <pre>{@code
 * builder.group("jobs", ReplicatedObject.hosting(JobQueue.class, Jobs::new));
 *
 * ReplicatedObject<JobQueue> jobs = ReplicatedObject.of(service.group("jobs"), JobQueue.class);
 * long id = jobs.sync().add("report");
 * }</pre>
 *
 * <p>A command takes effect exactly once, even if a leader fails. If the method throws an exception, only the caller receives
 * it. During an election, calls wait for the new leader. Calls throw, and futures fail with:
 *
 * <ul>
 *   <li>the exception of the method; see {@link ReplicatedCallException}
 *   <li>{@link IllegalArgumentException}, always thrown: an argument is null, or the {@link Codec} can't store it whole.
 *       Nothing was sent
 *   <li>{@link IllegalStateException}: the result can't be transferred whole, for example to an older client. A command has
 *       taken effect
 *   <li>{@link SessionException}: a command was refused or has timed out, too many are waiting, or the session has ended. The
 *       exception tells whether the command may have taken effect
 *   <li>for a query, the exceptions of {@link RaftGroup#query(ReadMode, Bytes, Duration)}
 * </ul>
 *
 * <p>If a command may have taken effect, its caller can own something without knowing it: a job that was taken by a call
 * without a result would remain assigned to this process until its session ends. Let the caller choose a key for each request, and store it in
 * the object: {@code take(key, Caller.SELF)}. After a timeout, call the method again with the same key, for which it returns
 * the same job.
 *
 * @param <T> the interface of the object
 */
public final class ReplicatedObject<T> {
  private static final Duration NO_TIMEOUT = Duration.ofDays(36_500);

  private final RaftGroup group;
  private final Proxies<T> proxies;
  private final T sync;

  /** A call of one method of an object. */
  @FunctionalInterface
  public interface Call<T, V> {
    /** @throws Exception only because methods of the object may declare exceptions */
    V on(T object) throws Exception;
  }

  /** A call of one method of an object, without its result. */
  @FunctionalInterface
  public interface VoidCall<T> {
    /** @throws Exception only because methods of the object may declare exceptions */
    void on(T object) throws Exception;
  }

  ReplicatedObject(RaftGroup group, Operations<T> operations) {
    this.group = group;
    this.proxies = new Proxies<>(operations);
    this.sync = sync(ReadMode.LINEARIZABLE);
  }

  /** Like {@link #hosting(Class, Supplier, Codec, int)}, with {@link Codec#json()} and version 0. */
  public static <T> Function<Path, StateMachine<Bytes>> hosting(
      Class<T> type, Supplier<? extends T> initial) {
    return hosting(type, initial, Codec.json(), 0);
  }

  /**
   * Returns the state machines of an object, for {@link io.balsa.raft.server.RaftServer.Builder#group}. All methods of the
   * interface are commands, which must be deterministic, except those with the annotation {@link Query}. The log identifies a
   * method by its name and its number of parameters.
   *
   * @param initial creates a new object in its initial state at each call. The object must implement {@link Savable}
   * @param version raise it with each release that adds commands or fields, and mark these with {@link Since}. They are refused
   *     until the upgrade is finalized; from then on, a replica with a lower one stops
   * @throws io.balsa.raft.model.InvalidConfigException if the codec doesn't support a type of the interface or the state,
   *     or if a declared exception has no constructor with a message as its only parameter
   */
  public static <T> Function<Path, StateMachine<Bytes>> hosting(
      Class<T> type, Supplier<? extends T> initial, Codec codec, int version) {
    return hosting(type, context -> initial.get(), codec, version);
  }

  /** Like {@link #hosting(Class, Supplier)}, for an object whose constructor takes an {@link ObjectContext}. */
  public static <T> Function<Path, StateMachine<Bytes>> hosting(
      Class<T> type, Function<ObjectContext, ? extends T> initial) {
    return hosting(type, initial, Codec.json(), 0);
  }

  /** Like {@link #hosting(Class, Supplier, Codec, int)}, for an object whose constructor takes an {@link ObjectContext}. */
  public static <T> Function<Path, StateMachine<Bytes>> hosting(
      Class<T> type, Function<ObjectContext, ? extends T> initial, Codec codec, int version) {
    return TypedMachine.hosting(operations(type.getSimpleName(), type, codec), initial, version, 0);
  }

  /** Like {@link #of(RaftGroup, Class, Codec)}, with {@link Codec#json()}. */
  public static <T> ReplicatedObject<T> of(RaftGroup group, Class<T> type) {
    return of(group, type, Codec.json());
  }

  /**
   * Returns the object that a group hosts. Doesn't block. The interface may be newer than that of the hosts, which refuse the
   * calls that they don't support yet.
   *
   * @throws io.balsa.raft.model.InvalidConfigException if the interface can't be replicated
   */
  public static <T> ReplicatedObject<T> of(RaftGroup group, Class<T> type, Codec codec) {
    return new ReplicatedObject<>(group, operations(group.name(), type, codec));
  }

  private static <T> Operations<T> operations(String name, Class<T> type, Codec codec) {
    return new Operations<>(name, type, new ValueType.Factory(codec, Map.of()));
  }

  /**
   * Returns the object for blocking calls. Queries are linearizable. Don't call it in a command, a query, or a
   * continuation of a future of the library.
   */
  public T sync() {
    return sync;
  }

  /** Like {@link #sync()}, but with another consistency for queries. */
  public T sync(ReadMode mode) {
    return proxies.create(call -> block(call, () -> send(call, mode, group.client().timeout())));
  }

  /**
   * Like {@link #sync()}, but commands are refused as soon as the leadership has ended. A former leader can therefore never
   * change the object after its successor has started to work. The term must be one of this object's group.
   *
   * <p>The calls have no timeout, because {@link LeaderTask} interrupts its thread when the leadership ends. An interrupted
   * call throws a {@link CancellationException}, and its command may still take effect.
   */
  public T during(LeaderTerm term) {
    return proxies.create(
        call -> block(call, () -> send(call.during(term), ReadMode.LINEARIZABLE, NO_TIMEOUT)));
  }

  /**
   * Calls a method without blocking: {@code jobs.async(queue -> queue.add("report"))}. The function only selects the method
   * and its arguments. It runs at once, and receives null, 0 or false instead of the result, so process the result in the
   * future: {@code jobs.async(JobQueue::running).thenApply(Set::size)}. Don't call it in a command or a query.
   *
   * @throws IllegalArgumentException if the function calls no method or several, or returns something else than it received
   */
  public <V> CompletableFuture<V> async(Call<T, V> call) {
    return async(ReadMode.LINEARIZABLE, call);
  }

  /** Like {@link #async(Call)}, but with another consistency for a query. */
  public <V> CompletableFuture<V> async(ReadMode mode, Call<T, V> call) {
    return start(proxies.record(call, true), mode);
  }

  /** Like {@link #async(Call)}, for methods without a result: {@code jobs.runAsync(queue -> queue.finish(7))}. */
  public CompletableFuture<Void> runAsync(VoidCall<T> call) {
    Call<T, Boolean> function =
        object -> {
          call.on(object);
          return true;
        };
    return start(proxies.record(function, false), ReadMode.LINEARIZABLE).thenApply(result -> null);
  }

  /**
   * Returns all events of a topic, for a subscription:
   *
   * <pre>{@code
   * config.events(Config.CHANGES).prefix("db/").follow(c -> c.list("db/"), this::replaceAll, this::update);
   * }</pre>
   *
   * @throws io.balsa.raft.model.InvalidConfigException if the codec doesn't support the topic's events
   */
  public <E> ObjectEvents<T, E> events(Topic<E> topic) {
    return new ObjectEvents<>(group.events(), proxies, topic).prefix("");
  }

  private <V> CompletableFuture<V> start(Encoded call, ReadMode mode) {
    return decode(call, send(call, mode, group.client().timeout()));
  }

  private CompletableFuture<Bytes> send(Encoded call, ReadMode mode, Duration timeout) {
    return send(call, mode, timeout, new TaskSession(group));
  }

  private CompletableFuture<Bytes> send(
      Encoded call, ReadMode mode, Duration timeout, TaskSession task) {
    TypedMachine.requireOutsideOfMethods(call.operation());
    return call.operation().isQuery()
        ? group.query(mode, call.inSession(0), timeout)
        : task.propose(call, timeout);
  }

  @SuppressWarnings("unchecked") // The method that the function calls determines both types.
  private static <V> CompletableFuture<V> decode(Encoded call, CompletableFuture<Bytes> result) {
    return (CompletableFuture<V>)
        result.thenApply(
            encoded -> {
              try {
                return call.operation().decodeResult(encoded);
              } catch (Exception e) {
                throw new CompletionException(e);
              }
            });
  }

  private @Nullable Object block(Encoded call, Supplier<CompletableFuture<Bytes>> send)
      throws Throwable {
    RaftClient.requireMayBlock();
    CompletableFuture<Bytes> result = send.get();
    Bytes encoded;
    try {
      // Lets virtual time pass in the simulator.
      var unused = group.client().runtime().await(result, NO_TIMEOUT);
      encoded = result.get();
    } catch (ExecutionException e) {
      throw withOwnStack(Objects.requireNonNullElse(e.getCause(), e));
    } catch (InterruptedException e) {
      result.cancel(false);
      Thread.currentThread().interrupt();
      throw new CancellationException(
          "interrupted while waiting for "
              + call.operation()
              + (call.operation().isQuery() ? "" : ", which may still take effect"));
    }
    return call.operation().decodeResult(encoded);
  }

  /** Makes a failure of another thread show the line that made the call. The calls of a session can share its exception. */
  private static Throwable withOwnStack(Throwable failure) {
    return failure instanceof SessionException shared
        ? shared.copy().initCause(shared.getCause())
        : failure.fillInStackTrace();
  }
}
