package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A declared type with its codec, which encodes a value whole or not at all. Immutable.
 *
 * @param use describes the values in messages, for example {@code argument 1 of jobs.add}
 */
record ValueType(Codec codec, Type type, String use) {

  /**
   * Creates the types of one object.
   *
   * @param variables the arguments of the object's type variables, by name
   */
  record Factory(Codec codec, Map<String, Class<?>> variables) {
    /** @throws InvalidConfigException if the codec doesn't support the type */
    ValueType of(Type declared, String use) {
      Type type = resolve(declared);
      try {
        codec.check(type);
      } catch (IOException | RuntimeException e) {
        throw new InvalidConfigException(use + " can't be replicated: " + e.getMessage());
      }
      return new ValueType(codec, type, use);
    }

    private Type resolve(Type type) {
      if (type instanceof TypeVariable<?> variable && variables.containsKey(variable.getName())) {
        return variables.get(variable.getName());
      }
      return type instanceof ParameterizedType generic && !variables.isEmpty()
          ? new Resolved(generic, this)
          : type;
    }
  }

  private record Resolved(ParameterizedType generic, Factory factory) implements ParameterizedType {
    @Override
    public Type[] getActualTypeArguments() {
      return Arrays.stream(generic.getActualTypeArguments())
          .map(factory::resolve)
          .toArray(Type[]::new);
    }

    @Override
    public Type getRawType() {
      return generic.getRawType();
    }

    @Override
    public @Nullable Type getOwnerType() {
      return generic.getOwnerType();
    }
  }

  Bytes encode(Object value) {
    return encode(value, Values.CALL);
  }

  /** @throws IllegalArgumentException if the codec fails, or if decoding wouldn't restore the value */
  Bytes encode(Object value, Values comparison) {
    Bytes bytes;
    try {
      bytes = codec.encode(value, type);
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException(use + " can't be encoded: " + e.getMessage(), e);
    }
    Optional<String> lost = comparison.difference(value, decode(bytes));
    if (lost.isPresent()) {
      throw new IllegalArgumentException(
          use + " can't be stored whole, because the codec changes " + lost.get());
    }
    return bytes;
  }

  /** @throws IllegalArgumentException if the bytes are malformed, or come from a newer version of the type */
  Object decode(Bytes bytes) {
    Object value;
    try {
      value = codec.decode(bytes, type);
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException(use + " can't be decoded: " + e.getMessage(), e);
    }
    if (value == null) {
      throw new IllegalArgumentException(use + " is null");
    }
    return value;
  }

  @SuppressWarnings("unchecked") // The copy has the same declared type.
  <V> V copy(V value) {
    return (V) decode(encode(value));
  }
}
