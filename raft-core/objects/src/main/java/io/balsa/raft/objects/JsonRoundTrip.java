package io.balsa.raft.objects;

import java.io.ByteArrayOutputStream;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.ser.std.StdConvertingSerializer;
import tools.jackson.databind.util.Converter;

/** Encodes and decodes a value without holding its whole encoding, or a second copy of its elements. Used once. */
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
      Object container, ValueSerializer<Object> writer, SerializationContext context) {}

  JsonRoundTrip(ObjectMapper mapper, FullCodec.Sharing sharing) {
    this.mapper = mapper;
    this.sharing = sharing;
  }

  Object copy(Object value, JavaType type) {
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
  private Object inPieces(Supplier<Object> copier) {
    Map<String, Deferred> outer = deferred;
    Map<String, Deferred> own = new HashMap<>();
    deferred = ++level <= LEVELS_MAX ? own : null;
    try {
      try {
        Object copy = copier.get();
        if (own.isEmpty()) {
          return copy;
        }
      } catch (RuntimeException e) {
        hasFailed |= own.isEmpty();
        if (hasFailed) {
          throw e;
        }
      }
      deferred = null;
      return copier.get();
    } finally {
      deferred = outer;
      level--;
    }
  }

  @SuppressWarnings("unchecked") // The elements have the declared types.
  private Object copyContainer(
      Deferred source, ValueDeserializer<?> reader, DeserializationContext context) {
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
      Object part, Deferred source, ValueDeserializer<?> reader, DeserializationContext context) {
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    try (JsonGenerator out = mapper.createGenerator(json)) {
      source.writer().serialize(part, out, source.context());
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
  static final class ContainerWriter extends StdConvertingSerializer {
    ContainerWriter(
        Converter<Object, ?> converter,
        JavaType type,
        ValueSerializer<?> writer,
        @Nullable BeanProperty property) {
      super(converter, type, writer, property);
    }

    @Override
    protected ContainerWriter withDelegate(
        Converter<Object, ?> converter,
        JavaType type,
        ValueSerializer<?> writer,
        @Nullable BeanProperty property) {
      return new ContainerWriter(converter, type, writer, property);
    }

    @Override
    public boolean isEmpty(SerializationContext context, Object container) {
      return _delegateSerializer.isEmpty(context, container);
    }

    @Override
    public void serialize(Object container, JsonGenerator out, SerializationContext context) {
      if (context.getAttribute(JsonRoundTrip.class) instanceof JsonRoundTrip trip
          && trip.deferred != null) {
        Map<String, Deferred> all = trip.deferred;
        String placeholder = PLACEHOLDER + all.size();
        all.put(
            placeholder,
            new Deferred(convertValue(context, container), _delegateSerializer, context));
        out.writeString(placeholder);
      } else {
        super.serialize(container, out, context);
      }
    }
  }

  /** Reads a collection or map, or resolves its placeholder during a round trip. */
  static final class ContainerReader extends DelegatingDeserializer {
    ContainerReader(ValueDeserializer<?> reader) {
      super(reader);
    }

    @Override
    protected ContainerReader newDelegatingInstance(ValueDeserializer<?> reader) {
      return new ContainerReader(reader);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) {
      if (in.hasToken(JsonToken.VALUE_STRING)
          && context.getAttribute(JsonRoundTrip.class) instanceof JsonRoundTrip trip
          && trip.deferred != null) {
        Deferred source = trip.deferred.remove(in.getString());
        if (source != null) {
          return trip.copyContainer(source, _delegatee, context);
        }
      }
      return super.deserialize(in, context);
    }
  }
}
