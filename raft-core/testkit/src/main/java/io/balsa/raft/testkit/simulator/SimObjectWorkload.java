package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A {@link SimSessionWorkload} for a {@link ReplicatedObject}.
 *
 * @param <T> the interface of the object
 */
public abstract class SimObjectWorkload<T>
    implements SimSessionWorkload<SessionStateMachine<Bytes>, Bytes> {
  private final Class<T> type;
  private final Supplier<? extends T> initial;
  private final Codec codec;
  private final int version;
  private final ReplicatedObject.InSessions<T> commands;

  /** The object within each state machine. Several runs can share a workload. */
  private final Map<StateMachine<?>, T> objects = Collections.synchronizedMap(new WeakHashMap<>());

  /** Takes the arguments of {@link ReplicatedObject#hosting(Class, Supplier)}. */
  protected SimObjectWorkload(Class<T> type, Supplier<? extends T> initial) {
    this(type, initial, Codec.json(), 0);
  }

  /** Takes the arguments of {@link ReplicatedObject#hosting(Class, Supplier, Codec, int)}. */
  protected SimObjectWorkload(
      Class<T> type, Supplier<? extends T> initial, Codec codec, int version) {
    this.type = type;
    this.initial = initial;
    this.codec = codec;
    this.version = version;
    this.commands = ReplicatedObject.inSessions(type, codec);
  }

  /** Calls a command in {@link #work}, like {@link ReplicatedObject#async}. */
  protected final <V> CompletableFuture<V> async(
      RaftSession<Bytes> session, ReplicatedObject.Call<T, V> call) {
    return commands.async(session, call);
  }

  /** Like {@link #async}, for methods without a result. */
  protected final CompletableFuture<Object> runAsync(
      RaftSession<Bytes> session, ReplicatedObject.VoidCall<T> call) {
    return async(session, object -> run(call, object));
  }

  @SuppressWarnings("NullAway") // Null stands for the result of a void method.
  private static <T> Object run(ReplicatedObject.VoidCall<T> call, T object) throws Exception {
    call.on(object);
    return null;
  }

  /** Checks a replica's object after each entry, like {@link #check}. Call only queries. By default, accepts every state. */
  protected void checkObject(T object, SortedSet<Long> openSessions) {}

  /** Returns the result of a query, like {@link #observe}. */
  protected abstract Object observeObject(T object);

  @Override
  public final SessionStateMachine<Bytes> create() {
    T object = initial.get();
    StateMachine<Bytes> typed =
        ReplicatedObject.hosting(type, () -> object, codec, version).apply(Path.of(""));
    SessionStateMachine<Bytes> machine = new SessionStateMachine<>(typed, ResultCodec.BYTES);
    objects.put(machine, object);
    return machine;
  }

  @Override
  public final void check(SessionStateMachine<Bytes> machine, SortedSet<Long> openSessions) {
    checkObject(Objects.requireNonNull(objects.get(machine)), openSessions);
  }

  @Override
  public final Object observe(SessionStateMachine<Bytes> machine, long number) {
    return observeObject(Objects.requireNonNull(objects.get(machine)));
  }
}
