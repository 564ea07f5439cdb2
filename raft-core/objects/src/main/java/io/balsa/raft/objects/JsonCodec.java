package io.balsa.raft.objects;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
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

/** The default codec, which writes JSON with Jackson; see {@link Codec#json()}. */
final class JsonCodec implements FullCodec {
  static final JsonCodec DEFAULT = new JsonCodec(fieldMapper());

  private final ObjectMapper settings;
  private final ObjectMapper mapper;
  private final Map<Integer, JsonCodec> versions = new ConcurrentHashMap<>();
  private final Map<Type, JavaType> resolved = new ConcurrentHashMap<>();

  /** @param settings the mapper to use. The codec reconfigures it, so the caller must not use it afterwards */
  JsonCodec(ObjectMapper settings) {
    this(settings, Additions.ALL);
  }

  @SuppressWarnings("deprecation") // A builder can't change the factory of an existing mapper.
  private JsonCodec(ObjectMapper settings, int version) {
    this.settings = settings;
    ObjectMapper mapper = settings.copy();
    if (mapper.getDeserializationConfig().getDefaultTyper(null) != null) {
      throw new InvalidConfigException(
          "the ObjectMapper uses default typing; use sealed interfaces or @JsonSubTypes instead");
    }
    this.mapper =
        mapper
            .setAnnotationIntrospectors(
                JsonAnnotations.after(mapper.getSerializationConfig().getAnnotationIntrospector()),
                JsonAnnotations.after(
                    mapper.getDeserializationConfig().getAnnotationIntrospector()))
            .clearProblemHandlers()
            .registerModules(
                new Jdk8Module(), new JavaTimeModule(), new JsonModule(mapper, version))
            .enable(
                DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                DeserializationFeature.FAIL_ON_INVALID_SUBTYPE,
                DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .disable(
                DeserializationFeature.ACCEPT_FLOAT_AS_INT,
                DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE,
                DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
                DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES,
                DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL,
                DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE)
            .enable(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
            .disable(
                SerializationFeature.FAIL_ON_EMPTY_BEANS,
                SerializationFeature.WRITE_DATES_AS_TIMESTAMPS,
                SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS);
    // Relaxes Jackson's limits for texts, numbers and names with the same hash, because a state can
    // outgrow them.
    mapper
        .getFactory()
        .disable(JsonParser.Feature.AUTO_CLOSE_SOURCE)
        .disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET)
        .disable(JsonGenerator.Feature.AUTO_CLOSE_JSON_CONTENT)
        .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
        .enable(JsonParser.Feature.USE_FAST_BIG_NUMBER_PARSER)
        .setStreamReadConstraints(
            StreamReadConstraints.builder()
                .maxStringLength(Integer.MAX_VALUE)
                .maxNumberLength(Integer.MAX_VALUE)
                .maxNameLength(Integer.MAX_VALUE)
                .build());
  }

  /** Returns a mapper that stores fields. Getters would miss private fields, and add derived values like {@code isEmpty}. */
  static ObjectMapper fieldMapper() {
    return new ObjectMapper()
        .setVisibility(PropertyAccessor.GETTER, Visibility.NONE)
        .setVisibility(PropertyAccessor.IS_GETTER, Visibility.NONE)
        .setVisibility(PropertyAccessor.SETTER, Visibility.NONE)
        .setVisibility(PropertyAccessor.FIELD, Visibility.ANY);
  }

  /** Returns Jackson's form of a type from a cache, because resolving a generic type takes about as long as decoding a small value. */
  private JavaType resolve(Type type) {
    return resolved.computeIfAbsent(type, mapper::constructType);
  }

  @Override
  public Bytes encode(Object value, Type type) throws IOException {
    return Bytes.wrap(mapper.writerFor(resolve(type)).writeValueAsBytes(value));
  }

  @Override
  public Object decode(Bytes bytes, Type type) throws IOException {
    return mapper.readValue(text(bytes), resolve(type));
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
              JsonDeserializer<?> reader,
              Object owner,
              String name)
              throws IOException {
            in.skipChildren();
            // Skips an unknown field only if the caller can't write its class back. That is unknown
            // for a deserializer that uses a builder, because it reports the builder's class.
            return reader instanceof BeanDeserializer && !writable.mayContain(reader.handledType());
          }
        };
    return mapper
        .readerFor(resolve(type))
        .withHandler(skipper)
        .withAttribute(TypeGraph.class, writable)
        .readValue(text(bytes));
  }

  @Override
  public Object roundTrip(Object value, Type type, Sharing sharing) throws IOException {
    return new JsonRoundTrip(mapper, sharing).copy(value, resolve(type));
  }

  @Override
  public void write(Object value, Type type, OutputStream out) throws IOException {
    mapper.writerFor(resolve(type)).writeValue(out, value);
  }

  @Override
  public Object read(InputStream in, Type type) throws IOException {
    return mapper.readValue(JsonText.of(in), resolve(type));
  }

  @Override
  public void check(Type type) throws IOException {
    DeserializationContext context =
        ((DefaultDeserializationContext) mapper.getDeserializationContext())
            .createDummyInstance(mapper.getDeserializationConfig());
    check(resolve(type), "", context, new HashSet<>());
  }

  /** Finds the types that Jackson writes, but can't read. In a state, they might otherwise be noticed only at a snapshot. */
  private void check(JavaType type, String path, DeserializationContext context, Set<JavaType> seen)
      throws IOException {
    if (!seen.add(type)) {
      return;
    }
    JsonDeserializer<?> reader = context.findRootValueDeserializer(type);
    if (type.isJavaLangObject() || reader instanceof AbstractDeserializer) {
      throw new IOException(
          path + type.toCanonical() + " has unknown subtypes; use a sealed interface");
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
