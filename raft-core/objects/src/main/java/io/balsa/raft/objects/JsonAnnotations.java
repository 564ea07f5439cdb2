package io.balsa.raft.objects;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotationIntrospectorPair;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Default Jackson annotations for types that have none of their own. The subtypes of a sealed interface are stored with their
 * names. A record component is omitted while it has its default value, so that older versions can read the record.
 */
final class JsonAnnotations extends NopAnnotationIntrospector {
  private static final long serialVersionUID = 1L;

  /** Returns the application's annotations with these defaults, and without {@code ignoreUnknown}. */
  @SuppressWarnings("serial") // It is never serialized.
  static AnnotationIntrospector after(AnnotationIntrospector application) {
    return new AnnotationIntrospectorPair(application, new JsonAnnotations()) {
      @Override
      public JsonIgnoreProperties.Value findPropertyIgnoralByName(
          MapperConfig<?> config, Annotated place) {
        return super.findPropertyIgnoralByName(config, place).withoutIgnoreUnknown();
      }
    };
  }

  static boolean isUnion(Class<?> type) {
    return type.isInterface() && type.isSealed() && !type.isAnnotationPresent(JsonTypeInfo.class);
  }

  @Override
  public @Nullable TypeResolverBuilder<?> findTypeResolver(
      MapperConfig<?> config, AnnotatedClass type, JavaType base) {
    return isUnion(type.getRawType())
        ? new StdTypeResolverBuilder()
            .init(JsonTypeInfo.Id.NAME, null)
            .inclusion(JsonTypeInfo.As.WRAPPER_OBJECT)
        : null;
  }

  @Override
  public @Nullable List<NamedType> findSubtypes(Annotated type) {
    return type instanceof AnnotatedClass && isUnion(type.getRawType())
        ? Arrays.stream(type.getRawType().getPermittedSubclasses())
            .map(subtype -> new NamedType(subtype, subtype.getSimpleName()))
            .toList()
        : null;
  }

  @Override
  public JsonInclude.Value findPropertyInclusion(Annotated property) {
    if (!isOptional(property)) {
      return JsonInclude.Value.empty();
    }
    Include rule = isContainer(property) ? Include.NON_EMPTY : Include.NON_ABSENT;
    return JsonInclude.Value.construct(
        property.getRawType().isPrimitive() ? Include.NON_DEFAULT : rule, Include.ALWAYS);
  }

  @Override
  public JsonSetter.Value findSetterInfo(Annotated property) {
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
