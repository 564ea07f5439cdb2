package io.balsa.examples.chaos.bugs;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import javax.tools.ToolProvider;

/**
 * A {@link PlantedBug}'s edits of one source file. The edited class replaces the regular one in this JVM, so production code needs no
 * hook. Nested classes can't be edited.
 *
 * @param className the full name; a name instead of a class literal, which would load the regular class
 * @param edits the replacement of each text, for all of its occurrences
 */
record SourcePatch(String module, String className, Map<String, String> edits) {

  /** @throws IllegalStateException if the source no longer contains one of the texts */
  String editedSource(Path repository) throws IOException {
    Path file = repository.resolve(module + "/src/main/java/" + path() + ".java");
    String source = Files.readString(file);
    for (Map.Entry<String, String> edit : edits.entrySet()) {
      if (!source.contains(edit.getKey())) {
        throw new IllegalStateException(file + " doesn't contain " + edit.getKey());
      }
      source = source.replace(edit.getKey(), edit.getValue());
    }
    return source;
  }

  /** Defines the edited class, which must not be loaded yet. Compiles it unless the cache directory contains it. */
  void apply(Path repository, Path cache) throws IOException, ReflectiveOperationException {
    Path compiled = cache.resolve(className + ".class");
    if (!Files.exists(compiled)) {
      Path work = Files.createTempDirectory(Files.createDirectories(cache), "javac");
      Path source = work.resolve(Path.of(path() + ".java").getFileName());
      // The server's class path lacks the annotations.
      Files.writeString(
          source, editedSource(repository).replaceAll("import org.jspecify.*|@Nullable", ""));
      String[] arguments = {"-proc:none", "-nowarn", "-d", work.toString(), source.toString()};
      if (ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments) != 0) {
        throw new IllegalStateException("can't compile " + source);
      }
      Files.move(work.resolve(path() + ".class"), compiled, StandardCopyOption.ATOMIC_MOVE);
    }
    Class<?> neighbour = Class.forName(className.replaceFirst("\\w+$", "package-info"));
    MethodHandles.privateLookupIn(neighbour, MethodHandles.lookup())
        .defineClass(Files.readAllBytes(compiled));
  }

  private String path() {
    return className.replace('.', '/');
  }
}
