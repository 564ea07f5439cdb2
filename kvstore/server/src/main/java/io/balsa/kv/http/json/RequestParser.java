package io.balsa.kv.http.json;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.Reader;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads one request by protobuf's JSON mapping, as strictly as etcd. Ignores unknown fields and unknown names of enum
 * values. Supports the field types that requests have.
 *
 * <p>Protobuf's own parser converts values of the wrong type: it decodes the number 1234 as base64, for example.
 */
final class RequestParser {
  /** Protobuf's limit for nested messages, which also applies to gRPC. */
  private static final int DEPTH_MAX = 100;

  private static final int NAME_LENGTH_MAX = 1024;

  /** A JSON number. The lengths are limited, because the conversion takes more than linear time. */
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9][0-9]{0,99})(\\.[0-9]{1,99})?([eE][+-]?[0-9]{1,9})?");

  private static final Range INT32 = new Range(Integer.MIN_VALUE, Integer.MAX_VALUE);
  private static final Range INT64 = new Range(Long.MIN_VALUE, Long.MAX_VALUE);
  private static final Range UINT64 = new Range(0, -1L);

  private record Range(BigDecimal min, BigDecimal max) {
    Range(long min, long unsignedMax) {
      this(BigDecimal.valueOf(min), new BigDecimal(Long.toUnsignedString(unsignedMax)));
    }

    boolean hasInteger(BigDecimal number) {
      return number.scale() <= 0 && min.compareTo(number) <= 0 && number.compareTo(max) <= 0;
    }
  }

  private final JsonReader json;
  private final IntConsumer elementLimit;
  private final Map<Integer, ByteBuffer> longStrings;
  private int strings;
  private int elements;
  private int depth;

  private RequestParser(
      Reader text, Map<Integer, ByteBuffer> longStrings, IntConsumer elementLimit) {
    this.longStrings = longStrings;
    this.elementLimit = elementLimit;
    json = new JsonReader(text);
    json.setStrictness(Strictness.STRICT);
  }

  /** @param longStrings the strings that are empty in the text, by their number among all its strings and names, from 1 */
  static Message parse(
      Reader text,
      Map<Integer, ByteBuffer> longStrings,
      Message prototype,
      IntConsumer elementLimit)
      throws IOException {
    return new RequestParser(text, longStrings, elementLimit)
        .message(prototype.newBuilderForType());
  }

  private Message message(Message.Builder message) throws IOException {
    expect(JsonToken.BEGIN_OBJECT, "must be an object");
    if (depth++ > DEPTH_MAX) {
      throw invalid("is nested too deeply");
    }
    Set<GenericDescriptor> seen = new HashSet<>();
    json.beginObject();
    while (json.hasNext()) {
      FieldDescriptor field = find(message.getDescriptorForType(), name());
      if (field != null && !seen.add(field)) {
        throw invalid("is a duplicate field");
      }
      if (field == null || json.peek() == JsonToken.NULL) {
        skip();
        continue;
      }
      OneofDescriptor alternatives = field.getContainingOneof();
      if (alternatives != null && !seen.add(alternatives)) {
        throw invalid("conflicts with another field of " + alternatives.getName());
      }
      read(message, field);
    }
    json.endObject();
    depth--;
    return message.build();
  }

  private static @Nullable FieldDescriptor find(Descriptor type, String name) {
    for (FieldDescriptor field : type.getFields()) {
      if (field.getName().equals(name) || field.getJsonName().equals(name)) {
        return field;
      }
    }
    return null;
  }

  private void read(Message.Builder message, FieldDescriptor field) throws IOException {
    if (!field.isRepeated()) {
      Object value = value(message, field);
      if (value != null) {
        message.setField(field, value);
      }
      return;
    }
    expect(JsonToken.BEGIN_ARRAY, "must be an array");
    json.beginArray();
    while (json.hasNext()) {
      elementLimit.accept(++elements);
      Object value = value(message, field);
      if (value != null) {
        message.addRepeatedField(field, value);
      }
    }
    json.endArray();
  }

  /** Returns null for a value that is ignored. */
  private @Nullable Object value(Message.Builder parent, FieldDescriptor field) throws IOException {
    return switch (field.getType()) {
      case MESSAGE -> message(parent.newBuilderForField(field));
      case BYTES -> bytes();
      case INT64 -> integer(INT64);
      case UINT64 -> integer(UINT64);
      case ENUM -> enumValue(field.getEnumType());
      case STRING -> {
        expect(JsonToken.STRING, "must be a string");
        yield unicode(string());
      }
      case BOOL -> {
        expect(JsonToken.BOOLEAN, "must be true or false, without quotes");
        yield json.nextBoolean();
      }
      default -> throw new UnsupportedOperationException("the type of " + field.getFullName());
    };
  }

  private @Nullable EnumValueDescriptor enumValue(EnumDescriptor type) throws IOException {
    if (json.peek() == JsonToken.STRING) {
      return type.findValueByName(unicode(string()));
    }
    expect(JsonToken.NUMBER, "must be a name or a number");
    return type.findValueByNumberCreatingIfUnknown((int) integer(INT32));
  }

  /** Accepts every notation of a whole number, with or without quotes. */
  private long integer(Range range) throws IOException {
    String text =
        switch (json.peek()) {
          case NUMBER -> json.nextString();
          case STRING -> string();
          default -> "";
        };
    if (NUMBER.matcher(text).matches()) {
      BigDecimal number = new BigDecimal(text).stripTrailingZeros();
      if (range.hasInteger(number)) {
        return number.longValue();
      }
    }
    throw invalid("must be an integer from " + range.min() + " to " + range.max());
  }

  /**
   * Reads a Base64 string in the standard or the URL-safe alphabet, and skips line breaks. As in etcd, the length including the
   * line breaks decides whether padding is expected.
   */
  @SuppressWarnings("ByteBufferBackingArray") // The buffers wrap whole arrays.
  private ByteString bytes() throws IOException {
    String rule = "must be a string in base64";
    expect(JsonToken.STRING, rule);
    ByteBuffer shortText = ByteBuffer.wrap(json.nextString().getBytes(StandardCharsets.ISO_8859_1));
    ByteBuffer text = longStrings.getOrDefault(++strings, shortText);
    byte[] digits = text.array();
    int start = text.position();
    int length = 0;
    boolean isUrlSafe = false;
    for (int at = start, end = text.limit(); at < end; at++) {
      byte next = digits[at];
      if (next != '\r' && next != '\n') {
        isUrlSafe |= next == '-' || next == '_';
        digits[start + length++] = next;
      }
    }
    boolean isPadded = length > 0 && digits[start + length - 1] == '=';
    if (text.remaining() % 4 == 0 ? length % 4 != 0 : isPadded) {
      throw invalid(rule + ", with complete padding and without line breaks");
    }
    try {
      return UnsafeByteOperations.unsafeWrap(
          (isUrlSafe ? Base64.getUrlDecoder() : Base64.getDecoder())
              .decode(text.limit(start + length)));
    } catch (IllegalArgumentException e) {
      throw invalid(rule);
    }
  }

  @SuppressWarnings("ByteBufferBackingArray") // The buffers wrap whole arrays.
  private String string() throws IOException {
    String shortText = json.nextString();
    ByteBuffer text = longStrings.get(++strings);
    return text == null
        ? shortText
        : new String(text.array(), text.position(), text.remaining(), StandardCharsets.US_ASCII);
  }

  /** Skips a value. Unlike {@link JsonReader#skipValue}, validates its strings. The reader limits the depth. */
  private void skip() throws IOException {
    switch (json.peek()) {
      case BEGIN_OBJECT -> {
        json.beginObject();
        while (json.hasNext()) {
          name();
          skip();
        }
        json.endObject();
      }
      case BEGIN_ARRAY -> {
        json.beginArray();
        while (json.hasNext()) {
          skip();
        }
        json.endArray();
      }
      case STRING -> unicode(string());
      default -> json.skipValue();
    }
  }

  /** Reads a field name. Limits its length, because errors repeat the names of all enclosing fields. */
  private String name() throws IOException {
    String name = json.nextName();
    if (longStrings.containsKey(++strings) || name.length() > NAME_LENGTH_MAX) {
      throw new MalformedJsonException("the name of a field is too long");
    }
    return unicode(name);
  }

  /** Rejects unpaired surrogates, which protobuf would replace with question marks. */
  private String unicode(String text) throws IOException {
    if (text.codePoints().anyMatch(point -> Character.getType(point) == Character.SURROGATE)) {
      throw invalid("contains an unpaired surrogate");
    }
    return text;
  }

  private void expect(JsonToken token, String rule) throws IOException {
    if (json.peek() != token) {
      throw new MalformedJsonException(json.getPath() + " " + rule);
    }
  }

  private IOException invalid(String reason) {
    return new MalformedJsonException(json.getPreviousPath() + " " + reason);
  }
}
