package io.balsa.kv.ctl.output;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import java.math.BigInteger;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Messages as JSON, in the form in which etcdctl prints them: fields have their names from the .proto files, default values
 * are omitted, numbers and enums are numbers, and bytes are in Base64. Stateless.
 */
public final class MessageJson {
  private static final Set<String> MEMBER_IDS = Set.of("cluster_id", "member_id", "ID");

  private MessageJson() {}

  /** @param hasHexIds whether the ids of members and clusters are hexadecimal strings */
  public static Map<String, Object> of(Message message, boolean hasHexIds) {
    Map<String, Object> json = new LinkedHashMap<>();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      boolean isSet =
          field.isRepeated() ? message.getRepeatedFieldCount(field) > 0 : message.hasField(field);
      if (!isSet) {
        continue;
      }
      Object value = value(field, message.getField(field), hasHexIds);
      OneofDescriptor choice = field.getRealContainingOneof();
      if (choice == null) {
        json.put(field.getName(), value);
      } else {
        // Like Go's encoder, wrap a oneof's value in an object under the oneof's capitalized name.
        String name = choice.getName();
        json.put(
            name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1),
            Map.of(field.getName(), value));
      }
    }
    return json;
  }

  private static Object value(FieldDescriptor field, Object value, boolean hasHexIds) {
    return switch (value) {
      case List<?> values ->
          values.stream().map(element -> value(field, element, hasHexIds)).toList();
      case Message message -> of(message, hasHexIds);
      case ByteString bytes -> Base64.getEncoder().encodeToString(bytes.toByteArray());
      case EnumValueDescriptor constant -> constant.getNumber();
      case Integer number when field.getType() == FieldDescriptor.Type.UINT32 ->
          Integer.toUnsignedLong(number);
      case Long number when field.getType() == FieldDescriptor.Type.UINT64 ->
          hasHexIds && MEMBER_IDS.contains(field.getName())
              ? Long.toHexString(number)
              : new BigInteger(Long.toUnsignedString(number));
      default -> value;
    };
  }
}
