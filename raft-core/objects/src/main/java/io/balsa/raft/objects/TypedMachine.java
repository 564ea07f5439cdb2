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
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.LongSupplier;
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
  private final TypedContext context;
  private final ObjectState state;
  private final String className;
  private final int version;
  private final int versionOfAllCommands;
  private final OptionalInt callersSince;

  /** The digest of the latest method call's result, which replicas compare to detect divergence. */
  private long resultDigest;

  private boolean isCompared = TypedMachine.class.desiredAssertionStatus();

  private record Invocation(Operation operation, List<Object> arguments, long term) {}

  /** @throws InvalidConfigException if the state of the object can't be replicated */
  private TypedMachine(
      Operations<?> operations,
      Function<ObjectContext, ?> initial,
      int version,
      int versionOfAllCommands) {
    this.context = new TypedContext(operations, version);
    this.operations = operations;
    this.state = new ObjectState(operations, () -> initial.apply(context), version);
    this.className = state.object().getClass().getName();
    this.version = version;
    this.versionOfAllCommands = versionOfAllCommands;
    UsesCaller usesCaller = state.object().getClass().getAnnotation(UsesCaller.class);
    this.callersSince =
        usesCaller == null ? OptionalInt.empty() : OptionalInt.of(usesCaller.since());
    if (callersSince.orElse(0) > version) {
      throw new InvalidConfigException(
          "%s uses callers since version %d, but has version %d: raise it in ReplicatedObject.hosting"
              .formatted(className, callersSince.getAsInt(), version));
    }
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
    var _ = new TypedMachine(operations, initial, version, versionOfAllCommands);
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
      Operation.Reply reply =
          call.operation().invoke(state.object(), call.arguments(), state.release());
      resultDigest = reply.digest();
      return reply.encoded();
    } finally {
      IS_IN_METHOD.set(false);
    }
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
    state.onAttached();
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
    // Checks the version here, because the library's general version check ignores applications
    // with version 0, and can't explain that the version wasn't raised.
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
  public OptionalInt callersSince() {
    return callersSince;
  }

  @Override
  public void onVersionFinalized(int finalized) {
    state.onVersionFinalized(finalized);
  }

  @Override
  public void rehearseFinalization() {
    state.rehearseFinalization();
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
    return state.apply(() -> invoke(call));
  }

  /** Returns the failure that stops a replica whose code can't read the group's data. */
  private static InvalidConfigException unreadable(String data, IllegalArgumentException cause) {
    return new InvalidConfigException(
        ("this version of the application can't read %s: %s. No data is lost. Start this host with"
                + " the version that wrote it; to upgrade without stops, mark additions with @Since")
            .formatted(data, cause.getMessage()));
  }

  /** Runs a query method. If assertions are enabled, as in tests, also checks that the query hasn't changed the object. */
  @Override
  public Bytes query(Bytes query) {
    Invocation call = decode(query, true);
    Optional<Object> before =
        isCompared ? state.copyIfAtMost(COMPARED_BYTES_MAX) : Optional.empty();
    isCompared = before.isPresent();
    Bytes result = invoke(call);
    if (before.flatMap(copy -> Values.CALL.difference(state.object().save(), copy)).isPresent()) {
      throw new IllegalStateException(
          "the query %s has changed the object, but only on this replica; without @Query, it is a command, which runs on all replicas"
              .formatted(call.operation()));
    }
    return result;
  }

  @Override
  public void onSessionEnded(long session) {
    if (state.object() instanceof SessionListener listener) {
      try {
        state.change(() -> listener.onSessionEnded(session));
      } catch (RuntimeException e) {
        log.error(
            "{}.onSessionEnded({}) has failed, and isn't repeated", operations.name(), session, e);
      }
    }
  }

  @Override
  public Snapshot capture() {
    return state.capture();
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    try {
      state.restore(snapshot);
    } catch (IllegalArgumentException e) {
      throw unreadable("the snapshot", e);
    }
  }

  @Override
  public Optional<LongSupplier> captureDigest(int finalized) {
    return Optional.of(state.captureDigest(finalized));
  }

  @Override
  public long digestResult(Bytes result) {
    return resultDigest;
  }

  @Override
  public long digestEvent(Bytes value) {
    return context.eventDigest();
  }

  @Override
  public String describeClass() {
    return className;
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
    return String.valueOf(state.object().save());
  }
}
