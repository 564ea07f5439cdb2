package io.balsa.kv.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.balsa.kv.differential.Spelling.Fault;
import io.balsa.kv.proto.RangeRequest;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/** Writes a request as JSON, in a random one of its spellings. Each character stands for one byte. Not thread-safe. */
final class RandomJson {
  /** Well-formed values of all types, at the limits of what fields accept. */
  private static final List<String> VALUES =
      values(
          """
          null|true|false|0|-0|1|-1|2|1234|1.0|1.5|1e0|1E+1|10e-1|1e-1|0.1e1|0e99|1e19|1e999|2147483648
          9223372036854775807|9223372036854775808|-9223372036854775809|18446744073709551615|18446744073709551616
          ''|'true'|'null'|'1'|'-1'|' 1'|'1 '|'+1'|'01'|'1.'|'.1'|'1.0'|'1e1'|'0x1'|'1_0'|'NaN'|'1234'
          'YQ'|'YQ='|'YQ=='|'YQ==='|'YR=='|'Y'|'===='|'YQ==YQ=='|'YQ==\\n'|'YWFh\\n'|'YWE\\n'|'Y\\r\\nQ\\r\\n=='|'Y Q='|'+_8='|'-_8'
          'VALUE'|'value'|'DESCEND'|'UNRECOGNIZED'|'\\u00e4<'|'\\ud83d\\ude00'|'\\u0000'|'}{\\\\'
          []|[null]|[1]|[true]|['YQ==']|[{}]|[[]]|{}|{'key':'YQ=='}|{'x':1,'x':2}\
          """);

  private static final List<String> MALFORMED =
      values(
          "01|+1|1.|.1|1e|-|NaN|True|nul|YQ|[1,]|{,}|/**/1|'\\ud800'|'\\udc00a'|'\\x41'|'\\u12'|'\t'|'\377'");
  private static final String BYTES = "{}[]\"':,;\\ \n\f\0\377-.0e";

  private final RandomFields random;
  private final Fault fault;

  /**
   * Whether numbers may be quoted. Not in a write with a syntax fault, which {@link KnownDifference#TEXT_AFTER_NUMBER} could make
   * only etcd execute.
   */
  private final boolean quotesNumbers;

  private RandomJson(Message request, Spelling spelling) {
    this.random = new RandomFields(new Random(spelling.seed()));
    this.fault = spelling.fault();
    this.quotesNumbers = fault != Fault.SYNTAX || request instanceof RangeRequest;
  }

  private static List<String> values(String table) {
    return List.of(table.replace('\'', '"').split("[|\n]"));
  }

  static byte[] write(Message request, Spelling spelling) {
    return new RandomJson(request, spelling).body(request).getBytes(StandardCharsets.ISO_8859_1);
  }

  private String body(Message request) {
    String json = object(request);
    return switch (fault) {
      case NONE, VALUES -> space() + json + space();
      case INVALID -> invalid(json, fields(request));
      case SYNTAX -> {
        int at = random.below(json.length() + 1);
        String added =
            random.oneIn(3) ? "" : String.valueOf(BYTES.charAt(random.below(BYTES.length())));
        int removed = added.isEmpty() ? 1 : random.below(2);
        yield json.substring(0, at) + added + json.substring(Math.min(json.length(), at + removed));
      }
    };
  }

  /** Omits the fields that only Balsa has, which have high numbers. */
  private static List<FieldDescriptor> fields(Message message) {
    return message.getDescriptorForType().getFields().stream()
        .filter(field -> field.getNumber() < 100)
        .toList();
  }

  private String invalid(String json, List<FieldDescriptor> fields) {
    return switch (random.below(fields.isEmpty() ? 3 : 4)) {
      case 0 -> json.substring(0, 1 + random.below(json.length() - 1));
      case 1 -> random.of(List.of("null", "1", "[]", "\"\"", ",", "\357\273\277")) + json;
      case 2 -> "{" + member("unknown", random.of(MALFORMED)) + "}";
      default ->
          "{" + member(name(random.of(fields)), random.of(List.of("1.5", "[null]", "[1.5]"))) + "}";
    };
  }

  private String object(Message message) {
    List<FieldDescriptor> fields = fields(message);
    List<String> members = new ArrayList<>();
    for (FieldDescriptor field : fields) {
      boolean isSet =
          field.isRepeated() ? message.getRepeatedFieldCount(field) > 0 : message.hasField(field);
      if (fault == Fault.VALUES && random.oneIn(fields.size())) {
        members.add(member(name(field), random.of(random.oneIn(10) ? MALFORMED : VALUES)));
      } else if (isSet || (!field.hasPresence() && random.oneIn(8))) {
        members.add(member(name(field), value(field, message.getField(field))));
      } else if (random.oneIn(12)) {
        members.add(member(name(field), "null"));
      }
      if (fault == Fault.VALUES && random.oneIn(5 * fields.size())) {
        members.add(member(name(field), value(field, message.getField(field))));
      }
    }
    while (random.oneIn(8)) {
      members.add(member(random.of(List.of("unknown", "Key", "id", "")), random.of(VALUES)));
    }
    random.shuffle(members);
    return "{" + String.join(",", members) + space() + "}";
  }

  private String name(FieldDescriptor field) {
    return random.oneIn(2) ? field.getName() : field.getJsonName();
  }

  private String member(String name, String value) {
    return space() + string(name) + space() + ":" + space() + value;
  }

  private String value(FieldDescriptor field, Object value) {
    if (value instanceof List<?> elements) {
      return elements.stream()
          .map(element -> value(field, element))
          .collect(Collectors.joining(",", "[", "]"));
    }
    return switch (field.getType()) {
      case MESSAGE -> object((Message) value);
      case STRING -> string((String) value);
      case BYTES -> {
        Base64.Encoder alphabet = random.oneIn(3) ? Base64.getUrlEncoder() : Base64.getEncoder();
        yield string(
            (random.oneIn(3) ? alphabet.withoutPadding() : alphabet)
                .encodeToString(((ByteString) value).toByteArray()));
      }
      case ENUM -> {
        EnumValueDescriptor constant = (EnumValueDescriptor) value;
        boolean hasName = constant.getType().findValueByNumber(constant.getNumber()) != null;
        yield hasName && random.oneIn(2)
            ? string(constant.getName())
            : number(constant.getNumber());
      }
      case INT64, UINT64 ->
          random.oneIn(2) && quotesNumbers ? string(number((Long) value)) : number((Long) value);
      default -> value.toString();
    };
  }

  private String number(long value) {
    return switch (random.below(12)) {
      case 0 -> value + ".00";
      case 1 -> BigDecimal.valueOf(value).movePointLeft(2).toPlainString() + "E+2";
      case 2 -> BigDecimal.valueOf(value).movePointRight(1).toPlainString() + "e-1";
      default -> Long.toString(value);
    };
  }

  private String string(String text) {
    String escaped =
        random.oneIn(10) && !text.isEmpty()
            ? "\\u%04x".formatted((int) text.charAt(0)) + text.substring(1).replace("/", "\\/")
            : text;
    return '"'
        + new String(escaped.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1)
        + '"';
  }

  private String space() {
    return random.oneIn(8) ? random.of(List.of(" ", "\t", "\r\n")) : "";
  }
}
