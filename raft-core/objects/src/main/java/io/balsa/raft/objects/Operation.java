package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.objects.wire.ObjectsWire.MethodCall;
import io.balsa.raft.objects.wire.ObjectsWire.MethodResult;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A method of a replicated interface, with the encodings of its calls and results. Immutable. */
final class Operation {
  /** The exceptions that the caller receives with their own types, besides those that the method declares. */
  private static final List<Class<?>> COMMON_EXCEPTIONS =
      List.of(
          IllegalArgumentException.class,
          IllegalStateException.class,
          NoSuchElementException.class,
          UnsupportedOperationException.class);

  private final Method method;
  private final String description;
  private final boolean isQuery;
  private final List<ValueType> parameters = new ArrayList<>();
  private final Map<String, ExceptionType> exceptions = new HashMap<>();
  private final Map<Class<?>, String> exceptionNames = new HashMap<>();
  private final int since;
  private final TypeGraph writable;

  /** The type of the method's result; null for {@code void}. */
  private final @Nullable ValueType result;

  /**
   * The encoded result or exception of a call, with the digest by which replicas compare it.
   *
   * @param digest of a command's value, or of its exception without the message, which can differ between JVMs
   */
  record Reply(Bytes encoded, long digest) {}

  /**
   * @param writable the classes that a caller can pass to commands; see {@link ValueType#decodeReply}
   * @throws InvalidConfigException if the method can't be replicated
   */
  Operation(String object, Method method, ValueType.Factory types, TypeGraph writable) {
    if (!Modifier.isAbstract(method.getModifiers())) {
      throw new InvalidConfigException(
          method + " has a body: a replicated interface can only have abstract methods");
    }
    this.method = method;
    this.since = Additions.since(method);
    this.writable = writable;
    this.description = object + "." + method.getName();
    this.isQuery = method.isAnnotationPresent(Query.class);
    for (Type type : method.getGenericParameterTypes()) {
      parameters.add(
          types.of(type, "argument %d of %s".formatted(parameters.size() + 1, description)));
    }
    this.result =
        method.getReturnType() == void.class
            ? null
            : types.of(method.getGenericReturnType(), "the result of " + description);
    Stream.concat(COMMON_EXCEPTIONS.stream(), Stream.of(method.getExceptionTypes()))
        .distinct()
        .forEach(type -> declare(type, types));
    method.setAccessible(true);
  }

  /**
   * Registers an exception type that callers can receive. Results identify the application's exceptions by their simple names, so
   * that these classes can move to another package.
   */
  private void declare(Class<?> exception, ValueType.Factory types) {
    String name =
        exception.getName().startsWith("java.") ? exception.getName() : exception.getSimpleName();
    exceptionNames.put(exception, name);
    if (exceptions.put(name, new ExceptionType(exception, description, types)) != null) {
      throw new InvalidConfigException(
          description + " declares two exceptions named " + name + ": rename one");
    }
  }

  /** Returns the name of a method in the log. */
  static String id(Method method) {
    return method.getName() + "/" + method.getParameterCount();
  }

  String name() {
    return method.getName();
  }

  boolean isQuery() {
    return isQuery;
  }

  @Nullable Object zeroResult() {
    return Values.zero(method.getReturnType());
  }

  /** @throws IllegalArgumentException if an argument is null, or can't be stored whole */
  MethodCall encodeCall(@Nullable Object @Nullable [] arguments) {
    MethodCall.Builder call = MethodCall.newBuilder().setMethod(id(method));
    for (int i = 0; i < parameters.size(); i++) {
      ValueType parameter = parameters.get(i);
      Object argument = Objects.requireNonNull(arguments)[i];
      if (argument == null) {
        throw new IllegalArgumentException(parameter.use() + " is null; use an Optional instead");
      }
      call.addArguments(Envelopes.field(parameter.encode(argument)));
    }
    return call.build();
  }

  /** @throws IllegalArgumentException if this version can't read all arguments whole */
  List<Object> decodeArguments(MethodCall call) {
    if (call.getArgumentsCount() != parameters.size()) {
      throw new IllegalArgumentException(description + " has another number of parameters");
    }
    List<Object> arguments = new ArrayList<>();
    for (int i = 0; i < parameters.size(); i++) {
      arguments.add(parameters.get(i).decode(Envelopes.bytes(call.getArguments(i))));
    }
    return arguments;
  }

  /**
   * Returns the first version that can read the call.
   *
   * @param own the version of this application
   * @throws IllegalArgumentException if an argument can't be read, or couldn't be written to a snapshot
   */
  int requiredVersion(MethodCall call, int own) {
    List<Object> arguments = decodeArguments(call);
    int required = since;
    for (int i = 0; i < parameters.size(); i++) {
      ValueType.Encoded usual = parameters.get(i).encodeArgument(arguments.get(i));
      // An argument that isn't encoded as this codec would encode it requires this host's version.
      // Another encoder may have written a new field although it is empty, which older code
      // refuses.
      boolean isUsual = Envelopes.field(usual.bytes()).equals(call.getArguments(i));
      required = Math.max(required, Math.max(usual.version(), isUsual ? 0 : own));
    }
    return required;
  }

