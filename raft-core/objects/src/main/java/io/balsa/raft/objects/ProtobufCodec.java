package io.balsa.raft.objects;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.module.SimpleDeserializers;
import tools.jackson.databind.module.SimpleModule;

/** The codec for protobuf messages in their binary format; see {@link Codec#protobuf()}. */
final class ProtobufCodec implements FullCodec {
  static final ProtobufCodec INSTANCE =
      new ProtobufCodec(new JsonCodec(JsonMappers.storingFields().addModule(module()).build()));

  /** The deepest nesting of messages that protobuf's parser accepts. */
  private static final int DEPTH_MAX = 100;

  private final FullCodec others;

  private ProtobufCodec(FullCodec others) {
    this.others = others;
  }

  @Override
  public Bytes encode(Object value, Type type) throws IOException {
    return isMessage(type)
        ? Bytes.wrap(((Message) value).toByteArray())
        : others.encode(value, type);
  }

  @Override
  public Object decode(Bytes bytes, Type type) throws IOException {
    return isMessage(type)
        ? known(parser(type).parseFrom(bytes.toByteArray()), null)
        : others.decode(bytes, type);
  }

  @Override
  public Optional<FullCodec> asOf(int version) {
    return others.asOf(version).map(ProtobufCodec::new);
  }

  @Override
  public Object decodeReply(Bytes bytes, Type type, TypeGraph writable) throws IOException {
    return isMessage(type)
        ? known(parser(type).parseFrom(bytes.toByteArray()), writable)
        : others.decodeReply(bytes, type, writable);
  }

  /** Returns a message itself instead of a copy, after checking that protobuf's parser would neither refuse nor change it. */
  @Override
  public Object roundTrip(Object value, Type type, Sharing sharing) throws IOException {
    if (!isMessage(type)) {
      return others.roundTrip(value, type, sharing);
    }
    Message message = known((Message) value, null);
    if (!message.isInitialized()
        || requireEncodable(message) > Integer.MAX_VALUE
        || message.getSerializedSize() < 0) {
      throw new IOException("the message lacks a required field, or exceeds 2 GiB");
    }
    return message;
  }

  /**
   * Checks that all strings survive the encoding as UTF-8. Returns a lower bound of the encoded size, because protobuf's own
   * computation can overflow.
   */
  private static long requireEncodable(Object value) throws IOException {
    return switch (value) {
      case Message message -> requireEncodable(message.getAllFields().values());
      case Collection<?> all -> {
        long size = 0;
        for (Object element : all) {
          size += requireEncodable(element);
        }
        yield size;
      }
      case String text -> {
        Bytes encoded = Bytes.utf8(text);
        if (!encoded.toUtf8().equals(text)) {
          throw new IOException("a string has an unpaired surrogate");
        }
        yield encoded.size();
      }
      case ByteString bytes -> bytes.size();
      default -> 1;
    };
  }

  @Override
  public void write(Object value, Type type, OutputStream out) throws IOException {
    if (isMessage(type)) {
      ((Message) value).writeTo(out);
    } else {
      others.write(value, type, out);
    }
  }

  @Override
  public Object read(InputStream in, Type type) throws IOException {
    return isMessage(type) ? known(parser(type).parseFrom(in), null) : others.read(in, type);
  }

  @Override
  public void check(Type type) throws IOException {
    others.check(type);
  }

  private static boolean isMessage(Type type) {
    return type instanceof Class<?> plain && Message.class.isAssignableFrom(plain);
  }

  private static Parser<? extends Message> parser(Type type) {
    return Internal.getDefaultInstance(((Class<?>) type).asSubclass(Message.class))
        .getParserForType();
  }

  /**
   * Returns the message, after checking that it has no unknown fields or enum values.
   *
   * @param writable the only messages that must have no unknown fields; null for all
   */
  private static Message known(Message message, @Nullable TypeGraph writable) throws IOException {
    requireKnown(message, writable, 0);
    return message;
  }

  /**
   * Rejects a message with unknown fields or enum values. Protobuf keeps unknown fields, but code that copies the known fields
   * would drop them, and only on the older replicas.
   */
  private static void requireKnown(Object value, @Nullable TypeGraph writable, int depth)
      throws IOException {
    if (value instanceof Message message) {
      if (depth > DEPTH_MAX) {
        throw new IOException("a message has more than " + DEPTH_MAX + " levels");
      }
      boolean isStrict = writable == null || writable.mayContain(message.getDescriptorForType());
      if (isStrict && !message.getUnknownFields().asMap().isEmpty()) {
        throw new IOException(
            "%s has the unknown fields %s"
                .formatted(
                    message.getDescriptorForType().getFullName(),
                    message.getUnknownFields().asMap().keySet()));
      }
      requireKnown(List.copyOf(message.getAllFields().values()), writable, depth + 1);
    } else if (value instanceof List<?> list) {
      for (Object element : list) {
        requireKnown(element, writable, depth);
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
        new ValueSerializer<>() {
          @Override
          public void serialize(Message message, JsonGenerator out, SerializationContext context) {
            out.writeBinary(message.toByteArray());
          }
        });
    module.setDeserializers(
        new SimpleDeserializers() {
          @Override
          public @Nullable ValueDeserializer<?> findBeanDeserializer(
              JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
            return isMessage(type.getRawClass()) ? reader(type.getRawClass()) : null;
          }
        });
    return module;
  }

  private static ValueDeserializer<Message> reader(Class<?> type) {
    return new ValueDeserializer<>() {
      @Override
      public Message deserialize(JsonParser in, DeserializationContext context) {
        try {
          return known(
              parser(type).parseFrom(in.getBinaryValue()),
              (TypeGraph) context.getAttribute(TypeGraph.class));
        } catch (IOException e) {
          throw DatabindException.from(in, e.getMessage(), e);
        }
      }
    };
  }
}
