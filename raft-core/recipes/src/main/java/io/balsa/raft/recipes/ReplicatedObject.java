package io.balsa.raft.recipes;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.recipes.format.Schema;
import io.balsa.raft.recipes.format.ValueInput;
import io.balsa.raft.recipes.format.ValueOutput;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import java.lang.reflect.Array;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A replicated object of an application; see {@link ReplicatedObjects}. Thread-safe.
 *
 * <p>A command takes effect exactly once on every node, even if a leader fails. If the method throws an exception, only
 * the caller receives it. During an election, calls wait for the new leader. Calls throw, and futures fail with:
 *
 * <ul>
 *   <li>the exception of the method; see {@link ReplicatedCallException}
 *   <li>{@link io.balsa.raft.session.SessionException}: the command was refused, too many commands are waiting, the node
 *       was removed from the group, or the session has expired while the command was in flight. The exception tells
 *       whether the command may have taken effect
 *   <li>{@link CallTimeoutException}: there was no result in time; see {@link ReplicatedObjects#setTimeout}. A command may
 *       still take effect
 *   <li>{@link io.balsa.raft.model.ReadFailedException}: too many queries are pending on this node, or it was removed from
 *       the group
 *   <li>{@link io.balsa.raft.model.NodeStoppedException}: the node has stopped; a command may have taken effect
 * </ul>
 *
 * <p>If a command may have taken effect, its caller can own something without knowing it: a job that was taken by a call
 * without a result would remain assigned to this process until its session ends. Take jobs in a task of
 * {@link #whenever}, whose calls have no timeout. Elsewhere, let the caller choose a key for each request, and store it in
 * the object: {@code take(key, Caller.SELF)}. After a timeout, call the method again with the same key, for which it returns
 * the same job.
 *
 * @param <T> the interface of the object
 */
public final class ReplicatedObject<T> {
  /** The result of a function that needs no result. */
  private static final Object IGNORED = new Object();

  private final ReplicatedObjects owner;
  private final ObjectState<T> state;
  private final ChangeListeners listeners;
  private final T sync;
  private final T local;
  private final List<Worker<T>> workers = new CopyOnWriteArrayList<>();
  private final AtomicInteger workerNumber = new AtomicInteger();
  private final Semaphore wakeUps = new Semaphore(1);
  private final AtomicBoolean isFollowed = new AtomicBoolean();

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

  ReplicatedObject(ReplicatedObjects owner, ObjectState<T> state, ChangeListeners listeners) {
    this.owner = owner;
    this.state = state;
    this.listeners = listeners;
    this.sync = proxy(new Caller(ReadMode.LINEARIZABLE, 0, owner::timeout));
    this.local = proxy(this::queryLocally);
  }

  Connection connection() {
    return owner.connection();
  }

  ObjectState<T> state() {
    return state;
  }

  /**
   * Returns the object for blocking calls. Commands block until this node has applied them. Queries are linearizable.
   * Don't call it in a command, a query, or a continuation of a future of the node.
   */
  public T sync() {
    return sync;
  }

  /** Like {@link #sync()}, but with another consistency for queries. */
  public T sync(ReadMode mode) {
    return proxy(new Caller(mode, 0, owner::timeout));
  }

  /**
   * Like {@link #sync()}, but commands are refused as soon as the leadership has ended. A former leader can therefore never
   * change the object after its successor has started to work.
   *
   * <p>The calls have no timeout, because {@link LeaderTask} interrupts its thread when the leadership ends. An interrupted
   * call throws a {@link CancellationException}, and its command may still take effect.
   */
  public T during(LeaderTerm term) {
    return proxy(new Caller(ReadMode.LINEARIZABLE, term.number(), () -> TimeLimit.NONE));
  }

  /**
   * Returns the object for blocking calls that wait until their outcome is known, or the session has ended. If the result
   * of a call is lost, the session ends: otherwise, work that the call took would never be done.
   *
   * @param task binds all commands of a task to the same session
   * @param afterCommand called when a command has ended
   */
  T withoutTimeout(TaskSession task, Runnable afterCommand) {
    Caller caller = new Caller(ReadMode.LINEARIZABLE, 0, () -> TimeLimit.NONE, task);
    return proxy(
        (proxy, method, arguments) -> {
          try {
            return caller.invoke(proxy, method, arguments);
          } catch (SessionException e) {
            if (e.reason() == SessionException.Reason.RESULT_EVICTED) {
              owner.connection().endSession(task.id());
            }
            throw e;
          } finally {
            if (method.getDeclaringClass() != Object.class && !state.operation(method).isQuery()) {
              afterCommand.run();
            }
          }
        });
  }

  /**
   * Calls a method without blocking: {@code jobs.async(queue -> queue.add("report"))}. The function must call exactly one
   * method and return its result unchanged, because the result isn't known yet. To process it, use the future:
   * {@code jobs.async(queue -> queue.running()).thenApply(running -> running.size())}. Don't call it in a command or a query.
   *
   * @throws IllegalArgumentException if the function calls no method or several, or changes the result
   */
  public <V> CompletableFuture<V> async(Call<T, V> call) {
    return async(call, owner.timeout());
  }

  /** Like {@link #async(Call)}, for methods without a result: {@code jobs.runAsync(queue -> queue.finish(7))}. */
  public CompletableFuture<Void> runAsync(VoidCall<T> call) {
    return runAsync(call, owner.timeout());
  }

  CompletableFuture<Void> runAsync(VoidCall<T> call, Duration timeout) {
    return async(withResult(call), timeout).thenApply(result -> null);
  }

  private static <T> Call<T, Object> withResult(VoidCall<T> call) {
    return object -> {
      call.on(object);
      return IGNORED;
    };
  }

  <V> CompletableFuture<V> async(Call<T, V> call, Duration timeout) {
    Recorder recorded = record(call);
    Operation operation = recorded.operation();
    return decode(
        operation, send(ReadMode.LINEARIZABLE, 0, operation, recorded.arguments, timeout, null));
  }

  @SuppressWarnings("unchecked") // The method that the function calls determines both types.
  private static <V> CompletableFuture<V> decode(
      Operation operation, CompletableFuture<Bytes> encodedReply) {
    return (CompletableFuture<V>)
        encodedReply.thenApply(
            reply -> {
              try {
                return operation.readReply(new ValueInput(reply));
              } catch (Exception e) {
                throw new CompletionException(e);
              }
            });
  }

  /**
   * Calls a command through a session of the simulator of the test kit, instead of the session of this process. The future
   * fails like that of {@link #async(Call)}, but without a timeout.
   *
   * @throws IllegalArgumentException if the method is a query
   */
  public <V> CompletableFuture<V> async(RaftSession<Bytes> session, Call<T, V> call) {
    Recorder recorded = record(call);
    Operation operation = recorded.operation();
    if (operation.isQuery()) {
      throw new IllegalArgumentException(
          describe(operation)
              + " is a query, and sessions can only propose commands. Use the results of commands,"
              + " or query the state in the check of the workload");
    }
    Bytes command =
        owner.machine().encodeCall(0, session.id(), state, operation, recorded.arguments);
    return decode(operation, session.propose(command));
  }

  /** Like {@link #async(RaftSession, Call)}, for methods without a result. */
  public CompletableFuture<Void> runAsync(RaftSession<Bytes> session, VoidCall<T> call) {
    return async(session, withResult(call)).thenApply(result -> null);
  }

  /**
   * Returns this node's replica for queries, for the simulator of the test kit and for
   * {@link io.balsa.raft.RaftNode#query}. Use it only on the apply thread. Commands throw an
   * {@link UnsupportedOperationException}.
   */
  public T local() {
    return local;
  }

  /**
   * Repeats a task on this node for as long as a condition is true. The condition is checked now and after each change of
   * the object. If it is false, the node waits without any traffic:
   *
   * <pre>{@code
   * jobs.whenever(
   *     queue -> queue.waiting() > 0,
   *     queue -> queue.take(Caller.SELF).ifPresent(job -> work(job)));
   * }</pre>
   *
   * <p>The task runs on a thread of its own and may block. If it throws an exception, the exception is logged, and the
   * task starts again a second later. Call this method once for each task that should run at the same time.
   *
   * <p>The calls of the task have no timeout: they wait until their outcome is known, also if the group has lost its
   * majority for a long time. The task therefore always knows which job it has taken. Call the object that the task
   * receives, and not {@link #sync()}. If the session ends, calls throw a {@link io.balsa.raft.session.SessionException},
   * and the object can give the job to another process; see {@link io.balsa.raft.recipes.Caller}.
   *
   * <p>The idle workers of a node check the condition one after the other, so one new job usually causes one call of
   * {@code take} on each node with idle workers.
   *
   * <p>When the node is closed, a running task has six seconds to finish, and is then interrupted. If the group has had no
   * leader for two seconds, the task's calls fail.
   *
   * @param condition calls only queries, of this node's replica, and becomes false when there is nothing left to do. Other
   *     nodes may react to the same change, so the task must expect to find nothing
   * @param task receives the object for blocking calls without a timeout
   * @throws IllegalStateException if the node hasn't been started
   */
  public void whenever(Call<T, Boolean> condition, VoidCall<T> task) {
    String node = connection().name();
    String name =
        "balsa-worker-%s-%s-%d".formatted(state.name(), node, workerNumber.incrementAndGet());
    Worker<T> worker = new Worker<>(name, this, new WakeUpTurn(wakeUps), condition, task);
    workers.add(worker);
    worker.start();
    follow();
    var unused = owner.caughtUp().thenRun(worker::onChange);
  }

  /**
   * Waits in a {@link LeaderTask} until a condition is true. Like that of {@link #whenever}, the condition is checked now
   * and after each change of the object:
   *
   * <pre>{@code
   * LeaderTask.whileLeader(
   *     node,
   *     term -> {
   *       while (jobs.await(term, queue -> !queue.failed().isEmpty())) {
   *         jobs.during(term).reportFailed();
   *       }
   *     });
   * }</pre>
   *
   * @return false if the leadership has ended
   * @throws IllegalStateException if the condition throws an exception
   */
  public boolean await(LeaderTerm term, Call<T, Boolean> condition) {
    Semaphore changes = new Semaphore(0);
    Runnable listener = changes::release; // first called now
    addListener(listener);
    try {
      do {
        changes.acquire();
        changes.drainPermits();
      } while (term.isCurrent() && !test(condition));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // by the LeaderTask, because the term has ended
    } catch (ExecutionException e) {
      throw new IllegalStateException("can't check the condition of " + state.name(), e.getCause());
    } finally {
      removeListener(listener);
    }
    return term.isCurrent();
  }

  /** Checks a condition on this node's replica; false while the node catches up after its start. Blocks. */
  boolean test(Call<T, Boolean> condition) throws InterruptedException, ExecutionException {
    if (!owner.caughtUp().isDone()) {
      return false;
    }
    TimeLimit limit = connection().limit("the condition of " + state.name(), owner.timeout());
    Supplier<Boolean> query =
        () -> {
          try {
            return condition.on(owner.isClient() ? sync : local);
          } catch (RuntimeException e) {
            throw e;
          } catch (Exception e) {
            throw new CompletionException(e);
          }
        };
    return owner.isClient()
        ? query.get()
        : owner.member().query(ReadMode.LOCAL, query, limit).get();
  }

  List<Worker<T>> workers() {
    return workers;
  }

  /**
   * Registers a listener for changes of this node's replica. Listeners share a thread, on which they may block for a short
   * time. A listener is first called as soon as the node answers local queries. Several changes can cause a single call, so read the current state in
   * the listener.
   *
   * <p>A listener is also called after commands that had no effect. If a listener itself calls commands, all nodes are
   * therefore busy forever: use {@link #whenever} instead.
   */
  public void addListener(Runnable listener) {
    listeners.add(listener);
    follow();
  }

  public void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  /** Called on the apply thread after a batch of commands. */
  void publishChanges() {
    if (state.takeChanged()) {
      owner.machine().queries().onChange(state.name());
      onChange();
    }
  }

  private void onChange() {
    workers.forEach(Worker::onChange);
    listeners.onChange();
  }

  /** Returns the cheapest mode whose queries see all changes that this process was told about. */
  ReadMode observingMode() {
    return owner.isClient() ? ReadMode.LINEARIZABLE : ReadMode.LOCAL;
  }

  /** Lets a client learn about changes, with one long poll for all listeners and workers. */
  private void follow() {
    if (isFollowed.compareAndSet(false, true)) {
      var unused = owner.caughtUp().thenRun(() -> follow(Bytes.EMPTY));
    }
  }

  private void follow(Bytes known) {
    if (owner.isClient() && connection().isOpen()) {
      Bytes query = ObjectQueries.encode(known, ObjectQueries.WAIT_MAX, state.name(), null, null);
      var unused =
          poll(query, ObjectQueries.WAIT_MAX.multipliedBy(2))
              .thenAccept(
                  changes -> {
                    if (!changes.isEmpty() && !changes.equals(known)) {
                      onChange();
                    }
                    follow(changes);
                  });
    }
  }

  /** Waits until the result of a query may differ from the known one, or for about the given time. Never fails. */
  <V> CompletableFuture<?> awaitChange(Call<T, V> query, V known, Duration wait) {
    Recorder call = record(query);
    ValueOutput reply = new ValueOutput(Schema.EMPTY);
    call.operation().writeReply(new Reply.Value(known), reply);
    return poll(
        ObjectQueries.encode(reply.toBytes(), wait, state.name(), call.operation(), call.arguments),
        wait.multipliedBy(2));
  }

  /** After a failure, pauses and returns no bytes. */
  private CompletableFuture<Bytes> poll(Bytes query, Duration timeout) {
    return connection()
        .ask(observingMode(), query, connection().limit(state.name(), timeout))
        .exceptionallyCompose(
            failure ->
                CompletableFuture.supplyAsync(() -> Bytes.EMPTY, connection().clock()::retry));
  }

  void requireOutsideOfObjects(String call) {
    if (owner.machine().isRunningOnThisThread()) {
      throw new IllegalStateException(
          "a command or a query has called %s, which each replica would repeat. Call the state directly instead"
              .formatted(call));
    }
  }

  private CompletableFuture<Bytes> send(
      ReadMode mode,
      long term,
      Operation operation,
      @Nullable Object @Nullable [] arguments,
      Duration timeout,
      @Nullable TaskSession task) {
    ObjectsMachine machine = owner.machine();
    requireOutsideOfObjects(describe(operation));
    TimeLimit limit = connection().limit(describe(operation), timeout);
    if (operation.isQuery()) {
      if (connection() instanceof MemberConnection member) {
        return member.query(mode, () -> machine.query(state, operation, orEmpty(arguments)), limit);
      }
      Bytes query =
          ObjectQueries.encode(Bytes.EMPTY, Duration.ZERO, state.name(), operation, arguments);
      return connection().ask(mode, query, limit);
    }
    return owner
        .connection()
        .propose(
            session -> machine.encodeCall(term, session, state, operation, arguments),
            limit,
            task == null ? new TaskSession() : task);
  }

  private String describe(Operation operation) {
    return state.name() + "." + operation.name();
  }

  private static @Nullable Object[] orEmpty(@Nullable Object @Nullable [] arguments) {
    return arguments == null ? new Object[0] : arguments;
  }

  private T proxy(InvocationHandler handler) {
    Class<T> type = state.type();
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private Recorder record(Call<T, ?> call) {
    Recorder recorder = new Recorder();
    Object returned;
    try {
      returned = call.on(proxy(recorder));
    } catch (NullPointerException e) {
      throw recorder.operation == null ? e : usesResult(recorder.operation, e);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalArgumentException("the function must only call a method", e);
    }
    if (returned != IGNORED && !Objects.equals(returned, recorder.placeholder)) {
      throw usesResult(recorder.operation(), null);
    }
    return recorder;
  }

  private IllegalArgumentException usesResult(
      Operation operation, @Nullable NullPointerException cause) {
    return new IllegalArgumentException(
        "the function must return the result of "
            + describe(operation)
            + " unchanged, because it isn't known yet. To process it, use the future, for example"
            + " with thenApply; to ignore it, use runAsync",
        cause);
  }

  /** Handles the calls of {@link #local}. */
  private @Nullable Object queryLocally(
      Object proxy, Method method, @Nullable Object @Nullable [] arguments) throws Exception {
    if (method.getDeclaringClass() == Object.class) {
      return callObjectMethod(proxy, method, orEmpty(arguments));
    }
    Operation operation = state.operation(method);
    if (!operation.isQuery()) {
      throw new UnsupportedOperationException(
          describe(operation) + " is a command: only the log can change a replica");
    }
    if (owner.isClient()) {
      throw new UnsupportedOperationException("a client has no replica: use sync or async");
    }
    Bytes reply = owner.machine().query(state, operation, orEmpty(arguments));
    return operation.readReply(new ValueInput(reply));
  }

  /** Handles {@code toString}, {@code equals} and {@code hashCode} of a proxy. */
  private Object callObjectMethod(Object proxy, Method method, @Nullable Object[] arguments) {
    return switch (method.getName()) {
      case "equals" -> proxy == arguments[0];
      case "hashCode" -> System.identityHashCode(proxy);
      default -> "replicated object " + state.name();
    };
  }

  /** Executes the calls of a proxy. */
  private final class Caller implements InvocationHandler {
    private final ReadMode mode;
    private final long term;
    private final Supplier<Duration> timeout;
    private final @Nullable TaskSession task;

    Caller(ReadMode mode, long term, Supplier<Duration> timeout) {
      this(mode, term, timeout, null);
    }

    Caller(ReadMode mode, long term, Supplier<Duration> timeout, @Nullable TaskSession task) {
      this.task = task;
      this.mode = mode;
      this.term = term;
      this.timeout = timeout;
    }

    @Override
    public @Nullable Object invoke(
        Object proxy, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
      if (method.getDeclaringClass() == Object.class) {
        return callObjectMethod(proxy, method, orEmpty(arguments));
      }
      Operation operation = state.operation(method);
      Bytes reply;
      try {
        reply = send(mode, term, operation, arguments, timeout.get(), task).get();
      } catch (ExecutionException e) {
        throw CallerStack.addTo(e.getCause() == null ? e : e.getCause());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new CancellationException(
            "interrupted while waiting for %s%s"
                .formatted(
                    describe(operation),
                    operation.isQuery() ? "" : ", which may still take effect"));
      }
      return operation.readReply(new ValueInput(reply));
    }
  }

  /** Records the only call of a proxy. */
  private final class Recorder implements InvocationHandler {
    private @Nullable Operation operation;
    private @Nullable Object @Nullable [] arguments;

    /** The function receives this value instead of the result. */
    private @Nullable Object placeholder;

    Operation operation() {
      if (operation == null) {
        throw new IllegalArgumentException("the function must call a method of " + state.type());
      }
      return operation;
    }

    @Override
    public @Nullable Object invoke(
        Object proxy, Method method, @Nullable Object @Nullable [] given) {
      if (method.getDeclaringClass() == Object.class) {
        return callObjectMethod(proxy, method, orEmpty(given));
      }
      if (operation != null) {
        throw new IllegalArgumentException("the function must call only one method");
      }
      operation = state.operation(method);
      arguments = given;
      placeholder = placeholder(method.getReturnType());
      return placeholder;
    }

    /** A proxy can't return null for a primitive type. A number other than 0 also reveals a multiplication. */
    private static @Nullable Object placeholder(Class<?> type) {
      if (!type.isPrimitive() || type == void.class) {
        return null;
      }
      Object value = Array.newInstance(type, 1);
      if (type != boolean.class && type != char.class) {
        Array.setByte(value, 0, (byte) 113);
      }
      return Array.get(value, 0);
    }
  }
}
