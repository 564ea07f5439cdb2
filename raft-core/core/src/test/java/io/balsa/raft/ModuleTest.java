package io.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.module.ModuleDescriptor;
import java.lang.reflect.Modifier;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;

/** The exported API of the module, and its use from the module path. */
final class ModuleTest {
  private static final int PUBLIC_TYPES_MAX = 60;
  private static final Path CLASSES = locationOf(RaftNode.class);
  private static final Path API = CLASSES.resolve("../../api.txt").normalize();

  /** {@code ./mvnw -Pfix verify} rewrites the file, so that its diff shows changes of the public API. */
  @Test
  void publicTypesMatchApiFile() throws IOException {
    List<String> types = publicTypes();
    assertThat(types).hasSizeLessThanOrEqualTo(PUBLIC_TYPES_MAX);
    if (Boolean.getBoolean("scenario.rewrite")) {
      Files.write(API, types);
    }
    assertThat(types).isEqualTo(Files.readAllLines(API));
  }

  private static List<String> publicTypes() throws IOException {
    ModuleDescriptor module;
    try (InputStream in = Files.newInputStream(CLASSES.resolve("module-info.class"))) {
      module = ModuleDescriptor.read(in);
    }
    return module.exports().stream()
        .filter(exported -> !exported.isQualified())
        .flatMap(exported -> publicTypes(exported.source()))
        .sorted()
        .toList();
  }

  private static Stream<String> publicTypes(String packageName) {
    try (Stream<Path> files = Files.list(CLASSES.resolve(packageName.replace('.', '/')))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".class") && !name.contains("$"))
          .map(name -> packageName + "." + name.substring(0, name.length() - ".class".length()))
          .filter(ModuleTest::isPublic)
          .toList()
          .stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isPublic(String name) {
    try {
      return Modifier.isPublic(
          Class.forName(name, false, ModuleTest.class.getClassLoader()).getModifiers());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  @Timeout(60)
  void nodeRunsFromModulePath() throws Exception {
    Process process =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--module-path",
                CLASSES + File.pathSeparator + locationOf(Logger.class),
                "--add-modules",
                "io.balsa.raft",
                "--class-path",
                locationOf(ModuleTest.class).toString(),
                "io.balsa.raft.modulepath.SingleNode")
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).isZero();
    assertThat(output).isEqualToIgnoringNewLines("io.balsa.raft: hello");
  }

  private static Path locationOf(Class<?> type) {
    try {
      return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }
}
