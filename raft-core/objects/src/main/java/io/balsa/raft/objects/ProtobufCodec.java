package io.balsa.raft.objects;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleDeserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.Message;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** See {@link Codec#protobuf()}. */
final class ProtobufCodec implements Codec {
  static final ProtobufCodec INSTANCE = new ProtobufCodec();

  private final JsonCodec others = new JsonCodec(JsonCodec.fieldMapper().registerModule(module()));

  @Override
  public Bytes encode(Object value, Type type) throws IOException {
    return isMessage(type)
        ? Bytes.wrap(((Message) value).toByteArray())
        : others.encode(value, type);
  }

  @Override
  public Object decode(Bytes bytes, Type type) throws IOException {
    return isMessage(type)
        ? parse(bytes.toByteArray(), (Class<?>) type)
        : others.decode(bytes, type);
  }

  @Override
  public void check(Type type) throws IOException {
    others.check(type);
  }

  private static boolean isMessage(Type type) {
    return type instanceof Class<?> plain && Message.class.isAssignableFrom(plain);
  }

  private static Message parse(byte[] bytes, Class<?> type) throws IOException {
    Message message =
        Internal.getDefaultInstance(type.asSubclass(Message.class))
            .getParserForType()
            .parseFrom(bytes);
    requireKnown(message);
    return message;
  }

  /** Protobuf keeps unknown fields, but code that copies the known ones would drop them, and only on the older replicas. */
  private static void requireKnown(Object value) throws IOException {
    if (value instanceof Message message) {
      if (!message.getUnknownFields().asMap().isEmpty()) {
        throw new IOException(
            "%s has the unknown fields %s"
                .formatted(
                    message.getDescriptorForType().getFullName(),
                    message.getUnknownFields().asMap().keySet()));
      }
      requireKnown(List.copyOf(message.getAllFields().values()));
    } else if (value instanceof List<?> list) {
      for (Object element : list) {
        requireKnown(element);
      }
    } else if (value instanceof EnumValueDescriptor constant
        && constant.getType().findValueByNumber(constant.getNumber()) == null) {
      throw new IOException(
          constant.getType().getFullName() + " has no value " + constant.getNumber());
    }
  }

  /** Returns a module that embeds messages in JSON, in Base64. */
  @SuppressWarnings("serial") // The module is never serialized.
  private static SimpleModule module() {
    SimpleModule module = new SimpleModule("balsa-protobuf");
    module.addSerializer(
        Message.class,
        new JsonSerializer<>() {
          @Override
          public void serialize(Message message, JsonGenerator out, SerializerProvider provider)
              throws IOException {
            out.writeBinary(message.toByteArray());
          }
        });
    module.setDeserializers(
        new SimpleDeserializers() {
          @Override
          public @Nullable JsonDeserializer<?> findBeanDeserializer(
              JavaType type, DeserializationConfig config, BeanDescription bean) {
            return isMessage(type.getRawClass()) ? reader(type.getRawClass()) : null;
          }
        });
    return module;
  }

  private static JsonDeserializer<Message> reader(Class<?> type) {
    return new JsonDeserializer<>() {
      @Override
      public Message deserialize(JsonParser in, DeserializationContext context) throws IOException {
        return parse(in.getBinaryValue(), type);
      }
    };
  }
}
