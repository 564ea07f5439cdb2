package io.balsa.raft.objects;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.time.Month;
import java.time.Year;
import java.util.IllformedLocaleException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.AbstractTypeResolver;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.MutableConfigOverride;
import tools.jackson.databind.deser.jdk.EnumDeserializer;
import tools.jackson.databind.deser.std.FromStringDeserializer;
import tools.jackson.databind.module.SimpleDeserializers;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.Serializers;
import tools.jackson.databind.ser.jdk.EnumSerializer;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.util.EnumResolver;

/**
 * The stored forms of the JDK's types, where they differ from Jackson's defaults. An application's modules take precedence.
 *
 * <ul>
 *   <li>A {@link Year} is a string, and a {@link Month} is stored like any other enum.
 *   <li>A {@link Locale} is stored as its {@code toString}, such as {@code zh_TW_#Hant}.
 *   <li>A {@link Map} keeps its order also if its keys are enum constants.
 * </ul>
 */
@SuppressWarnings(
    "serial") // Jackson's extensions are Serializable, but these are never serialized.
final class JsonForms extends SimpleModule {
  JsonForms() {
    super("balsa-forms");
    addSerializer(Locale.class, ToStringSerializer.instance);
    addDeserializer(Locale.class, new LocaleReader());
    addKeySerializer(
        Locale.class,
        new ValueSerializer<>() {
          @Override
          public void serialize(Locale key, JsonGenerator out, SerializationContext context) {
            out.writeName(key.toString());
          }
        });
    addKeyDeserializer(
        Locale.class,
        new KeyDeserializer() {
          @Override
          public Locale deserializeKey(String key, DeserializationContext context) {
            return parseLocale(key);
          }
        });
  }

  @Override
  public void setupModule(SetupContext context) {
    super.setupModule(context);
    context.addSerializers(new MonthWriters());
    context.addDeserializers(new MonthReaders());
    context.addAbstractTypeResolver(new OrderedEnumKeys());
    MutableConfigOverride year = context.configOverride(Year.class);
    if (year.getFormat() == null) {
      year.setFormat(JsonFormat.Value.forShape(JsonFormat.Shape.STRING));
    }
  }

  private static Locale parseLocale(String text) {
    String[] halves = text.split("_#", 2);
    String[] parts = halves[0].split("[_-]", 3);
    Locale plain =
        Locale.of(parts[0], parts.length > 1 ? parts[1] : "", parts.length > 2 ? parts[2] : "");
    if (halves.length == 1) {
      return plain;
    }
    try {
      Locale.Builder full =
          new Locale.Builder()
              .setLanguage(plain.getLanguage())
              .setRegion(plain.getCountry())
              .setVariant(plain.getVariant());
      for (String part : halves[1].split("_", 2)) {
        if (part.indexOf('-') == 1) {
          full.setExtension(part.charAt(0), part.substring(2));
        } else {
          full.setScript(part);
        }
      }
      return full.build();
    } catch (IllformedLocaleException e) {
      return plain; // ja_JP_JP and th_TH_TH, which imply their extensions
    }
  }

  private static final class LocaleReader extends FromStringDeserializer<Locale> {
    LocaleReader() {
      super(Locale.class);
    }

    @Override
    protected Locale _deserialize(String text, DeserializationContext context) {
      return parseLocale(text);
    }

    @Override
    protected Locale _deserializeFromEmptyStringDefault(DeserializationContext context) {
      return Locale.ROOT;
    }
  }

  private static final class MonthWriters extends Serializers.Base {
    @Override
    public @Nullable ValueSerializer<?> findSerializer(
        SerializationConfig config,
        JavaType type,
        BeanDescription.Supplier bean,
        JsonFormat.Value format) {
      return type.hasRawClass(Month.class)
          ? EnumSerializer.construct(
              Month.class, config, bean.get(), bean.findExpectedFormat(Month.class))
          : null;
    }

    @Override
    public @Nullable ValueSerializer<?> findEnumSerializer(
        SerializationConfig config,
        JavaType type,
        BeanDescription.Supplier bean,
        JsonFormat.Value format) {
      return findSerializer(config, type, bean, format);
    }
  }

  private static final class MonthReaders extends SimpleDeserializers {
    @Override
    public @Nullable ValueDeserializer<?> findEnumDeserializer(
        JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
      if (!type.hasRawClass(Month.class)) {
        return null;
      }
      EnumResolver names = EnumResolver.constructFor(config, bean.getClassInfo());
      return new EnumDeserializer(names, false, null, names);
    }
  }

  private static final class OrderedEnumKeys extends AbstractTypeResolver {
    @Override
    public @Nullable JavaType findTypeMapping(DeserializationConfig config, JavaType type) {
      return type.hasRawClass(Map.class) && type.getKeyType().isEnumType()
          ? config.getTypeFactory().constructSpecializedType(type, LinkedHashMap.class)
          : null;
    }
  }
}
