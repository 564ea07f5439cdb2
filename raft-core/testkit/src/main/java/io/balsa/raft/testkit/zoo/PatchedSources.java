package io.balsa.raft.testkit.zoo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads the sources of raft-core and of the test kit. The system property {@code balsa.home} names the repository's root. Without
 * it, the working directory must be the root or a module's directory.
 */
final class PatchedSources {
  private PatchedSources() {}

  /** Returns the patched text of each file that the bug changes, by the file's path below {@code io/balsa/raft}. */
  static Map<String, String> patched(CoreBug bug) {
    Map<String, String> patched = new TreeMap<>();
    for (CoreBug.Edit edit : bug.edits()) {
      patched.merge(
          edit.file(), edit.applyTo(read(edit.file())), (before, again) -> edit.applyTo(before));
    }
    return patched;
  }

  private static String read(String file) {
    Path path =
        Stream.of(System.getProperty("balsa.home", "."), "..", "../..")
            .flatMap(
                root ->
                    Stream.of("raft-core/core", "raft-core/testkit")
                        .map(module -> Path.of(root, module)))
            .map(module -> module.resolve("src/main/java/io/balsa/raft").resolve(file))
            .filter(Files::exists)
            .findFirst()
            .orElseThrow(
                () ->
                    new IllegalStateException(
                        "can't find the source file "
                            + file
                            + "; set -Dbalsa.home to the repository's root"));
    try {
      return Files.readString(path);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
