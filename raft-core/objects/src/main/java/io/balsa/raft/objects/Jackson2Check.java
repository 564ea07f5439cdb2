package io.balsa.raft.objects;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.jsontype.NamedType;

/**
 * Refuses types that rely on Jackson 2's databind. Jackson 3 would ignore its annotations and interfaces, and store the values in another
 * form than their author meant. Used once.
 */
final class Jackson2Check {
  private static final String IGNORED = "com.fasterxml.jackson.databind.";
  private static final String OBEYED = "tools.jackson.databind.";

  private final DeserializationContext context;
  private final DeserializationConfig config;
  private final Set<JavaType> seen = new HashSet<>();
  private final Set<Class<?>> classes = new HashSet<>();

  Jackson2Check(DeserializationContext context) {
    this.context = context;
    this.config = context.getConfig();
  }

  /** Checks the type and all that its values can contain. */
  void check(JavaType type) throws IOException {
    if (!seen.add(type)) {
      return;
    }
    if (type.isArrayType()) {
      check(type.getContentType());
      return;
    }
    for (JavaType argument : type.getBindings().getTypeParameters()) {
      check(argument);
    }
    Class<?> raw = type.getRawClass();
    if (raw.getName().startsWith(IGNORED)) {
      throw refusal("the type " + raw.getName());
    }
    if (!raw.isPrimitive() && !Values.isStandard(raw) && classes.add(raw)) {
      checkParts(type, context.introspectClassAnnotations(type));
    }
  }

  private void checkParts(JavaType type, AnnotatedClass annotated) throws IOException {
    List<JavaType> related = new ArrayList<>(type.getInterfaces());
    if (type.getSuperClass() != null) {
      related.add(type.getSuperClass());
    }
    for (Annotated place : placesIn(annotated)) {
      checkAnnotations(type, place);
      List<NamedType> subtypes = config.getAnnotationIntrospector().findSubtypes(config, place);
      if (subtypes != null) {
        subtypes.forEach(subtype -> related.add(context.constructType(subtype.getType())));
      }
      if (place instanceof AnnotatedField field && !field.isTransient()) {
        related.add(field.getType());
      }
    }
    for (NamedType subtype :
        config.getSubtypeResolver().collectAndResolveSubtypesByClass(config, annotated)) {
      related.add(context.constructType(subtype.getType()));
    }
    for (JavaType each : related) {
      check(each);
    }
  }

  private static List<Annotated> placesIn(AnnotatedClass type) {
    List<Annotated> places = new ArrayList<>(List.of(type));
    type.fields().forEach(places::add);
    type.memberMethods().forEach(places::add);
    Stream.concat(type.getConstructors().stream(), type.getFactoryMethods().stream())
        .forEach(creator -> {
          places.add(creator);
          IntStream.range(0, creator.getParameterCount())
              .mapToObj(creator::getParameter)
              .forEach(places::add);
        });
    return places;
  }

  /** Accepts an annotation next to its counterpart, as in a library that supports both versions of Jackson. */
  private static void checkAnnotations(JavaType owner, Annotated place) throws IOException {
    List<String> names = place.annotations().map(each -> each.annotationType().getName()).toList();
    for (String name : names) {
      if (name.startsWith(IGNORED) && !names.contains(counterpart(name))) {
        throw refusal("@" + name + " in " + owner.getRawClass().getName());
      }
    }
  }

  private static String counterpart(String name) {
    return OBEYED + name.substring(IGNORED.length());
  }

  private static IOException refusal(String part) {
    return new IOException(
        "%s belongs to Jackson 2, so Jackson 3 would ignore it; use its counterpart in %s*"
            .formatted(part, OBEYED));
  }
}
