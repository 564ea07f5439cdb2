package io.balsa.raft.objects;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.Message;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.type.ResolvedRecursiveType;
import tools.jackson.databind.type.TypeFactory;

/** The classes that can occur in the values of some declared types. Immutable. */
final class TypeGraph {
  private static final TypeFactory TYPES = TypeFactory.createDefaultInstance();

  private final int version;
  private final Set<Class<?>> classes = new HashSet<>();
  private final Set<Descriptor> messages = new HashSet<>();
  private final List<Class<?>> unions = new ArrayList<>();
  private int versionOfFields;

  /** Whether a class has subtypes that only the codec knows. */
  private boolean isOpen;

  /** @param version fields and subtypes above this version don't count */
  TypeGraph(List<Type> roots, int version) {
    this.version = version;
    roots.forEach(this::addType);
  }

  boolean mayContain(Class<?> type) {
    return isOpen || classes.contains(type);
  }

  boolean mayContain(Descriptor message) {
    return isOpen || messages.contains(message);
  }

  boolean mayContainFieldsAbove(int former) {
    return isOpen || versionOfFields > former;
  }

  /** Returns whether the value is an alternative of a sealed type, so that its class is part of the data. */
  boolean isAlternative(Object value) {
    for (Class<?> union : unions) {
      if (union.isInstance(value)) {
        return true;
      }
    }
    return false;
  }

  private void addType(Type declared) {
    JavaType type = TYPES.constructType(declared);
    addClass(type.getRawClass());
    if (type.isArrayType()) {
      addType(type.getContentType());
    } else if (!(type instanceof ResolvedRecursiveType)) {
      type.getBindings().getTypeParameters().forEach(this::addType);
    }
  }

  private void addClass(Class<?> type) {
    if (Additions.since(type) > version || !classes.add(type)) {
      return;
    }
    if (Message.class.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers())) {
      addMessage(
          Internal.getDefaultInstance(type.asSubclass(Message.class)).getDescriptorForType());
    } else if (!type.isPrimitive() && !StoredField.isOpaque(type) && !Values.isStandard(type)) {
      addParts(type);
    }
  }

  private void addParts(Class<?> type) {
    if (type.isSealed()) {
      unions.add(type);
      List.of(type.getPermittedSubclasses()).forEach(this::addClass);
    } else {
      isOpen |=
          Modifier.isAbstract(type.getModifiers()) || type.isAnnotationPresent(JsonTypeInfo.class);
    }
    JavaType base = TYPES.constructType(type).getSuperClass();
    for (; base != null; base = base.getSuperClass()) {
      base.getBindings().getTypeParameters().forEach(this::addType);
    }
    for (StoredField field : StoredField.of(type)) {
      if (field.since() <= version) {
        versionOfFields = Math.max(versionOfFields, field.since());
        addType(field.field().getGenericType());
      }
    }
  }

  private void addMessage(Descriptor message) {
    if (messages.add(message)) {
      for (FieldDescriptor field : message.getFields()) {
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
          addMessage(field.getMessageType());
        }
      }
    }
  }
}