  /**
   * Calls the method, and encodes its result or exception. A refusal of the command is rethrown instead, and so is an {@link
   * Error}, which may affect only this replica.
   */
  Reply invoke(Object target, List<Object> arguments, Release replica) {
    // The result may use all fields of the method's own version. A new query can run before the
    // finalization, but no older code calls it.
    Release release = replica.withFinalized(Math.max(since, replica.finalized()));
    Object returned;
    try {
      returned = method.invoke(target, arguments.toArray());
    } catch (InvocationTargetException e) {
      return encodeFailure(Objects.requireNonNull(e.getCause()), release);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("can't call " + method, e);
    }
    MethodResult.Builder encoded = MethodResult.newBuilder();
    if (result == null || returned == null) {
      return new Reply(Envelopes.encode(encoded), 0);
    }
    try {
      encoded.setValue(Envelopes.field(result.encode(returned, release)));
      return new Reply(
          Envelopes.encode(encoded), isQuery ? 0 : result.digest(returned, release.finalized()));
    } catch (IllegalArgumentException e) {
      return encodeFailure(withoutResult(e.getMessage()), release);
    }
  }

  private Reply encodeFailure(Throwable thrown, Release release) {
    if (thrown instanceof Error error) {
      throw error;
    }
    if (thrown instanceof CommandRefusedException refusal) {
      throw refusal;
    }
    String name = exceptionNames.get(thrown.getClass());
    MethodResult.Builder encoded =
        MethodResult.newBuilder()
            .setIsLost(thrown instanceof LostResult)
            .setException(name == null ? thrown.getClass().getName() : name)
            .setMessage(Objects.requireNonNullElse(thrown.getMessage(), ""));
    ExceptionType type = name == null ? null : exceptions.get(name);
    long digest = ValueDigest.ofText(thrown.getClass().getSimpleName());
    try {
      if (type != null) {
        type.encodeFields(thrown, release, encoded);
        digest += type.digestFields(thrown, release.finalized());
      }
      return new Reply(Envelopes.encode(encoded), digest);
    } catch (IllegalArgumentException e) {
      return encodeFailure(withoutException(encoded.getException(), e), release);
    }
  }

  /** Returns the result of the method, or throws its exception. */
  @Nullable Object decodeResult(Bytes encoded) throws Exception {
    MethodResult decoded = Envelopes.decode(MethodResult.parser(), encoded);
    if (decoded.getIsLost()) {
      throw new LostResult(decoded.getMessage());
    }
    if (!decoded.getException().isEmpty()) {
      throw recreate(decoded);
    }
    try {
      return result == null || !decoded.hasValue()
          ? null
          : result.decodeReply(Envelopes.bytes(decoded.getValue()), writable);
    } catch (IllegalArgumentException e) {
      throw withoutResult("this process must be upgraded: " + e.getMessage());
    }
  }

  /** Like {@link #decodeResult}, as a decoder for {@link io.balsa.raft.session.RaftSession#propose(Bytes, java.util.function.Function)}. */
  @Nullable Object receive(Bytes encoded) {
    try {
      return decodeResult(encoded);
    } catch (LostResult e) {
      throw e;
    } catch (Exception e) {
      throw new CompletionException(e);
    }
  }

  /** The method has returned a value that can't reach the caller. */
  private static final class LostResult extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    LostResult(@Nullable String message) {
      super(message);
    }
  }

  private IllegalStateException withoutResult(@Nullable String reason) {
    return new LostResult(isQuery ? reason : "the command has taken effect, but " + reason);
  }

  private IllegalStateException withoutException(String type, IllegalArgumentException reason) {
    return new IllegalStateException(
        description + " has thrown " + type + ", but " + reason.getMessage());
  }

  private Exception recreate(MethodResult failure) {
    try {
      return Optional.ofNullable(exceptions.get(failure.getException()))
          .flatMap(type -> type.decode(failure, writable))
          .orElseGet(
              () -> new ReplicatedCallException(failure.getException(), failure.getMessage()));
    } catch (IllegalArgumentException e) {
      return withoutException(failure.getException(), e);
    }
  }

  /** Returns the result of the method or its exception as text, or "" for {@code void}. */
  String describeResult(Bytes encoded) {
    try {
      Object value = decodeResult(encoded);
      return result == null ? "" : String.valueOf(value);
    } catch (Exception e) {
      return e.toString();
    }
  }

  /** Returns the names of the object and the method, like {@code jobs.add}. */
  @Override
  public String toString() {
    return description;
  }
}
