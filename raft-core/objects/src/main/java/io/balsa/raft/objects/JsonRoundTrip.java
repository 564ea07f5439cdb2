package io.balsa.raft.objects;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.ser.std.StdDelegatingSerializer;
import com.fasterxml.jackson.databind.util.Converter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes a value without holding its whole encoding, or a second copy of its elements. Used once. */
@SuppressWarnings(
    "serial") // Jackson's extensions are Serializable, but these are never serialized.
final class JsonRoundTrip {
  /*
   * The writer of a collection or map only writes a placeholder:
   *
   *   State(7, [a, b])  ──►  {"lastId":7,"jobs":"placeholder 0"}
   *
   * When Jackson reads this, the placeholder reaches the reader of the same collection. Writer and reader, with all
   * annotations of their property, then copy [a] and [b], each in the same way. The sharing then replaces the copy of an
   * element, or parts of it, with the original. Constructors therefore see complete collections, and the caller
   * can compare their classes and orders.
   */

  private static final String PLACEHOLDER = "placeholder ";

  /**
   * The deepest nesting at which collections are copied in pieces. Deeper ones are copied whole, because each level needs many
   * frames of the stack.
   */
  private static final int LEVELS_MAX = 8;

  private final ObjectMapper mapper;
  private final FullCodec.Sharing sharing;

  /** The collections that have a placeholder in the innermost encoding, and weren't read yet. Null while it is copied whole. */
  private @Nullable Map<String, Deferred> deferred;

  private int level;

  /** Whether the failure that is being thrown is genuine, and not caused by a placeholder. */
  private boolean hasFailed;

  private record Deferred(
      Object container, JsonSerializer<Object> writer, SerializerProvider provider) {}

  @FunctionalInterface
  private interface Copier {
    Object copy() throws IOException;
  }

  JsonRoundTrip(ObjectMapper mapper, FullCodec.Sharing sharing) {
    this.mapper = mapper;
    this.sharing = sharing;
  }

  Object copy(Object value, JavaType type) throws IOException {
    return inPieces(() -> {
      byte[] json =
          mapper.writerFor(type).withAttribute(JsonRoundTrip.class, this).writeValueAsBytes(value);
      return mapper
          .readerFor(type)
          .withAttribute(JsonRoundTrip.class, this)
          .readValue(JsonText.of(new String(json, StandardCharsets.UTF_8)));
    });
  }

  /**
   * Copies a value in pieces, with placeholders for its collections. If that fails, copies it whole, because an application's
   * deserializer doesn't understand placeholders.
   */
  private Object inPieces(Copier copier) throws IOException {
    Map<String, Deferred> outer = deferred;
    Map<String, Deferred> own = new HashMap<>();
    deferred = ++level <= LEVELS_MAX ? own : null;
    try {
      try {
        Object copy = copier.copy();
        if (own.isEmpty()) {
          return copy;
        }
      } catch (IOException | RuntimeException e) {
        hasFailed |= own.isEmpty();
        if (hasFailed) {
          throw e;
        }
      }
      deferred = null;
      return copier.copy();
    } finally {
      deferred = outer;
      level--;
    }
  }

  @SuppressWarnings("unchecked") // The elements have the declared types.
  private Object copyContainer(
      Deferred source, JsonDeserializer<?> reader, DeserializationContext context)
      throws IOException {
    Object original = source.container();
    Object copy = transfer(original instanceof Map ? Map.of() : List.of(), source, reader, context);
    if (copy == null || !isMutable(copy.getClass())) {
      return inPieces(() -> transfer(original, source, reader, context));
    }
    if (original instanceof Map<?, ?> map) {
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        Map<?, ?> one = Collections.singletonMap(entry.getKey(), entry.getValue());
        Map<?, ?> read = (Map<?, ?>) inPieces(() -> transfer(one, source, reader, context));
        ((Map<Object, Object>) copy)
            .put(choose(entry.getKey(), read.keySet()), choose(entry.getValue(), read.values()));
      }
    } else {
      for (Object element : (Collection<?>) original) {
        List<?> one = Collections.singletonList(element);
        Collection<?> read = (Collection<?>) inPieces(() -> transfer(one, source, reader, context));
        ((Collection<Object>) copy).add(choose(element, read));
      }
    }
    return copy;
  }

  private static boolean isMutable(Class<?> container) {
    return container.getName().startsWith("java.") && Modifier.isPublic(container.getModifiers());
  }

  private Object transfer(
      Object part, Deferred source, JsonDeserializer<?> reader, DeserializationContext context)
      throws IOException {
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    try (JsonGenerator out = mapper.createGenerator(json)) {
      source.writer().serialize(part, out, source.provider());
    }
    try (JsonParser in = mapper.createParser(JsonText.of(json.toString(StandardCharsets.UTF_8)))) {
      in.nextToken();
      return reader.deserialize(in, context);
    }
  }

  private @Nullable Object choose(@Nullable Object element, Collection<?> copies) {
    try {
      if (copies.size() != 1) {
        throw new IllegalArgumentException("the codec changes the size of a collection");
      }
      return sharing.choose(element, copies.iterator().next());
    } catch (IllegalArgumentException e) {
      hasFailed = true;
      throw e;
    }
  }

  /** Converts and writes a collection or map, or its placeholder during a round trip. */
  static final class ContainerWriter extends StdDelegatingSerializer {
    ContainerWriter(Converter<Object, ?> converter, JavaType type, JsonSerializer<?> writer) {
      super(converter, type, writer);
    }

    @Override
    protected ContainerWriter withDelegate(
        Converter<Object, ?> converter, JavaType type, JsonSerializer<?> writer) {
      return new ContainerWriter(converter, type, writer);
    }

    @Override
    public boolean isEmpty(SerializerProvider provider, Object container) {
      return _delegateSerializer.isEmpty(provider, container);
    }

    @Override
    public void serialize(Object container, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      if (provider.getAttribute(JsonRoundTrip.class) instanceof JsonRoundTrip trip
          && trip.deferred != null) {
        Map<String, Deferred> all = trip.deferred;
        String placeholder = PLACEHOLDER + all.size();
        all.put(
            placeholder,
            new Deferred(_converter.convert(container), _delegateSerializer, provider));
        out.writeString(placeholder);
      } else {
        super.serialize(container, out, provider);
      }
    }
  }

  /** Reads a collection or map, or resolves its placeholder during a round trip. */
  static final class ContainerReader extends DelegatingDeserializer {
    ContainerReader(JsonDeserializer<?> reader) {
      super(reader);
    }

    @Override
    protected ContainerReader newDelegatingInstance(JsonDeserializer<?> reader) {
      return new ContainerReader(reader);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
      if (in.hasToken(JsonToken.VALUE_STRING)
          && context.getAttribute(JsonRoundTrip.class) instanceof JsonRoundTrip trip
          && trip.deferred != null) {
        Deferred source = trip.deferred.remove(in.getText());
        if (source != null) {
          return trip.copyContainer(source, _delegatee, context);
        }
      }
      return super.deserialize(in, context);
    }
  }
}
