package io.balsa.raft.objects;

import io.balsa.raft.model.InvalidConfigException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The methods of a replicated interface, which its state machine and its callers share. Thread-safe. */
final class Operations<T> {
  private final String name;
  private final Class<T> type;
  private final ValueType.Factory types;
  private final TypeGraph writable;
  private final Map<String, Operation> byId = new HashMap<>();
  private final Map<Type, ValueType> events = new ConcurrentHashMap<>();

  /** @throws InvalidConfigException if the interface can't be replicated */
  Operations(String name, Class<T> type, ValueType.Factory types) {
    if (!type.isInterface()) {
      throw new InvalidConfigException(type + " must be an interface");
    }
    this.name = name;
    this.type = type;
    this.types = types;
    Method[] methods = type.getMethods();
    Arrays.sort(methods, Comparator.comparing(Method::toString));
    List<Type> parameters =
        Stream.of(methods)
            .filter(method -> !method.isAnnotationPresent(Query.class))
            .flatMap(method -> Stream.of(method.getGenericParameterTypes()))
            .map(types::resolve)
            .toList();
    this.writable = new TypeGraph(parameters, Additions.ALL);
    for (Method method : methods) {
      if (byId.put(Operation.id(method), new Operation(name, method, types, writable)) != null) {
        throw new InvalidConfigException(
            "%s has two methods %s with the same number of parameters: rename one"
                .formatted(name, method.getName()));
      }
    }
    for (Field constant :
        type.getFields()) { // Reports an unsuitable topic before a command needs it.
      if (constant.trySetAccessible() && Values.read(constant, type) instanceof Topic<?> topic) {
        var _ = eventsOf(topic);
      }
    }
  }

  /** Returns the name of the object. */
  String name() {
    return name;
  }

  ValueType.Factory types() {
    return types;
  }

  /** @throws InvalidConfigException if the codec doesn't support the topic's events */
  ValueType eventsOf(Topic<?> topic) {
    return events.computeIfAbsent(topic.type(), event -> types.of(event, "an event of " + name));
  }

  /** Returns the classes that a caller can pass to commands. */
  TypeGraph writable() {
    return writable;
  }

  Class<T> type() {
    return type;
  }

  /** @throws IllegalArgumentException if this version has no such method */
  Operation get(String id) {
    Operation operation = byId.get(id);
    if (operation == null) {
      throw new IllegalArgumentException(name + " has no method " + id);
    }
    return operation;
  }
}
