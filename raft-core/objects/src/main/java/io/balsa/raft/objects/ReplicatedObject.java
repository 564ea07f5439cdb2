package io.balsa.raft.objects;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Proxies.Encoded;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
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
 * <p>The commands of a client take effect in the order of their calls. If one has asked for {@link ObjectContext#session}, but its
 * result doesn't reach the caller, the session ends, so that the caller owns nothing unknowingly; see {@link RaftGroup#onSessionEnded}.
 *
 * @param <T> the interface of the object
 */
public final class ReplicatedObject<T> {
  static final Duration NO_TIMEOUT = Duration.ofDays(36_500);

  private final RaftGroup group;
  private final Proxies<T> proxies;
  private final EventDecoder decoder;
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

  /** What a worker does with a job. It may block, and should end when its thread is interrupted. */
  @FunctionalInterface
  public interface Task<T, J> {
    /**
     * @param object makes blocking calls without a timeout, in the session that has taken the job
     * @throws Exception gives the job back
     */
    void run(T object, J job) throws Exception;
  }

  ReplicatedObject(RaftGroup group, Operations<T> operations) {
    this.group = group;
    this.proxies = new Proxies<>(operations);
    this.decoder = new EventDecoder(operations.writable());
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
   *     or if a declared exception can't be transferred; see {@link ReplicatedCallException}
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
    return proxies.create(call -> callAndWait(call, mode, group.client().timeout()));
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
        call -> callAndWait(call.during(term), ReadMode.LINEARIZABLE, NO_TIMEOUT));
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
    @SuppressWarnings("unchecked") // The method that the function calls determines both types.
    Function<@Nullable Object, V> cast = result -> (V) result;
    return start(proxies.record(call, true), mode, cast);
  }

  /** Like {@link #async(Call)}, for methods without a result: {@code jobs.runAsync(queue -> queue.finish(7))}. */
  public CompletableFuture<Void> runAsync(VoidCall<T> call) {
    Call<T, Boolean> function =
        object -> {
          call.on(object);
          return true;
        };
    return start(proxies.record(function, false), ReadMode.LINEARIZABLE, result -> null);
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
    return new ObjectEvents<>(group.events(), proxies, decoder, topic).prefix("");
  }

  /**
   * Starts a worker, which takes and runs one job after the other. Call this method once for each job that should run at the
   * same time. Doesn't block.
   *
   * <pre>{@code
   * queue.work(JobQueue.WAITING, JobQueue::take, (jobs, job) -> {
   *   render(job);
   *   jobs.finish(job.id());
   * });
   * }</pre>
   *
   * <p>Each worker has a session of its own. The session ends if the process dies or loses contact with the group, if the task
   * throws an exception, or if the worker is closed. The task is then interrupted, its further commands fail, and the object's
   * {@link io.balsa.raft.session.SessionListener} must let the job wait again. A worker that isn't closed continues in a new session.
   *
   * <p>When the server or client is closed, a running task first has six seconds to finish.
   *
   * @param waiting the topic on which the object publishes the number of waiting jobs, whenever that number changes. The
   *     numbers of different keys are added
   * @param take calls a command that assigns a job to {@link ObjectContext#session}, and returns empty only if none waits
   * @param task must end the assignment with a command before it returns. Without any command, it has failed
   * @return closes the worker at once, without waiting for its task
   */
  @CanIgnoreReturnValue
  public <J> Subscription work(Topic<Integer> waiting, Call<T, Optional<J>> take, Task<T, J> task) {
    Workers workers = group.client().shared(Workers.class, Workers::new);
    return workers.add(new Worker<>(this, group, waiting, take, task));
  }

  /** Returns the object for blocking calls that wait until their outcome is known, or the session has ended. */
  T inSession(WorkerSession session) {
    return proxies.create(call ->
        call.operation().isQuery()
            ? call.operation().decodeResult(block(call, () -> session.query(call)))
            : block(call, () -> session.propose(call)));
  }

  /**
   * Sends a call. For a command, returns the session's own future and not a dependent one, so that the session notices a
   * cancellation.
   */
  private <V> CompletableFuture<V> start(
      Encoded call, ReadMode mode, Function<@Nullable Object, V> mapper) {
    TypedMachine.requireOutsideOfMethods(call.operation());
    Function<Bytes, V> decoder = encoded -> mapper.apply(call.operation().receive(encoded));
    return call.operation().isQuery()
        ? group.query(mode, call.bytes()).thenApply(decoder)
        : group.propose(call.bytes(), group.client().timeout(), decoder);
  }

  /** Sends a call, and blocks until its result arrives. The result of a query can be large, so the calling thread decodes it. */
  private @Nullable Object callAndWait(Encoded call, ReadMode mode, Duration timeout)
      throws Throwable {
    Operation operation = call.operation();
    return operation.isQuery()
        ? operation.decodeResult(block(call, () -> group.query(mode, call.bytes(), timeout)))
        : block(call, () -> group.propose(call.bytes(), timeout, operation::receive));
  }

  private <V> V block(Encoded call, Supplier<CompletableFuture<V>> send) throws Throwable {
    RaftClient.requireMayBlock();
    TypedMachine.requireOutsideOfMethods(call.operation());
    CompletableFuture<V> result = send.get();
    try {
      // Lets virtual time pass in the simulator.
      var _ = group.client().runtime().await(result, NO_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      if (result.cancel(
          false)) { // Otherwise, the result has just arrived, and must not be dropped.
        throw new CancellationException(
            "interrupted while waiting for "
                + call.operation()
                + (call.operation().isQuery() ? "" : ", which may still take effect"));
      }
    }
    try {
      return result.join();
    } catch (CompletionException e) {
      throw withOwnStack(Objects.requireNonNullElse(e.getCause(), e));
    }
  }

  /**
   * Gives an exception from another thread the caller's stack trace. Copies a {@link SessionException}, because several calls can
   * share it.
   */
  private static Throwable withOwnStack(Throwable failure) {
    return failure instanceof SessionException shared
        ? shared.copy().initCause(shared.getCause())
        : failure.fillInStackTrace();
  }
}
