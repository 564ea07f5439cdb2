package io.balsa.raft.recipes;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.recipes.format.Schema;
import io.balsa.raft.recipes.format.Shape;
import io.balsa.raft.recipes.format.Shapes;
import io.balsa.raft.recipes.format.ValueInput;
import io.balsa.raft.recipes.format.ValueOutput;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The local replica of one object. The operations are immutable; only the apply thread uses the object. */
final class ObjectState<T> {
  /** Larger states aren't compared, so that tests with much data stay fast. */
  private static final int COMPARED_BYTES_MAX = 4 * 1024;

  private final String name;
  private final Class<T> type;
  private final T object;
  private final Savable<Object> savable;
  private final Shape savedShape;
  private final Map<String, Operation> commands = new HashMap<>();
  private final Map<String, Operation> queries = new HashMap<>();
  private final Map<Method, Operation> operations = new HashMap<>();

  /** Whether the object may have changed since {@link #takeChanged}. */
  private boolean hasChanged;

  /** The number of possible changes so far, which clients follow. Part of the replicated state. */
  private long changes;

  /** Whether the state is compared before and after each query. */
  private boolean isCompared = ObjectState.class.desiredAssertionStatus();

  /** @throws InvalidConfigException if the type or the state of the object can't be replicated */
  ObjectState(String name, Class<T> type, T object, Shapes shapes) {
    this.name = name;
    this.type = type;
    this.object = object;
    if (!type.isInterface()) {
      throw new InvalidConfigException(type + " must be an interface");
    }
    this.savable = savable(object);
    this.savedShape = shapes.of(typeOfState(object.getClass()), "the saved state of " + name);
    shapes.define("state " + name, List.of(savedShape.name()));
    Shapes ofQueries = shapes.unversioned();
    Method[] methods = type.getMethods();
    Arrays.sort(methods, Comparator.comparing(Method::toString));
    for (Method method : methods) {
      Operation operation =
          Operation.of(name, method, method.isAnnotationPresent(Query.class) ? ofQueries : shapes);
      operations.put(method, operation);
      if (!operation.isQuery()) {
        commands.put(operation.name(), operation);
      } else {
        queries.put(operation.signature(), operation);
      }
    }
  }

  @SuppressWarnings("unchecked") // The type of the state is checked when it is encoded.
  private static Savable<Object> savable(Object object) {
    if (object instanceof Savable<?> savable) {
      return (Savable<Object>) savable;
    }
    throw new InvalidConfigException(
        object.getClass() + " must implement Savable, so that its state can be saved in snapshots");
  }

  private static java.lang.reflect.Type typeOfState(Class<?> type) {
    return Arrays.stream(type.getMethods())
        .filter(method -> method.getName().equals("save") && method.getParameterCount() == 0)
        .filter(method -> !method.isBridge())
        .findFirst()
        .orElseThrow()
        .getGenericReturnType();
  }

  String name() {
    return name;
  }

  Class<T> type() {
    return type;
  }

  T object() {
    return object;
  }

  Operation operation(Method method) {
    Operation operation = operations.get(method);
    if (operation == null) {
      throw new IllegalArgumentException(method + " isn't replicated");
    }
    return operation;
  }

  /** Returns null if this version of the interface has no such command. */
  @Nullable Operation command(String command) {
    return commands.get(command);
  }

  Reply execute(Operation operation, @Nullable Object[] arguments) {
    markChanged();
    return operation.invoke(object, arguments);
  }

  /**
   * Runs a query. If assertions are enabled, as they are in tests, also checks that the query doesn't change the object,
   * because this replica would then differ from the others.
   */
  Reply query(Operation operation, @Nullable Object[] arguments) {
    Bytes before = isCompared ? capture(Schema.EMPTY).get() : Bytes.EMPTY;
    isCompared &= before.size() <= COMPARED_BYTES_MAX;
    Reply reply = operation.invoke(object, arguments);
    if (isCompared && !capture(Schema.EMPTY).get().equals(before)) {
      throw new IllegalStateException(
          "the query %s.%s has changed the object, but only on this node; without @Query, it is a"
                  .formatted(name, operation.name())
              + " command, which runs on all nodes");
    }
    return reply;
  }

  Operation query(String signature) {
    Operation operation = queries.get(signature);
    if (operation == null) {
      throw new IllegalArgumentException(
          "this member has no query %s.%s: upgrade the members first".formatted(name, signature));
    }
    return operation;
  }

  long changes() {
    return changes;
  }

  void markChanged() {
    changes++;
    hasChanged = true;
  }

  boolean takeChanged() {
    boolean changed = hasChanged;
    hasChanged = false;
    return changed;
  }

  /** Copies the state. Another thread calls the result to encode the copy. */
  Supplier<Bytes> capture(Schema schema) {
    Object saved = save();
    long savedChanges = changes;
    return () -> {
      ValueOutput out = new ValueOutput(schema);
      out.writeUnsigned(savedChanges);
      savedShape.write(saved, out);
      return out.toBytes();
    };
  }

  private Object save() {
    try {
      return savable.save();
    } catch (RuntimeException e) {
      throw new IllegalStateException("the method save of the object " + name + " has failed", e);
    }
  }

  /** Describes the name and the state of the object. */
  String describe() {
    return name + " = " + savable.save();
  }

  void restore(Bytes encoded) {
    ValueInput in = new ValueInput(encoded);
    changes = in.readUnsigned();
    Object saved = savedShape.read(in);
    if (saved == null) {
      throw new IllegalArgumentException("the snapshot contains no state of " + name);
    }
    savable.load(saved);
    hasChanged = true;
  }
}
