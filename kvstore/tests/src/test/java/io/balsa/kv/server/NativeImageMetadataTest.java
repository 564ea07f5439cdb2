package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.Message;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * The types that the native executable accesses by reflection. GraalVM ignores names that don't exist, and omits whatever
 * isn't listed.
 */
final class NativeImageMetadataTest {
  private static final Path METADATA =
      Path.of(
          "../cli/src/main/resources/META-INF/native-image/io.balsa/balsa-kv/reachability-metadata.json");

  @Test
  void listedTypesExist() throws IOException {
    assertThat(listed().filter(name -> !name.endsWith("[]")))
        .allSatisfy(name -> assertThat(load(name)).isNotNull());
  }

  /** The JSON gateway reads and writes all messages of the API. */
  @Test
  void messagesAreListed() throws IOException {
    assertThat(listed().toList())
        .containsAll(names("io/balsa/kv/proto", 1, Message.class::isAssignableFrom))
        .containsAll(names("io/balsa/kv/proto/admin", 1, Message.class::isAssignableFrom))
        .containsAll(names("io/balsa/kv/proto/election", 1, Message.class::isAssignableFrom))
        .containsAll(names("io/balsa/kv/proto/lock", 1, Message.class::isAssignableFrom));
  }

  /** picocli creates commands and groups of options, sets their fields and calls their methods. */
  @Test
  void typesWithOptionsAreListedWithAllMembers() throws IOException {
    List<String> members =
        List.of("allDeclaredConstructors", "allDeclaredFields", "allDeclaredMethods");
    assertThat(listed(type -> type.keySet().containsAll(members)).toList())
        .containsAll(names("io/balsa/kv/ctl", 5, NativeImageMetadataTest::hasOptions));
  }

  private static boolean hasOptions(Class<?> type) {
    return Stream.of(
            new AnnotatedElement[] {type}, type.getDeclaredFields(), type.getDeclaredMethods())
        .<AnnotatedElement>flatMap(Stream::of)
        .flatMap(element -> Stream.of(element.getDeclaredAnnotations()))
        .anyMatch(
            annotation -> annotation.annotationType().getDeclaringClass() == CommandLine.class);
  }

  private static Stream<String> listed() throws IOException {
    return listed(type -> true);
  }

  private static Stream<String> listed(Predicate<JsonObject> condition) throws IOException {
    Iterable<JsonElement> types =
        JsonParser.parseString(Files.readString(METADATA))
            .getAsJsonObject()
            .getAsJsonArray("reflection");
    return StreamSupport.stream(types.spliterator(), false)
        .map(JsonElement::getAsJsonObject)
        .filter(condition)
        .map(type -> type.get("type").getAsString());
  }

  /** Returns the matching classes whose paths have at most {@code depth} elements below the package. */
  private static List<String> names(String packagePath, int depth, Predicate<Class<?>> condition) {
    String prefix = packagePath.replace('/', '.');
    return new ClassFileImporter()
        .withImportOption(new ImportOption.DoNotIncludeTests()).importPackages(prefix).stream()
            .map(JavaClass::getName)
            .filter(
                name ->
                    name.substring(prefix.length()).chars().filter(c -> c == '.').count() <= depth)
            .filter(name -> condition.test(load(name)))
            .toList();
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name, false, NativeImageMetadataTest.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new AssertionError("the metadata contains a type that doesn't exist: " + name, e);
    }
  }
}
