package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.objects.wire.ObjectsWire.MethodCall;
import io.balsa.raft.objects.wire.ObjectsWire.MethodResult;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import java.lang.reflect.Constructor;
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
import java.util.concurrent.CompletionException;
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
  private final Map<String, Constructor<?>> exceptions = new HashMap<>();

  /** Null for {@code void}. */
  private final @Nullable ValueType result;

  /** @throws InvalidConfigException if the method can't be replicated */
  Operation(String object, Method method, ValueType.Factory types) {
    if (!Modifier.isAbstract(method.getModifiers())) {
      throw new InvalidConfigException(
          method + " has a body: a replicated interface can only have abstract methods");
    }
    this.method = method;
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
    COMMON_EXCEPTIONS.forEach(this::addException);
    List.of(method.getExceptionTypes()).forEach(this::addException);
    method.setAccessible(true);
  }

  private void addException(Class<?> type) {
    try {
      Constructor<?> constructor = type.getDeclaredConstructor(String.class);
      var unused = constructor.trySetAccessible();
      exceptions.put(type.getName(), constructor);
    } catch (NoSuchMethodException e) {
      throw new InvalidConfigException(
          "%s declares %s, which callers can't receive: add a constructor whose only parameter is the message"
              .formatted(description, type.getName()));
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
    int required = Math.max(Values.since(method), Values.version(arguments));
    // Another encoder may have named a new field although it is empty, which older versions refuse.
    boolean isUsualEncoding =
        encodeCall(arguments.toArray()).getArgumentsList().equals(call.getArgumentsList());
    return isUsualEncoding ? required : Math.max(required, own);
  }

  /** Calls the method, and encodes its result or exception. Throws refusals, and errors, whose cause may be local. */
  Bytes invoke(Object target, List<Object> arguments) {
    Object returned;
    try {
      returned = method.invoke(target, arguments.toArray());
    } catch (InvocationTargetException e) {
      return encodeFailure(Objects.requireNonNull(e.getCause()));
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("can't call " + method, e);
    }
    MethodResult.Builder encoded = MethodResult.newBuilder();
    try {
      return Envelopes.encode(
          result == null || returned == null
              ? encoded
              : encoded.setValue(Envelopes.field(result.encode(returned))));
    } catch (IllegalArgumentException e) {
      return encodeFailure(withoutResult(e.getMessage()));
    }
  }

  private static Bytes encodeFailure(Throwable thrown) {
    if (thrown instanceof Error error) {
      throw error;
    }
    if (thrown instanceof CommandRefusedException refusal) {
      throw refusal;
    }
    return Envelopes.encode(
        MethodResult.newBuilder()
            .setIsLost(thrown instanceof LostResult)
            .setException(thrown.getClass().getName())
            .setMessage(Objects.requireNonNullElse(thrown.getMessage(), "")));
  }

  /** Returns the result of the method, or throws its exception. */
  @Nullable Object decodeResult(Bytes encoded) throws Exception {
    MethodResult decoded = Envelopes.decode(MethodResult.parser(), encoded);
    if (decoded.getIsLost()) {
      throw new LostResult(decoded.getMessage());
    }
    if (!decoded.getException().isEmpty()) {
      throw recreate(decoded.getException(), decoded.getMessage());
    }
    try {
      return result == null || !decoded.hasValue()
          ? null
          : result.decode(Envelopes.bytes(decoded.getValue()));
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

  private Exception recreate(String type, String message) {
    Constructor<?> constructor = exceptions.get(type);
    try {
      return constructor == null
          ? new ReplicatedCallException(type, message)
          : (Exception) constructor.newInstance(message);
    } catch (ReflectiveOperationException | RuntimeException e) {
      return new ReplicatedCallException(type, message);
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
