package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.objects.wire.ObjectsWire.MethodCall;
import io.balsa.raft.session.SessionListener;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adapts an application's object to a state machine, whose commands and queries are calls of its methods. */
final class TypedMachine implements StateMachine<Bytes>, SessionListener {
  /*
   * Replicas can run different versions, so a failure to decode is never a refusal in apply():
   *
   *   the proposing member can't decode the command       validate() refuses it
   *   it can, but the command uses something with @Since  the version gate refuses it until all can
   *   the annotation is missing                           the older replicas stop in apply()
   */

  private static final Logger log = LoggerFactory.getLogger(TypedMachine.class);

  /** Larger states aren't compared before and after a query, so that tests with much data stay fast. */
  private static final int COMPARED_BYTES_MAX = 4 * 1024;

  /** Whether the current thread runs a method of an object, which must not call replicated objects. */
  private static final ThreadLocal<Boolean> IS_IN_METHOD = ThreadLocal.withInitial(() -> false);

  private final Operations<?> operations;
  private final Savable<Object> object;
  private final TypedContext context;
  private final ValueType state;
  private final int version;
  private final int versionOfAllCommands;

  private boolean isCompared = TypedMachine.class.desiredAssertionStatus();

  private record Invocation(Operation operation, List<Object> arguments, long term) {}

  /** @throws InvalidConfigException if the state of the object can't be replicated */
  @SuppressWarnings("unchecked") // The codec checks the type of the state.
  private TypedMachine(
      Operations<?> operations,
      Function<ObjectContext, ?> initial,
      int version,
      int versionOfAllCommands) {
    this.context = new TypedContext(operations);
    Object object = initial.apply(context);
    if (!(object instanceof Savable)) {
      throw new InvalidConfigException(
          object.getClass()
              + " must implement Savable, so that its state can be saved in snapshots");
    }
    this.operations = operations;
    this.object = (Savable<Object>) object;
    this.state =
        operations.types().of(typeOfState(object.getClass()), "the state of " + operations.name());
    this.version = version;
    this.versionOfAllCommands = versionOfAllCommands;
  }

  /** Returns the factory for a server. Creates one machine at once, so that an unsuitable state is reported to the caller. */
  static Function<Path, StateMachine<Bytes>> hosting(
      Operations<?> operations,
      Function<ObjectContext, ?> initial,
      int version,
      int versionOfAllCommands) {
    if (version < 0) {
      throw new InvalidConfigException("the version must not be negative, but was " + version);
    }
    var unused = new TypedMachine(operations, initial, version, versionOfAllCommands);
    return directory -> new TypedMachine(operations, initial, version, versionOfAllCommands);
  }

  /** Throws an {@link IllegalStateException} inside a command or a query. */
  static void requireOutsideOfMethods(Operation called) {
    if (IS_IN_METHOD.get()) {
      throw new IllegalStateException(
          "a command or a query has called %s, which each replica would repeat. Call the state directly instead"
              .formatted(called));
    }
  }

  private Bytes invoke(Invocation call) {
    IS_IN_METHOD.set(true);
    try {
      return call.operation().invoke(object, call.arguments());
    } finally {
      IS_IN_METHOD.set(false);
    }
  }

  private static Type typeOfState(Class<?> type) {
    return Arrays.stream(type.getMethods())
        .filter(method -> method.getName().equals("save") && method.getParameterCount() == 0)
        .filter(method -> !method.isBridge())
        .findFirst()
        .orElseThrow()
        .getGenericReturnType();
  }

  private Operation operation(MethodCall call, boolean isQuery) {
    Operation operation = operations.get(call.getMethod());
    if (operation.isQuery() != isQuery) {
      throw new IllegalArgumentException(operation + " isn't a " + (isQuery ? "query" : "command"));
    }
    return operation;
  }

  private Invocation decode(Bytes encoded, boolean isQuery) {
    MethodCall call = Envelopes.decode(MethodCall.parser(), encoded);
    Operation operation = operation(call, isQuery);
    List<Object> arguments = operation.decodeArguments(call);

    return new Invocation(operation, arguments, call.getTerm());
  }

  @Override
  public void attach(CommandContext command) {
    context.attach(command);
  }

