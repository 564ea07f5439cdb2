package io.balsa.raft.recipes;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.recipes.format.Shape;
import io.balsa.raft.recipes.format.Shapes;
import io.balsa.raft.recipes.format.ValueInput;
import io.balsa.raft.recipes.format.ValueOutput;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A method of a replicated interface. Immutable. */
final class Operation {
  private final String name;
  private final Method method;
  private final boolean isQuery;
  private final List<Shape> parameters;
  private final Shape result;

  private Operation(
      String name, Method method, boolean isQuery, List<Shape> parameters, Shape result) {
    this.name = name;
    this.method = method;
    this.isQuery = isQuery;
    this.parameters = parameters;
    this.result = result;
  }

  /**
   * Adds the definitions of a command to the schema.
   *
   * @param shapes for a query, a collector of its own: queries run on the calling node and aren't in the log, so that all
   *     their types can change freely
   */
  static Operation of(String object, Method method, Shapes shapes) {
    if (!Modifier.isAbstract(method.getModifiers())) {
      throw new InvalidConfigException(
          method + " has a body: a replicated interface can only have abstract methods");
    }
    boolean isQuery = method.isAnnotationPresent(Query.class);
    Command command = method.getAnnotation(Command.class);
    String name = command == null ? method.getName() : command.value();
    String use = object + "." + method.getName();
    Reply.checkExceptions(use, method.getExceptionTypes());
    List<Shape> parameters = new ArrayList<>();
    List<String> parts = new ArrayList<>();
    for (Parameter parameter : method.getParameters()) {
      Shape shape = shapes.of(parameter.getParameterizedType(), "a parameter of " + use);
      parameters.add(shape);
      parts.add(shape.name());
    }
    Shape result = shapes.of(method.getGenericReturnType(), "the result of " + use);
    if (!isQuery) {
      shapes.define(definition(object, name), List.copyOf(parts));
      shapes.define(definition(object, name) + " returns", List.of(result.name()));
    }
    method.setAccessible(true);
    return new Operation(name, method, isQuery, List.copyOf(parameters), result);
  }

  /** Returns the name of a command in the schema. */
  static String definition(String object, String command) {
    return "command " + object + "." + command;
  }

  String name() {
    return name;
  }

  /** Identifies a query for clients. Unlike commands, queries can be overloaded and can change their types. */
  String signature() {
    return name + parameters.stream().map(Shape::name).toList() + ": " + result.name();
  }

  boolean isQuery() {
    return isQuery;
  }

  /** @throws IllegalArgumentException if an argument is null, because many collections of a state don't accept it */
  void writeArguments(@Nullable Object @Nullable [] arguments, ValueOutput out) {
    for (int i = 0; i < parameters.size(); i++) {
      if (arguments == null || arguments[i] == null) {
        throw new IllegalArgumentException(
            "argument %d of %s is null; use an Optional instead"
                .formatted(i + 1, method.getName()));
      }
      try {
        parameters.get(i).write(arguments[i], out);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(
            "argument %d of %s: %s".formatted(i + 1, method.getName(), e.getMessage()), e);
      }
    }
  }

  /** @param session the session of the caller, which replaces {@link Caller#SELF} */
  @Nullable Object[] readArguments(ValueInput in, long session) {
    @Nullable Object[] arguments = new Object[parameters.size()];
    for (int i = 0; i < arguments.length; i++) {
      Object argument = parameters.get(i).read(in);
      arguments[i] = Caller.SELF.equals(argument) ? new Caller(session) : argument;
    }
    return arguments;
  }

  /** Returns the arguments in parentheses. */
  String describeArguments(ValueInput in, long session) {
    return Arrays.stream(readArguments(in, session))
        .map(String::valueOf)
        .collect(Collectors.joining(", ", "(", ")"));
  }

  /**
   * Calls the method of the object. Any exception is part of the result, so that only the caller receives it.
   *
   * @throws Error if the method throws one, because its cause may be local, such as too little memory
   */
  Reply invoke(Object target, @Nullable Object[] arguments) {
    try {
      return new Reply.Value(method.invoke(target, arguments));
    } catch (InvocationTargetException e) {
      return Reply.ofFailure(e.getCause());
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("can't call " + method, e);
    }
  }

  void writeReply(Reply reply, ValueOutput out) {
    reply.writeTo(out, result);
  }

  /** Returns the result of the method or its exception as text, or "" for {@code void}. */
  String describeReply(ValueInput in) {
    try {
      Object value = readReply(in);
      return method.getReturnType() == void.class ? "" : String.valueOf(value);
    } catch (Exception e) {
      return e.toString();
    }
  }

  /** Returns the result of the method, or throws its exception. */
  @Nullable Object readReply(ValueInput in) throws Exception {
    return Reply.readFrom(in, result, Arrays.asList(method.getExceptionTypes()));
  }
}
