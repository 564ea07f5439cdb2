package io.balsa.raft.objects;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import io.balsa.raft.model.InvalidConfigException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.cfg.MapperBuilderState;
import tools.jackson.databind.json.JsonMapper;

/**
 * Configures Jackson for {@link JsonCodec}. These settings define the format of logs and snapshots, and which values a replica refuses.
 * Releases of Balsa must agree on both, whatever Jackson's defaults are; see {@code JsonFormatTest}.
 */
@SuppressWarnings(
    "serial") // Jackson's extensions are Serializable, but these are never serialized.
final class JsonMappers {
  private JsonMappers() {}

  /** Starts a mapper that stores fields. Getters would miss private fields, and add derived values like {@code isEmpty}. */
  static JsonMapper.Builder storingFields() {
    return JsonMapper.builderWithJackson2Defaults()
        .changeDefaultVisibility(rules ->
            rules
                .withGetterVisibility(Visibility.NONE)
                .withIsGetterVisibility(Visibility.NONE)
                .withSetterVisibility(Visibility.NONE)
                .withFieldVisibility(Visibility.ANY)
                .withCreatorVisibility(Visibility.ANY)
                .withScalarConstructorVisibility(Visibility.ANY));
  }

  /**
   * Starts a copy of the mapper that drops nothing from what it reads.
   *
   * @throws InvalidConfigException if the mapper uses default typing
   */
  static MapperBuilder<?, ?> strict(ObjectMapper settings) {
    if (settings.deserializationConfig().getDefaultTyper(null) != null) {
      throw new InvalidConfigException(
          "the ObjectMapper uses default typing; use sealed interfaces or @JsonSubTypes instead");
    }
    Copy copy = new Copy(settings, withoutLimits(settings.tokenStreamFactory()));
    List<JacksonModule> modules = new ArrayList<>(List.of(new JsonForms()));
    copy.withModules(modules::add);
    // Jackson 3.1, which Spring Boot brings, lacks this feature and always behaves like this.
    Arrays.stream(MapperFeature.values())
        .filter(feature -> feature.name().equals("EXTERNAL_TYPE_ID_ALWAYS_VISIBLE"))
        .forEach(copy::enable);
    return copy.removeAllModules()
        .addModules(modules)
        .accessorNaming(new JsonNames(copy.baseSettings().getAccessorNaming()))
        .enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
        .enable(
            DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
            DeserializationFeature.FAIL_ON_INVALID_SUBTYPE,
            DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .disable(
            DeserializationFeature.ACCEPT_FLOAT_AS_INT,
            DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
            DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
        .disable(
            EnumFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL,
            EnumFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE)
        .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
        .disable(
            DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE,
            DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS,
            DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
        .enable(StreamReadFeature.USE_FAST_BIG_NUMBER_PARSER)
        .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
        .disable(StreamWriteFeature.AUTO_CLOSE_TARGET, StreamWriteFeature.AUTO_CLOSE_CONTENT);
  }

  /** Relaxes Jackson's limits for nesting, texts, numbers and names with the same hash, because a state can outgrow them. */
  private static TokenStreamFactory withoutLimits(TokenStreamFactory factory) {
    return factory
        .rebuild()
        .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxNestingDepth(Values.DEPTH_MAX)
                .maxStringLength(Integer.MAX_VALUE)
                .maxNumberLength(Integer.MAX_VALUE)
                .maxNameLength(Integer.MAX_VALUE)
                .build())
        .streamWriteConstraints(
            StreamWriteConstraints.builder().maxNestingDepth(Values.DEPTH_MAX).build())
        .build();
  }

  /** Builds a copy of a mapper with another factory, which {@link ObjectMapper#rebuild} can't. */
  private static final class Copy extends MapperBuilder<ObjectMapper, Copy> {
    Copy(ObjectMapper original, TokenStreamFactory factory) {
      super(original.rebuild().saveStateApplyModules());
      _streamFactory = factory;
    }

    @Override
    public ObjectMapper build() {
      return new ObjectMapper(this) {};
    }

    @Override
    protected MapperBuilderState _saveState() {
      return new MapperBuilderState(this) {
        @Override
        protected Object readResolve() {
          throw new UnsupportedOperationException("the mapper is never serialized");
        }
      };
    }
  }
}
