package io.balsa.raft.objects;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotationIntrospectorPair;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.jsontype.NamedType;

/**
 * Default Jackson annotations for types that have none of their own. The subtypes of a sealed interface are stored with their
 * names. A record component is omitted while it has its default value, so that older versions can read the record.
 */
final class JsonAnnotations extends NopAnnotationIntrospector {
  private static final long serialVersionUID = 1L;

  private static final JsonTypeInfo.Value UNION =
      JsonTypeInfo.Value.from(Union.class.getAnnotation(JsonTypeInfo.class));

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_OBJECT)
  private interface Union {}

  /** Returns the application's annotations with these defaults, and without {@code ignoreUnknown}. */
  @SuppressWarnings("serial") // It is never serialized.
  static AnnotationIntrospector after(AnnotationIntrospector application) {
    return new AnnotationIntrospectorPair(application, new JsonAnnotations()) {
      @Override
      public JsonIgnoreProperties.Value findPropertyIgnoralByName(
          MapperConfig<?> config, Annotated place) {
        return super.findPropertyIgnoralByName(config, place).withoutIgnoreUnknown();
      }

      /** Keeps Jackson's own search for permitted subclasses from naming the subtypes of a union. */
      @Override
      public @Nullable List<NamedType> findSubtypes(MapperConfig<?> config, Annotated type) {
        return isUnion(type.getRawType()) && !type.hasAnnotation(JsonSubTypes.class)
            ? _secondary.findSubtypes(config, type)
            : super.findSubtypes(config, type);
      }
    };
  }

  static boolean isUnion(Class<?> type) {
    return type.isInterface() && type.isSealed() && !type.isAnnotationPresent(JsonTypeInfo.class);
  }

  @Override
  public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(
      MapperConfig<?> config, Annotated type) {
    return type instanceof AnnotatedClass && isUnion(type.getRawType()) ? UNION : null;
  }

  @Override
  public @Nullable List<NamedType> findSubtypes(MapperConfig<?> config, Annotated type) {
    return type instanceof AnnotatedClass && isUnion(type.getRawType())
        ? Arrays.stream(type.getRawType().getPermittedSubclasses())
            .map(subtype -> new NamedType(subtype, subtype.getSimpleName()))
            .toList()
        : null;
  }

  @Override
  public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated property) {
    if (!isOptional(property)) {
      return JsonInclude.Value.empty();
    }
    Include rule = isContainer(property) ? Include.NON_EMPTY : Include.NON_ABSENT;
    return JsonInclude.Value.construct(
        property.getRawType().isPrimitive() ? Include.NON_DEFAULT : rule, Include.ALWAYS);
  }

  @Override
  public JsonSetter.Value findSetterInfo(MapperConfig<?> config, Annotated property) {
    return isOptional(property) && isContainer(property)
        ? JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY)
        : JsonSetter.Value.empty();
  }

  private static boolean isOptional(Annotated property) {
    return property instanceof AnnotatedMember member && member.getDeclaringClass().isRecord();
  }

  private static boolean isContainer(Annotated property) {
    return Collection.class.isAssignableFrom(property.getRawType())
        || Map.class.isAssignableFrom(property.getRawType());
  }
}
