package io.balsa.kv.kept;

import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.server.config.Flag;
import io.balsa.kv.server.config.FlagTable;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the protobuf schemas and the store's flags stay compatible with those of each release. */
@ParameterizedClass(name = "{0}")
@MethodSource("releases")
final class KeptSchemasTest {
  private static List<String> current = List.of();

  private final Kept kept;

  KeptSchemasTest(Kept kept) {
    this.kept = kept;
  }

  @BeforeAll
  static void recordIfAsked(@TempDir Path scratch) throws Exception {
    current = Schemas.listing();
    Kept.recordIfAsked(
        "schemas",
        scratch,
        (kept, unused) -> {
          kept.write("protobuf", current);
          kept.write("store-version", List.of(Integer.toString(StoreVersion.supported())));
          kept.write("flags", acceptedFlags());
        });
  }

  static List<Kept> releases() throws IOException {
    return Kept.ofAllReleases("schemas");
  }

  @Test
  void noNumberIsRemovedOrRetyped() throws IOException {
    Set<String> promises = promises(current);
    assertThat(
            kept.read("protobuf").stream()
                .filter(line -> !promises.contains(Schemas.promise(line))))
        .as("changed since %s. If only a type was renamed, add it to Schemas.FIRST_NAMES", kept)
        .isEmpty();
  }

  /** A field or enum value must keep its number. If its name has moved, the former number may have a new meaning. */
  @Test
  void noNameMovesToAnotherNumber() throws IOException {
    Map<String, String> numbers = numbersByName(current);
    numbersByName(kept.read("protobuf"))
        .forEach(
            (name, old) -> assertThat(numbers.getOrDefault(name, old)).as(name).isEqualTo(old));
  }

  private static Map<String, String> numbersByName(List<String> lines) {
    return lines.stream()
        .filter(line -> line.contains(" # "))
        .map(line -> List.of(line.split(" ", -1)))
        .collect(
            toMap(
                words -> words.get(0) + "." + words.get(words.size() - 1), words -> words.get(1)));
  }

  /**
   * A new field of a command needs a newer store version. Otherwise, an older release would ignore it, and its state would
   * diverge.
   */
  @Test
  void newPartOfACommandRequiresANewerStoreVersion() throws IOException {
    int version = Integer.parseInt(kept.read("store-version").get(0));
    for (KvCommand command : commandsBeyond(promises(kept.read("protobuf")))) {
      assertThat(CommandCodec.version(CommandCodec.encode(command.toBuilder())))
          .as("CommandCodec.introducedIn of %s", command)
          .isGreaterThan(version);
    }
  }

  @Test
  void newPartsAreFoundInNestedTransactions() throws IOException {
    Set<String> known = promises(current);
    known.remove("etcdserverpb.PutRequest 5 singular BOOL");
    known.remove("etcdserverpb.AlarmType 2 value");
    assertThat(commandsBeyond(known))
        .anyMatch(command -> command.getPut().getIgnoreValue())
        .anyMatch(command -> command.getAlarm().getAlarm() == AlarmType.CORRUPT)
        .anyMatch(command -> command.toString().matches("(?s).*request_txn.*ignore_value.*"));
  }

  private static Set<String> promises(List<String> lines) {
    return lines.stream().map(Schemas::promise).collect(toCollection(HashSet::new));
  }

  /** Returns a command for each place in which an unknown field or enum value can occur. */
  private static List<KvCommand> commandsBeyond(Set<String> known) throws IOException {
    List<KvCommand> commands = new ArrayList<>();
    for (Message message : messagesBeyond(known, KvCommand.getDescriptor(), Set.of())) {
      KvCommand.Builder command = KvCommand.newBuilder().setPut(PutRequest.getDefaultInstance());
      commands.add(command.mergeFrom(message.toByteString()).build()); // A body replaces the put.
    }
    return commands;
  }

  /** @param path the fields that lead to this message, which aren't entered again */
  private static List<Message> messagesBeyond(
      Set<String> known, Descriptor type, Set<FieldDescriptor> path) {
    List<Message> messages = new ArrayList<>();
    for (FieldDescriptor field : type.getFields()) {
      List<?> values = List.of();
      if (!known.contains(Schemas.promise(Schemas.line(field)))) {
        values = List.of(sample(field));
      } else if (field.getJavaType() == JavaType.ENUM) {
        values =
            field.getEnumType().getValues().stream()
                .filter(value -> !known.contains(Schemas.promise(Schemas.line(value))))
                .toList();
      } else if (field.getJavaType() == JavaType.MESSAGE && !path.contains(field)) {
        values = messagesBeyond(known, field.getMessageType(), Sets.union(path, Set.of(field)));
      }
      for (Object value : values) {
        Object content = field.isRepeated() ? List.of(value) : value;
        messages.add(DynamicMessage.newBuilder(type).setField(field, content).build());
      }
    }
    return messages;
  }

  /** Returns a value that is encoded, unlike the default. */
  private static Object sample(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case INT -> 1;
      case LONG -> 1L;
      case FLOAT -> 1f;
      case DOUBLE -> 1d;
      case BOOLEAN -> true;
      case STRING -> "1";
      case BYTE_STRING -> ByteString.copyFromUtf8("1");
      case ENUM -> field.getEnumType().getValues().get(1);
      case MESSAGE -> DynamicMessage.getDefaultInstance(field.getMessageType());
    };
  }

  @Test
  void flagsAreStillAccepted() throws IOException {
    assertThat(kept.read("flags")).isNotEmpty().filteredOn(flag -> !isAccepted(flag)).isEmpty();
  }

  /** Returns each flag, former name and feature gate with its default and another value, as far as the parser accepts them. */
  private static List<String> acceptedFlags() {
    List<String> arguments = new ArrayList<>();
    for (String line : Trees.resource(FlagTable.class, "flags.txt").lines().toList()) {
      String name = line.replaceFirst("(\\|| => ).*", "");
      Optional<Flag> flag = FlagTable.find(name);
      String prefix = (flag.isPresent() ? "--" : "--feature-gates=") + name + "=";
      flag.filter(found -> !found.isBoolean())
          .map(found -> List.of(found.defaultValue(), found.isDuration() ? "7s" : "7"))
          .orElse(List.of("true", "false"))
          .forEach(value -> arguments.add(prefix + value));
    }
    return arguments.stream().distinct().filter(KeptSchemasTest::isAccepted).toList();
  }

  private static boolean isAccepted(String argument) {
    try {
      var _ = Flags.parse(List.of(argument), new TreeMap<>());
      return true;
    } catch (UsageException e) {
      return false;
    }
  }
}
