package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.ReplicatedObject.Call;
import io.balsa.raft.objects.wire.ObjectsWire.MethodCall;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Turns calls of a replicated interface into encoded calls. Immutable. */
record Proxies<T>(Operations<T> operations) {
  record Encoded(Operation operation, MethodCall call) {
    Encoded during(LeaderTerm term) {
      return new Encoded(operation, call.toBuilder().setTerm(term.number()).build());
    }

    Bytes bytes() {
      return Bytes.wrap(call.toByteArray());
    }
  }

  @FunctionalInterface
  interface Handler {
    @Nullable Object handle(Encoded call) throws Throwable;
  }

  T create(Handler handler) {
    InvocationHandler invocations =
        (proxy, method, arguments) -> {
          if (method.getDeclaringClass() == Object.class) {
            return switch (method.getName()) {
              case "equals" -> proxy == arguments[0];
              case "hashCode" -> System.identityHashCode(proxy);
              default -> "replicated object " + operations.name();
            };
          }
          Operation operation = operations.get(Operation.id(method));
          return handler.handle(new Encoded(operation, operation.encodeCall(arguments)));
        };
    Class<T> type = operations.type();
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, invocations));
  }

  /**
   * Returns the only call that the function makes, without executing it. The function receives null, 0 or false.
   *
   * @param returnsResult whether the function stands for the result of the call
   */
  Encoded record(Call<T, ?> function, boolean returnsResult) {
    List<Encoded> calls = new ArrayList<>();
    Object returned;
    try {
      returned = function.on(create(call -> recordIn(calls, call)));
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalArgumentException("the function must only call a method", e);
    }
    if (calls.size() != 1
        || (returnsResult && !Objects.equals(returned, calls.get(0).operation().zeroResult()))) {
      throw new IllegalArgumentException(
          "the function must call one method of %s and return its result unchanged; process the result with thenApply"
              .formatted(operations.name()));
    }
    return calls.get(0);
  }

  private static @Nullable Object recordIn(List<Encoded> calls, Encoded call) {
    calls.add(call);
    return call.operation().zeroResult();
  }
}
