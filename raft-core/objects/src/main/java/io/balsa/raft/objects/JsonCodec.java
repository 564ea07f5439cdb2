package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.deser.AbstractDeserializer;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.bean.BeanDeserializer;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;

/** The default codec, which writes JSON with Jackson; see {@link Codec#json()}. */
final class JsonCodec implements FullCodec {
  static final JsonCodec DEFAULT = new JsonCodec(JsonMappers.storingFields().build());

  private final ObjectMapper settings;
  private final ObjectMapper mapper;
  private final Map<Integer, JsonCodec> versions = new ConcurrentHashMap<>();
  private final Map<Type, JavaType> resolved = new ConcurrentHashMap<>();

  @FunctionalInterface
  private interface Step<V> {
    V run() throws IOException;
  }

  JsonCodec(ObjectMapper settings) {
    this(settings, Additions.ALL);
  }

  private JsonCodec(ObjectMapper settings, int version) {
    this.settings = settings;
    this.mapper =
        JsonMappers.strict(settings).addModule(new JsonModule(this::mapper, version)).build();
  }

  private ObjectMapper mapper() {
    return mapper;
  }

  /** Runs a step, and turns Jackson's unchecked exception into the one that a codec declares. */
  private static <V> V checked(Step<V> step) throws IOException {
    try {
      return step.run();
    } catch (JacksonException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Returns Jackson's form of a type from a cache, because resolving a generic type takes about as long as decoding a small value. */
  private JavaType resolve(Type type) {
    return resolved.computeIfAbsent(type, mapper::constructType);
  }

  @Override
  public Bytes encode(Object value, Type type) throws IOException {
    return checked(() -> Bytes.wrap(mapper.writerFor(resolve(type)).writeValueAsBytes(value)));
  }

  @Override
  public Object decode(Bytes bytes, Type type) throws IOException {
    return checked(() -> mapper.readValue(text(bytes), resolve(type)));
  }

  private static String text(Bytes bytes) throws IOException {
    ByteBuffer buffer = bytes.readWith(ByteBuffer::wrap);
    return JsonText.of(buffer);
  }

  @Override
  public Optional<FullCodec> asOf(int version) {
    return Optional.of(versions.computeIfAbsent(version, any -> new JsonCodec(settings, version)));
  }

  @Override
  public Object decodeReply(Bytes bytes, Type type, TypeGraph writable) throws IOException {
    DeserializationProblemHandler skipper =
        new DeserializationProblemHandler() {
          @Override
          public boolean handleUnknownProperty(
              DeserializationContext context,
              JsonParser in,
              ValueDeserializer<?> reader,
              Object owner,
              String name) {
            in.skipChildren();
            // Skips an unknown field only if the caller can't write its class back. That is unknown
            // for a deserializer that uses a builder, because it reports the builder's class.
            return reader instanceof BeanDeserializer && !writable.mayContain(reader.handledType());
          }
        };
    return checked(() ->
        mapper
            .readerFor(resolve(type))
            .withHandler(skipper)
            .withAttribute(TypeGraph.class, writable)
            .readValue(text(bytes)));
  }

  @Override
  public Object roundTrip(Object value, Type type, Sharing sharing) throws IOException {
    return checked(() -> new JsonRoundTrip(mapper, sharing).copy(value, resolve(type)));
  }

  @Override
  public void write(Object value, Type type, OutputStream out) throws IOException {
    var _ =
        checked(() -> {
          mapper.writerFor(resolve(type)).writeValue(out, value);
          return true;
        });
  }

  @Override
  public Object read(InputStream in, Type type) throws IOException {
    return checked(() -> mapper.readValue(JsonText.of(in), resolve(type)));
  }

  @Override
  public void check(Type type) throws IOException {
    DeserializationContext context = mapper._deserializationContext();
    var _ =
        checked(() -> {
          new Jackson2Check(context).check(resolve(type));
          check(resolve(type), "", context, new HashSet<>());
          return true;
        });
  }

  private boolean storesMessage(JavaType exception) {
    return mapper
        ._serializationContext()
        .introspectBeanDescription(exception)
        .findProperties()
        .stream()
        .anyMatch(property -> property.getInternalName().equals("message"));
  }

  /** Finds the types that Jackson writes, but can't read. In a state, they might otherwise be noticed only at a snapshot. */
  private void check(JavaType type, String path, DeserializationContext context, Set<JavaType> seen)
      throws IOException {
    if (!seen.add(type)) {
      return;
    }
    ValueDeserializer<?> reader = context.findRootValueDeserializer(type);
    if (type.isJavaLangObject() || reader instanceof AbstractDeserializer) {
      throw new IOException(
          path + type.toCanonical() + " has unknown subtypes; use a sealed interface");
    }
    if (type.isThrowable() && !storesMessage(type)) {
      throw new IOException(path + type.toCanonical() + " would lose its message; use a record");
    }
    if (type.getContentType() != null) {
      check(type.getContentType(), path, context, seen);
    }
    if (JsonAnnotations.isUnion(type.getRawClass())) {
      for (Class<?> subtype : type.getRawClass().getPermittedSubclasses()) {
        if (subtype.getTypeParameters().length == 0) {
          check(mapper.constructType(subtype), path, context, seen);
        }
      }
    }
    if (reader instanceof BeanDeserializerBase bean) {
      if (!bean.getValueInstantiator().canInstantiate()) {
        throw new IOException(
            path + type.toCanonical() + " must be a record, or have a constructor for Jackson");
      }
      for (Iterator<SettableBeanProperty> all = bean.properties(); all.hasNext(); ) {
        SettableBeanProperty property = all.next();
        if (!property.hasValueTypeDeserializer()
            && property.getAnnotation(JsonDeserialize.class) == null) {
          String name = type.getRawClass().getSimpleName() + "." + property.getName() + ": ";
          check(property.getType(), name, context, seen);
        }
      }
    }
  }
}
