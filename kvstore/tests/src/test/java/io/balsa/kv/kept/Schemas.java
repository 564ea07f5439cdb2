package io.balsa.kv.kept;

import com.google.common.reflect.ClassPath;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.balsa.kv.request.PeerMethod;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The protobuf schemas of this build as lines, such as {@code balsa.kv.Caller 1 singular STRING # user}. The part before the
 * {@code #} must never change; the name after it may change.
 */
final class Schemas {
  /** The present and the first name of each message or enum that was renamed after a release. */
  private static final Map<String, String> FIRST_NAMES = Map.of();

  private Schemas() {}

  static List<String> listing() throws IOException, ReflectiveOperationException {
    List<String> lines = new ArrayList<>();
    for (FileDescriptor file : files()) {
      file.getMessageTypes().forEach(message -> add(lines, message));
      file.getEnumTypes().forEach(type -> add(lines, type));
      for (ServiceDescriptor service : file.getServices()) {
        service.getMethods().forEach(method -> lines.add(line(method)));
      }
    }
    for (Field constant : PeerMethod.class.getFields()) {
      if (constant.get(null) instanceof PeerMethod<?, ?> method) {
        Descriptor request = method.requests().parseFrom(new byte[0]).getDescriptorForType();
        Descriptor response = method.responses().parseFrom(new byte[0]).getDescriptorForType();
        lines.add("peer " + method.name() + " " + name(request) + " " + name(response));
      }
    }
    return lines;
  }

  /** Finds the generated class of each file. */
  private static Collection<FileDescriptor> files()
      throws IOException, ReflectiveOperationException {
    Map<String, FileDescriptor> files = new TreeMap<>();
    ClassPath classPath = ClassPath.from(Schemas.class.getClassLoader());
    for (ClassPath.ClassInfo each : classPath.getTopLevelClassesRecursive("io.balsa")) {
      if (each.getPackageName().matches(".*\\.(proto|wire)(\\..*)?")) {
        for (Method method : each.load().getDeclaredMethods()) {
          if (method.getName().equals("getDescriptor")
              && method.invoke(null) instanceof FileDescriptor file) {
            files.put(file.getName(), file);
          }
        }
      }
    }
    return files.values();
  }

  private static void add(List<String> lines, Descriptor message) {
    message.getFields().forEach(field -> lines.add(line(field)));
    for (DescriptorProto.ReservedRange range : message.toProto().getReservedRangeList()) {
      IntStream.range(range.getStart(), range.getEnd())
          .forEach(number -> lines.add(name(message) + " " + number + " reserved"));
    }
    message.getNestedTypes().forEach(nested -> add(lines, nested));
    message.getEnumTypes().forEach(type -> add(lines, type));
  }

  private static void add(List<String> lines, EnumDescriptor type) {
    type.getValues().forEach(value -> lines.add(line(value)));
  }

  static String line(FieldDescriptor field) {
    String type =
        switch (field.getType()) {
          case MESSAGE -> name(field.getMessageType());
          case ENUM -> name(field.getEnumType());
          default -> field.getType().name();
        };
    String number = name(field.getContainingType()) + " " + field.getNumber();
    return String.join(" ", number, label(field), type, "#", field.getName());
  }

  private static String label(FieldDescriptor field) {
    if (field.isRepeated()) {
      return "repeated";
    } else if (field.getRealContainingOneof() != null) {
      return "oneof";
    }
    return field.getContainingOneof() == null ? "singular" : "optional";
  }

  static String line(EnumValueDescriptor value) {
    return name(value.getType()) + " " + value.getNumber() + " value # " + value.getName();
  }

  private static String line(MethodDescriptor method) {
    return ("rpc " + method.getFullName())
        + ((method.isClientStreaming() ? " stream " : " ") + name(method.getInputType()))
        + ((method.isServerStreaming() ? " stream " : " ") + name(method.getOutputType()));
  }

  private static String name(GenericDescriptor type) {
    return FIRST_NAMES.getOrDefault(type.getFullName(), type.getFullName());
  }

  /** Returns a line without the name of its field or value. */
  static String promise(String line) {
    return line.replaceFirst(" # .*", "");
  }
}
