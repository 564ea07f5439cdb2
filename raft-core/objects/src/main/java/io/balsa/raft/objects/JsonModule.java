package io.balsa.raft.objects;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.StdDelegatingDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.StdDelegatingSerializer;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import com.fasterxml.jackson.databind.util.StdConverter;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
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
import org.jspecify.annotations.Nullable;

/**
 * Makes Jackson deterministic and strict, and adds {@link Bytes} and records as keys of maps. The order of a hash table
 * differs between processes, so it is written sorted, and all sets and maps are read in the order of their encoding.
 */
@SuppressWarnings(
    "serial") // Jackson's extensions are Serializable, but these are never serialized.
final class JsonModule extends SimpleModule {
  private static final int SORT_KEY_CHARS_MAX = 64;

  private final ObjectMapper mapper;
  private final int version;

  /** @param version fields whose {@link Since} is higher aren't written */
  JsonModule(ObjectMapper mapper, int version) {
    super("balsa");
    this.mapper = mapper;
    this.version = version;
    addAbstractTypeMapping(Set.class, LinkedHashSet.class);
    addSerializer(
        Bytes.class,
        new StdDelegatingSerializer(
            new StdConverter<Bytes, byte[]>() {
              @Override
              public byte[] convert(Bytes bytes) {
                return bytes.toByteArray();
              }
            }));
    addDeserializer(
        Bytes.class,
        new StdDelegatingDeserializer<>(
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
      public Object deserializeKey(String key, DeserializationContext context) throws IOException {
        return mapper.readValue(JsonText.of(key), type);
      }
    };
  }

  private static final class Readers extends BeanDeserializerModifier {
    /** Makes every class reject unknown properties, even if the application's mapper is set to ignore them for that class. */
    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
      builder.setIgnoreUnknownProperties(false);
      return builder;
    }

    @Override
    public JsonDeserializer<?> modifyCollectionDeserializer(
        DeserializationConfig config,
        CollectionType type,
        BeanDescription bean,
        JsonDeserializer<?> reader) {
      return new JsonRoundTrip.ContainerReader(reader);
    }

    @Override
    public JsonDeserializer<?> modifyMapDeserializer(
        DeserializationConfig config,
        MapType type,
        BeanDescription bean,
        JsonDeserializer<?> reader) {
      return new JsonRoundTrip.ContainerReader(reader);
    }
  }

  private final class Writers extends BeanSerializerModifier {
    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> properties) {
      properties.removeIf(property -> {
        Since since = property.getAnnotation(Since.class);
        return since != null && since.value() > version;
      });
      return properties;
    }

    @Override
    public JsonSerializer<?> modifyKeySerializer(
        SerializationConfig config, JavaType type, BeanDescription bean, JsonSerializer<?> writer) {
      if (!isJsonKey(type)) {
        return writer;
      }
      return new JsonSerializer<>() {
        @Override
        public void serialize(Object key, JsonGenerator out, SerializerProvider provider)
            throws IOException {
          out.writeFieldName(mapper.writerFor(type).writeValueAsString(key));
        }
      };
    }

    @Override
    public JsonSerializer<?> modifyCollectionSerializer(
        SerializationConfig config,
        CollectionType type,
        BeanDescription bean,
        JsonSerializer<?> writer) {
      return sorting(type, writer);
    }

    @Override
    public JsonSerializer<?> modifyMapSerializer(
        SerializationConfig config, MapType type, BeanDescription bean, JsonSerializer<?> writer) {
      return sorting(type, writer);
    }

    private JsonSerializer<?> sorting(JavaType type, JsonSerializer<?> writer) {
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
      return new JsonRoundTrip.ContainerWriter(sorter, type, writer);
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
    String json = key instanceof Number ? key.toString() : mapper.valueToTree(key).toString();
    return json.length() <= SORT_KEY_CHARS_MAX
        ? json
        : json.substring(0, SORT_KEY_CHARS_MAX)
            + UUID.nameUUIDFromBytes(json.getBytes(StandardCharsets.UTF_8));
  }

  private record Sortable(String text, Object key) {}
}
