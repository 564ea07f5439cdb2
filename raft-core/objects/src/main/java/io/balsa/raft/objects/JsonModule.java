package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.StdConvertingDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.StdConvertingSerializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;
import tools.jackson.databind.util.StdConverter;

/**
 * Makes Jackson deterministic and strict, and adds {@link Bytes} and records as keys of maps. The order of a hash table
 * differs between processes, so it is written sorted, and all sets and maps are read in the order of their encoding.
 */
@SuppressWarnings(
    "serial") // Jackson's extensions are Serializable, but these are never serialized.
final class JsonModule extends SimpleModule {
  private static final int SORT_KEY_CHARS_MAX = 64;

  private final Supplier<ObjectMapper> mapper;
  private final int version;

  /**
   * @param mapper the mapper that has this module, once it is built
   * @param version fields whose {@link Since} is higher aren't written
   */
  JsonModule(Supplier<ObjectMapper> mapper, int version) {
    super("balsa");
    this.mapper = mapper;
    this.version = version;
    addAbstractTypeMapping(Set.class, LinkedHashSet.class);
    addSerializer(
        Bytes.class,
        new StdConvertingSerializer(
            new StdConverter<Bytes, byte[]>() {
              @Override
              public byte[] convert(Bytes bytes) {
                return bytes.toByteArray();
              }
            }));
    addDeserializer(
        Bytes.class,
        new StdConvertingDeserializer<>(
            new StdConverter<byte[], Bytes>() {
              @Override
              public Bytes convert(byte[] bytes) {
                return Bytes.wrap(bytes);
              }
            }));
    setSerializerModifier(new Writers());
    setDeserializerModifier(new Readers());
  }

  @Override
  public void setupModule(SetupContext context) {
    super.setupModule(context);
    context.addKeyDeserializers((type, config, bean) -> keyReader(type));
    // Only now have the application's modules added their introspectors and handlers.
    MapperBuilder<?, ?> builder = (MapperBuilder<?, ?>) context.getOwner();
    builder.annotationIntrospector(JsonAnnotations.after(builder.annotationIntrospector()));
    builder.clearProblemHandlers();
  }

  private static boolean isJsonKey(JavaType type) {
    return type.isRecordType() || type.hasRawClass(Bytes.class);
  }

  private @Nullable KeyDeserializer keyReader(JavaType type) {
    if (!isJsonKey(type)) {
      return null;
    }
    return new KeyDeserializer() {
      @Override
      public Object deserializeKey(String key, DeserializationContext context) {
        return mapper.get().readValue(JsonText.of(key), type);
      }
    };
  }

  private static final class Readers extends ValueDeserializerModifier {
    /** Makes every class reject unknown properties, even if the application's mapper is set to ignore them for that class. */
    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        BeanDeserializerBuilder builder) {
      builder.setIgnoreUnknownProperties(false);
      return builder;
    }

    @Override
    public ValueDeserializer<?> modifyCollectionDeserializer(
        DeserializationConfig config,
        CollectionType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> reader) {
      return new JsonRoundTrip.ContainerReader(reader);
    }

    @Override
    public ValueDeserializer<?> modifyMapDeserializer(
        DeserializationConfig config,
        MapType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> reader) {
      return new JsonRoundTrip.ContainerReader(reader);
    }
  }

  private final class Writers extends ValueSerializerModifier {
    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config,
        BeanDescription.Supplier bean,
        List<BeanPropertyWriter> properties) {
      properties.removeIf(property -> {
        Since since = property.getAnnotation(Since.class);
        return since != null && since.value() > version;
      });
      return properties;
    }

    @Override
    public ValueSerializer<?> modifyKeySerializer(
        SerializationConfig config,
        JavaType type,
        BeanDescription.Supplier bean,
        ValueSerializer<?> writer) {
      if (!isJsonKey(type)) {
        return writer;
      }
      return new ValueSerializer<>() {
        @Override
        public void serialize(Object key, JsonGenerator out, SerializationContext context) {
          out.writeName(mapper.get().writerFor(type).writeValueAsString(key));
        }
      };
    }

    @Override
    public ValueSerializer<?> modifyCollectionSerializer(
        SerializationConfig config,
        CollectionType type,
        BeanDescription.Supplier bean,
        ValueSerializer<?> writer) {
      return sorting(type, writer);
    }

    @Override
    public ValueSerializer<?> modifyMapSerializer(
        SerializationConfig config,
        MapType type,
        BeanDescription.Supplier bean,
        ValueSerializer<?> writer) {
      return sorting(type, writer);
    }

    private ValueSerializer<?> sorting(JavaType type, ValueSerializer<?> writer) {
      if (!Values.isStandard(type.getRawClass()) || type.isTypeOrSubTypeOf(EnumSet.class)) {
        return writer;
      }
      StdConverter<Object, Object> sorter =
          new StdConverter<>() {
            @Override
            public Object convert(Object container) {
              return sorted(container);
            }
          };
      return new JsonRoundTrip.ContainerWriter(sorter, type, writer, null);
    }
  }

  private Object sorted(Object container) {
    if (container instanceof Set<?> set && !Values.isOrdered(set)) {
      return inOrder(set, element -> element).keySet();
    }
    if (container instanceof Map<?, ?> map && !Values.isOrdered(map.keySet())) {
      return inOrder(map.keySet(), map::get);
    }
    return container;
  }

  private Map<Object, Object> inOrder(Set<?> keys, Function<Object, ?> values) {
    Map<Object, Object> ordered = new LinkedHashMap<>();
    keys.stream()
        .map(key -> new Sortable(sortKey(key), key))
        .sorted(Comparator.comparing(Sortable::text))
        .forEach(each -> ordered.put(each.key(), values.apply(each.key())));
    return ordered;
  }

  /**
   * Returns the text by which a map key or set element is sorted. Abbreviates long JSON texts, which would otherwise take as much
   * memory as a second copy of the set.
   */
  private String sortKey(Object key) {
    if (key instanceof String text) {
      return text;
    }
    String json = key instanceof Number ? key.toString() : mapper.get().valueToTree(key).toString();
    return json.length() <= SORT_KEY_CHARS_MAX
        ? json
        : json.substring(0, SORT_KEY_CHARS_MAX)
            + UUID.nameUUIDFromBytes(json.getBytes(StandardCharsets.UTF_8));
  }

  private record Sortable(String text, Object key) {}
}
