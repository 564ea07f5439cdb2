package io.balsa.raft.objects;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.DefaultAccessorNamingStrategy;

/**
 * Derives the stored name of a property from a getter or setter. Unlike in Jackson's default, all leading capitals become lower case, so
 * that {@code getURL} stores {@code url}, and any character may follow the prefix.
 */
@SuppressWarnings(
    "serial") // Jackson's extensions are Serializable, but these are never serialized.
final class JsonNames extends AccessorNamingStrategy.Provider {
  private final AccessorNamingStrategy.Provider application;

  JsonNames(AccessorNamingStrategy.Provider application) {
    this.application =
        application instanceof DefaultAccessorNamingStrategy.Provider standard
            ? standard.withFirstCharAcceptance(true, true)
            : application;
  }

  @Override
  public AccessorNamingStrategy forPOJO(MapperConfig<?> config, AnnotatedClass type) {
    return new LowerCase(application.forPOJO(config, type));
  }

  @Override
  public AccessorNamingStrategy forRecord(MapperConfig<?> config, AnnotatedClass type) {
    return new LowerCase(application.forRecord(config, type));
  }

  @Override
  public AccessorNamingStrategy forBuilder(
      MapperConfig<?> config, AnnotatedClass builder, BeanDescription built) {
    return new LowerCase(application.forBuilder(config, builder, built));
  }

  private static final class LowerCase extends AccessorNamingStrategy {
    private final AccessorNamingStrategy names;

    LowerCase(AccessorNamingStrategy names) {
      this.names = names;
    }

    @Override
    public @Nullable String findNameForRegularGetter(AnnotatedMethod getter, String method) {
      String name = names.findNameForRegularGetter(getter, method);
      boolean isComponent = method.equals(name);
      return isComponent ? name : lower(name);
    }

    @Override
    public @Nullable String findNameForIsGetter(AnnotatedMethod getter, String method) {
      return lower(names.findNameForIsGetter(getter, method));
    }

    @Override
    public @Nullable String findNameForMutator(AnnotatedMethod setter, String method) {
      return lower(names.findNameForMutator(setter, method));
    }

    @Override
    public String modifyFieldName(AnnotatedField field, String name) {
      return names.modifyFieldName(field, name);
    }

    private static @Nullable String lower(@Nullable String name) {
      if (name == null) {
        return null;
      }
      char[] chars = name.toCharArray();
      for (int i = 0; i < chars.length && Character.isUpperCase(chars[i]); i++) {
        chars[i] = Character.toLowerCase(chars[i]);
      }
      return new String(chars);
    }
  }
}
