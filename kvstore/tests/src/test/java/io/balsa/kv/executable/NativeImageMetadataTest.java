package io.balsa.kv.executable;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.Configurator;
import com.google.common.reflect.ClassPath;
import com.google.common.reflect.ClassPath.ResourceInfo;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.Message;
import com.google.protobuf.ProtocolMessageEnum;
import io.balsa.kv.ctl.output.OutputFormats;
import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import picocli.CommandLine;

/**
 * The types and resources that the native executable accesses by name. GraalVM ignores names that don't exist, and omits
 * whatever isn't listed. {@code ArchitectureTest} finds new uses of reflection.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class NativeImageMetadataTest {
  private static final Path METADATA =
      Path.of(
          "../cli/src/main/resources/META-INF/native-image/io.balsa/balsa-kv/reachability-metadata.json");
  private static final ClassLoader LOADER = NativeImageMetadataTest.class.getClassLoader();
  private static final Pattern OURS =
      Pattern.compile("io/balsa/(kv/(?!testkit|simulator)|raft/transport/).*");
  private static final Pattern TESTS = Pattern.compile("/test-classes/|-tests[.]jar");
  private static final String CONSTRUCTORS = "allDeclaredConstructors";
  private static final String FIELDS = "allDeclaredFields";
  private static final String METHODS = "allDeclaredMethods";

  private final JsonObject metadata;
  private final Map<String, Set<String>> listed;
  private final Set<ResourceInfo> classPath;
  private final List<String> ourFiles;

  NativeImageMetadataTest() throws IOException {
    metadata = JsonParser.parseString(Files.readString(METADATA)).getAsJsonObject();
    listed =
        entries("reflection")
            .collect(
                Collectors.toMap(entry -> entry.get("type").getAsString(), JsonObject::keySet));
    classPath = ClassPath.from(LOADER).getResources();
    ourFiles =
        classPath.stream()
            .filter(file -> OURS.matcher(file.getResourceName()).matches())
            .filter(file -> !TESTS.matcher(file.url().toString()).find())
            .map(ResourceInfo::getResourceName)
            .toList();
  }

  @Test
  void listedTypesExist() {
    assertThat(listed.keySet().stream().map(name -> name.replace("[]", "")))
        .filteredOn(name -> name.contains("."))
        .allSatisfy(NativeImageMetadataTest::load);
  }

  /** Any enum may be accessed through {@code values()}. */
  @Test
  void ourListedTypesAreAccessedByReflection() {
    assertThat(ourTypes().filter(type -> listed.containsKey(type.getName())))
        .isNotEmpty()
        .filteredOn(type -> !type.isEnum() && accessedMembers(type).isEmpty())
        .as("stale entries in %s", METADATA)
        .isEmpty();
  }

  @Test
  void accessedMembersAreListed() {
    assertThat(
            ourTypes()
                .filter(
                    type ->
                        !listed
                            .getOrDefault(type.getName(), Set.of())
                            .containsAll(accessedMembers(type)))
                .map(type -> type.getName() + " " + accessedMembers(type)))
        .as("missing in %s", METADATA)
        .isEmpty();
  }

  @Test
  void listedResourcesExist() {
    assertThat(globs())
        .allMatch(
            glob ->
                classPath.stream()
                    .map(ResourceInfo::getResourceName)
                    .filter(name -> !name.endsWith(".class"))
                    .map(Path::of)
                    .anyMatch(matcher(glob)::matches));
  }

  @Test
  void ourResourcesAreListed() {
    assertThat(ourFiles)
        .filteredOn(name -> !name.endsWith(".class"))
        .isNotEmpty()
        .allMatch(name -> globs().anyMatch(glob -> matcher(glob).matches(Path.of(name))));
  }

  /** Returns what libraries access by reflection in one of our types. */
  private static List<String> accessedMembers(Class<?> type) {
    // balsactl reads the annotation, the JSON gateway calls accessors, and Netty looks for the
    // events that a handler skips.
    if (type == OutputFormats.class || isPartOfApi(type) || is(type, ChannelHandler.class)) {
      return List.of(METHODS);
    }
    if (is(
        type,
        Configurator.class,
        CommandLine.ITypeConverter.class,
        CommandLine.IVersionProvider.class)) {
      return List.of(CONSTRUCTORS);
    }
    if (type.getName().endsWith("LogFlags$RotationJson")) {
      return List.of(CONSTRUCTORS, FIELDS);
    }
    return type.getName().startsWith("io.balsa.kv.ctl.") && hasOptions(type)
        ? List.of(CONSTRUCTORS, FIELDS, METHODS)
        : List.of();
  }

  private static boolean isPartOfApi(Class<?> type) {
    return is(type, Message.class, Message.Builder.class, ProtocolMessageEnum.class)
        && type.getPackageName().matches("io[.]balsa[.]kv[.]proto([.](admin|election|lock))?");
  }

  private static boolean is(Class<?> type, Class<?>... supertypes) {
    return Stream.of(supertypes).anyMatch(supertype -> supertype.isAssignableFrom(type));
  }

  /** picocli creates commands and groups of options, sets their fields and calls their methods. */
  private static boolean hasOptions(Class<?> type) {
    return Stream.of(
            new AnnotatedElement[] {type}, type.getDeclaredFields(), type.getDeclaredMethods())
        .<AnnotatedElement>flatMap(Stream::of)
        .flatMap(element -> Stream.of(element.getDeclaredAnnotations()))
        .anyMatch(
            annotation -> annotation.annotationType().getDeclaringClass() == CommandLine.class);
  }

  private Stream<Class<?>> ourTypes() {
    return ourFiles.stream()
        .filter(name -> name.endsWith(".class"))
        .map(name -> load(name.replace(".class", "").replace('/', '.')));
  }

  private Stream<String> globs() {
    return entries("resources").map(entry -> entry.get("glob").getAsString());
  }

  private static PathMatcher matcher(String glob) {
    return FileSystems.getDefault().getPathMatcher("glob:" + glob);
  }

  private Stream<JsonObject> entries(String section) {
    return metadata.getAsJsonArray(section).asList().stream().map(JsonElement::getAsJsonObject);
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name, false, LOADER);
    } catch (ClassNotFoundException e) {
      throw new AssertionError("the metadata contains a type that doesn't exist: " + name, e);
    }
  }
}