  @Override
  public void validate(Bytes command) {
    int required;
    try {
      required = requiredVersion(command);
    } catch (IllegalArgumentException e) {
      throw new CommandRefusedException(
          e.getMessage() + ". If the caller is newer, upgrade the hosts first");
    }
    // The gate can't explain that the version wasn't raised, and ignores applications with version
    // 0.
    if (required > version) {
      throw new CommandRefusedException(
          "the command requires version %d, but this host's object has version %d: raise it in ReplicatedObject.hosting"
              .formatted(required, version));
    }
  }

  @Override
  public int version() {
    return version;
  }

  @Override
  public int requiredVersion(Bytes command) {
    MethodCall call = Envelopes.decode(MethodCall.parser(), command);
    return Math.max(versionOfAllCommands, operation(call, false).requiredVersion(call, version));
  }

  @Override
  public Bytes apply(EntryId id, Bytes command) {
    Invocation call;
    try {
      call = decode(command, false);
    } catch (IllegalArgumentException e) {
      throw unreadable("entry " + id, e);
    }
    if (call.term() != 0 && call.term() != id.term()) {
      throw new CommandRefusedException("the leadership of term " + call.term() + " has ended");
    }
    return invoke(call);
  }

  /** Returns the failure that stops a replica whose code can't read the group's data. */
  private static InvalidConfigException unreadable(String data, IllegalArgumentException cause) {
    return new InvalidConfigException(
        ("this version of the application can't read %s: %s. No data is lost. Start this host with"
                + " the version that wrote it; to upgrade without stops, mark additions with @Since")
            .formatted(data, cause.getMessage()));
  }

  /** If assertions are enabled, as in tests, also checks that the query leaves this replica the same as the others. */
  @Override
  public Bytes query(Bytes query) {

    Invocation call = decode(query, true);
    Bytes before = isCompared ? state.encode(object.save(), Values.STATE) : Bytes.EMPTY;
    isCompared &= before.size() <= COMPARED_BYTES_MAX;
    Bytes result = invoke(call);
    if (isCompared && Values.CALL.difference(object.save(), state.decode(before)).isPresent()) {
      throw new IllegalStateException(
          "the query %s has changed the object, but only on this replica; without @Query, it is a command, which runs on all replicas"
              .formatted(call.operation()));
    }
    return result;
  }

  @Override
  public void onSessionEnded(long session) {
    if (object instanceof SessionListener listener) {
      try {
        listener.onSessionEnded(session);
      } catch (RuntimeException e) {
        log.error(
            "{}.onSessionEnded({}) has failed, and isn't repeated", operations.name(), session, e);
      }
    }
  }

  @Override
  public Snapshot capture() {
    Object saved;
    try {
      saved = object.save();
    } catch (RuntimeException e) {
      return sink -> {
        throw unstorable(e);
      };
    }
    return sink -> encode(saved).writeTo((OutputStream) sink);
  }

  private Bytes encode(Object saved) {
    try {
      return state.encode(saved, Values.STATE);
    } catch (RuntimeException e) {
      throw unstorable(e);
    }
  }

  /** Returns the failure that only skips a snapshot. Any other would stop all replicas, also after a restart. */
  private InvalidConfigException unstorable(RuntimeException cause) {
    var failure = new InvalidConfigException(state.use() + " can't be stored whole");
    failure.initCause(cause);
    return failure;
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    Object saved;
    try {
      saved = state.decode(Bytes.wrap(snapshot.readAllBytes()));
    } catch (IllegalArgumentException e) {
      throw unreadable("the snapshot", e);
    }
    object.load(saved);
  }

  /** Describes a call like {@code finish(7, done)}. */
  @Override
  public String describeCommand(Bytes command) {
    try {
      Invocation call = decode(command, false);
      return call.arguments().stream()
          .map(String::valueOf)
          .collect(Collectors.joining(", ", call.operation().name() + "(", ")"));
    } catch (IllegalArgumentException e) {
      return command + ", which is malformed: " + e.getMessage();
    }
  }

  @Override
  public String describeResult(Bytes command, Bytes result) {
    return decode(command, false).operation().describeResult(result);
  }

  @Override
  public String describeState() {
    return String.valueOf(object.save());
  }
}
