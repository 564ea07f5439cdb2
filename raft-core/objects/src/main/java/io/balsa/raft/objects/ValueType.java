package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.objects.Additions.Addition;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** A declared type with its codec. It refuses to encode a value that decoding wouldn't restore completely. Thread-safe. */
final class ValueType {
  /** The deepest nesting of an argument. A state that contains it must remain within the limits of its codec. */
  private static final int ARGUMENT_DEPTH_MAX = 100;

  private final FullCodec codec;
  private final Type type;
  private final String use;
  private final Map<Integer, ValueDigest> digests = new ConcurrentHashMap<>();

  /** @param version the first version that can read the bytes */
  record Encoded(Bytes bytes, int version) {}

  @FunctionalInterface
  private interface Step<V> {
    V run() throws IOException;
  }

  private ValueType(Codec codec, Type type, String use) {
    this.codec = FullCodec.of(codec);
    this.type = type;
    this.use = use;
  }

  /**
   * Creates the {@link ValueType}s for the arguments, results, events and state of one replicated object.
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

    Type resolve(Type type) {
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

  Type type() {
    return type;
  }

  /** Describes the values in messages, for example {@code argument 1 of jobs.add}. */
  String use() {
    return use;
  }

  /** @throws IllegalArgumentException if the codec fails, or if decoding wouldn't restore the value */
  Bytes encode(Object value) {
    return encode(value, Release.ANY);
  }

  /** Encodes a result or an event, without the fields that aren't finalized. Also fails like {@link #requireReadable}. */
  Bytes encode(Object value, Release release) {
    return encodeOldest(value, requireReadable(value, release), release.finalized()).bytes();
  }

  /** Like {@link #encode(Object)}, and finds the version that a command with this argument requires. */
  Encoded encodeArgument(Object value) {
    Additions all = new Additions(value, Additions.ALL, ARGUMENT_DEPTH_MAX);
    Encoded oldest = encodeOldest(value, all, Additions.ALL);
    Additions written =
        all.newestVariant().version() > oldest.version()
            ? new Additions(value, oldest.version(), ARGUMENT_DEPTH_MAX)
            : all;
    return new Encoded(
        oldest.bytes(), Math.max(oldest.version(), written.newestVariant().version()));
  }

  /**
   * Encodes the value for the oldest possible version. Omits the fields above the limit, and then those of each lower version, as
   * long as decoding still restores the value.
   */
  private Encoded encodeOldest(Object value, Additions additions, int limit) {
    Values comparison = Values.CALL.asOf(limit);
    FullCodec newest = additions.versionOfFields(Additions.ALL) > limit ? asOf(limit) : codec;
    Bytes bytes = attempt("encoded", () -> newest.encode(value, type));
    requireSame(comparison.difference(value, decode(bytes)));
    int version = additions.versionOfFields(limit);
    while (version > 0) {
      Optional<Bytes> older = tryEncode(value, version - 1, comparison);
      // Also stops if omitting a used field doesn't change the bytes: an application's own codec or
      // serializer writes the same in all versions.
      if (older.isEmpty()
          || (older.get().equals(bytes) && additions.newest().version() >= version)) {
        break;
      }
      bytes = older.get();
      version = additions.versionOfFields(version - 1);
    }
    return new Encoded(bytes, version);
  }

  private Optional<Bytes> tryEncode(Object value, int version, Values comparison) {
    try {
      Bytes bytes = asOf(version).encode(value, type);
      return comparison.difference(value, decode(bytes)).isEmpty()
          ? Optional.of(bytes)
          : Optional.empty();
    } catch (IOException | RuntimeException needsTheFields) {
      return Optional.empty();
    }
  }

  private FullCodec asOf(int version) {
    return codec.asOf(version).orElse(codec);
  }

  /** @throws IllegalArgumentException if the finalized version couldn't read the value, even without the newer fields */
  Additions requireReadable(Object value, Release release) {
    Additions additions = new Additions(value, release.finalized(), Values.DEPTH_MAX);
    Addition newest = additions.newest();
    if (newest.version() > release.own()) {
      throw new IllegalArgumentException(
          "%s contains %s, but this host's object has version %d: raise it in ReplicatedObject.hosting"
              .formatted(use, newest, release.own()));
    } else if (newest.version() > release.finalized()) {
      Addition written =
          codec.asOf(release.finalized()).isPresent() ? additions.newestVariant() : newest;
      if (written.version() > release.finalized()) {
        throw new IllegalArgumentException(
            "%s contains %s, but the group has version %d: use it only if ObjectContext.version() is high enough"
                .formatted(use, written, release.finalized()));
      }
    }
    return additions;
  }

  /**
   * Streams a state without the fields above the version.
   *
   * @throws IllegalArgumentException if the codec or the stream fails, or if decoding wouldn't restore the state
   */
  void write(Object state, int version, OutputStream out) {
    requireStorable(state, version);
    var _ =
        attempt(
            "encoded",
            () -> {
              asOf(version).write(state, type, out);
              return true;
            });
  }

  /** Like {@link #write} and then {@link #read}, but the result shares immutable parts with the state. */
  Object copyAsOf(Object state, int version) {
    requireStorable(state, version);
    return attempt("copied", () -> asOf(version).roundTrip(state, type, ImmutableParts::share));
  }

  private void requireStorable(Object state, int version) {
    Values comparison = Values.STATE.asOf(version);
    FullCodec.Sharing originals =
        (original, copy) -> {
          Optional<String> lost = comparison.difference(original, copy);
          if (lost.isPresent()) {
            throw new IllegalArgumentException("the codec changes " + lost.get());
          }
          return original;
        };
    requireSame(
        comparison.difference(
            state, attempt("stored whole", () -> asOf(version).roundTrip(state, type, originals))));
  }

  /** Like {@link #decode}, for the rest of a stream. */
  Object read(InputStream in) {
    return attempt("decoded", () -> codec.read(in, type));
  }

  /** @throws IllegalArgumentException if the bytes are malformed, or come from a newer version of the type */
  Object decode(Bytes bytes) {
    return attempt("decoded", () -> codec.decode(bytes, type));
  }

  /**
   * Decodes a result or an event, and skips the fields of newer versions.
   *
   * @param writable the classes that the caller could write back, which must therefore be complete
   */
  Object decodeReply(Bytes bytes, TypeGraph writable) {
    return attempt("decoded", () -> codec.decodeReply(bytes, type, writable));
  }

  /** Returns the {@link ValueDigest} of a result or an event. */
  long digest(@Nullable Object value, int version) {
    return digests
        .computeIfAbsent(version, finalized -> new ValueDigest(type, finalized, true))
        .of(value);
  }

  private <V> V attempt(String action, Step<V> step) {
    V value;
    try {
      value = step.run();
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException(use + " can't be " + action + ": " + e.getMessage(), e);
    }
    if (value == null) {
      throw new IllegalArgumentException(use + " is null");
    }
    return value;
  }

  private void requireSame(Optional<String> difference) {
    if (difference.isPresent()) {
      throw new IllegalArgumentException(
          use + " can't be stored whole, because the codec changes " + difference.get());
    }
  }

  @SuppressWarnings("unchecked") // The copy has the same declared type.
  <V> V copy(V value) {
    return (V) decode(encode(value));
  }
}
