package io.balsa.raft.recipes;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.recipes.Proxies.Encoded;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A replicated object of an application; see {@link ReplicatedObjects}. Thread-safe.
 *
 * <p>A command takes effect exactly once on every node, even if a leader fails. If the method throws an exception, only
 * the caller receives it. During an election, calls wait for the new leader. Calls throw, and futures fail with:
 *
 * <ul>
 *   <li>the exception of the method; see {@link ReplicatedCallException}
 *   <li>{@link IllegalArgumentException}, always thrown: an argument is null, or the {@link Codec} can't store it whole.
 *       Nothing was sent
 *   <li>{@link IllegalStateException}: the result can't be transferred whole, for example to an older client. A command has
 *       taken effect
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
  private final ReplicatedObjects owner;
  private final String name;
  private final Channel channel;
  private final Proxies<T> proxies;
  private final ChangeListeners listeners;
  private final T sync;
  private final List<Worker<T>> workers = new CopyOnWriteArrayList<>();
  private final AtomicInteger workerNumber = new AtomicInteger();
  private final Semaphore wakeUps = new Semaphore(1);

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

  ReplicatedObject(ReplicatedObjects owner, Operations<T> operations, Channel channel) {
    this.owner = owner;
    this.name = operations.name();
    this.channel = channel;
    this.proxies = new Proxies<>(operations);
    this.listeners = new ChangeListeners(channel, owner.connected());
    this.sync = sync(ReadMode.LINEARIZABLE);
  }

  Connection connection() {
    return channel.connection();
  }

  boolean is(String objectName, Class<?> type) {
    return name.equals(objectName) && proxies.operations().type() == type;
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
    return proxies.create(call -> block(call, send(call, mode, owner.timeout())));
  }

  /**
   * Like {@link #sync()}, but commands are refused as soon as the leadership has ended. A former leader can therefore never
   * change the object after its successor has started to work.
   *
   * <p>The calls have no timeout, because {@link LeaderTask} interrupts its thread when the leadership ends. An interrupted
   * call throws a {@link CancellationException}, and its command may still take effect.
   */
  public T during(LeaderTerm term) {
    return proxies.create(
        call -> block(call, send(call.during(term), ReadMode.LINEARIZABLE, TimeLimit.NONE)));
  }

  /**
   * Returns the object for blocking calls that wait until their outcome is known, or the session has ended. If the result
   * of a call is lost, the session ends: otherwise, work that the call took would never be done.
   *
   * @param task binds all commands of a task to the same session
   * @param afterCommand called when a command has ended
   */
  T withoutTimeout(TaskSession task, Runnable afterCommand) {
    return proxies.create(
        call -> {
          try {
            return block(call, send(call, ReadMode.LINEARIZABLE, TimeLimit.NONE, task));
          } catch (SessionException e) {
            if (e.reason() == SessionException.Reason.RESULT_EVICTED) {
              connection().endSession(task.id());
            }
            throw e;
          } finally {
            if (!call.operation().isQuery()) {
              afterCommand.run();
            }
          }
        });
  }

  /**
   * Calls a method without blocking: {@code jobs.async(queue -> queue.add("report"))}. The function only selects the method
   * and its arguments. It runs at once, and receives null, 0 or false instead of the result, so process the result in the
   * future: {@code jobs.async(JobQueue::running).thenApply(Set::size)}. Don't call it in a command or a query.
   *
   * @throws IllegalArgumentException if the function calls no method or several, or returns something else than it received
   */
  public <V> CompletableFuture<V> async(Call<T, V> call) {
    return start(proxies.record(call, true));
  }

  /** Like {@link #async(Call)}, for methods without a result: {@code jobs.runAsync(queue -> queue.finish(7))}. */
  public CompletableFuture<Void> runAsync(VoidCall<T> call) {
    return start(record(call)).thenApply(result -> null);
  }

  /**
   * Calls a command through a session of the simulator of the test kit, instead of the session of this process. The future
   * fails like that of {@link #async(Call)}, but without a timeout.
   *
   * @throws IllegalArgumentException if the method is a query
   */
  public <V> CompletableFuture<V> async(RaftSession<Bytes> session, Call<T, V> call) {
    return start(session, proxies.record(call, true));
  }

  /** Like {@link #async(RaftSession, Call)}, for methods without a result. */
  public CompletableFuture<Void> runAsync(RaftSession<Bytes> session, VoidCall<T> call) {
    return start(session, record(call)).thenApply(result -> null);
  }

  /**
   * Returns this node's replica for queries, for the simulator of the test kit and for
   * {@link io.balsa.raft.RaftNode#query}. Use it only on the apply thread. Commands throw an
   * {@link UnsupportedOperationException}.
   */
  public T local() {
    return proxies.forQueries(
        call -> {
          Bytes result = owner.queryReplica(name, call.inSession(0));
          return call.operation().decodeResult(result);
        });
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
    String thread = "balsa-worker-%s-%s-%d".formatted(name, node, workerNumber.incrementAndGet());
    Worker<T> worker = new Worker<>(thread, this, new WakeUpTurn(wakeUps), condition, task);
    workers.add(worker);
    worker.start();
    listeners.add(worker::onChange, Runnable::run);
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
    listeners.add(listener, Runnable::run);
    try {
      do {
        changes.acquire();
        changes.drainPermits();
      } while (term.isCurrent() && !test(condition));
    } catch (InterruptedException | CancellationException e) {
      Thread.currentThread().interrupt(); // by the LeaderTask, because the term has ended
    } catch (Exception e) {
      throw new IllegalStateException("can't check the condition of " + name, e);
    } finally {
      removeListener(listener);
    }
    return term.isCurrent();
  }

  /** Checks a condition, on this node's replica if there is one. Blocks. */
  boolean test(Call<T, Boolean> condition) throws Exception {
    ReadMode mode = connection().observingMode();
    return condition.on(proxies.forQueries(call -> block(call, send(call, mode, owner.timeout()))));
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
  }

  public void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  private Encoded record(VoidCall<T> call) {
    Call<T, Boolean> function =
        object -> {
          call.on(object);
          return true;
        };
    return proxies.record(function, false);
  }

  private <V> CompletableFuture<V> start(Encoded call) {
    return decode(call, send(call, ReadMode.LINEARIZABLE, owner.timeout()));
  }

  private <V> CompletableFuture<V> start(RaftSession<Bytes> session, Encoded call) {
    if (call.operation().isQuery()) {
      throw new IllegalArgumentException(
          call.operation()
              + " is a query, and sessions can only propose commands. Use the results of commands,"
              + " or query the state in the check of the workload");
    }
    return decode(call, channel.propose(session, call.inSession(session.id())));
  }

  private CompletableFuture<Bytes> send(Encoded call, ReadMode mode, Duration timeout) {
    return send(call, mode, timeout, new TaskSession());
  }

  private CompletableFuture<Bytes> send(
      Encoded call, ReadMode mode, Duration timeout, TaskSession task) {
    Channel described = channel.describedAs(call.operation().toString());
    return call.operation().isQuery()
        ? described.query(mode, call.inSession(0), timeout)
        : described.propose(call::inSession, timeout, task);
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

  private static @Nullable Object block(Encoded call, CompletableFuture<Bytes> result)
      throws Throwable {
    Bytes encoded;
    try {
      encoded = result.get();
    } catch (ExecutionException e) {
      throw CallerStack.addTo(Objects.requireNonNullElse(e.getCause(), e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CancellationException(
          "interrupted while waiting for "
              + call.operation()
              + (call.operation().isQuery() ? "" : ", which may still take effect"));
    }
    return call.operation().decodeResult(encoded);
  }
}
