package io.balsa.examples.chaos.cluster;

import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The part of a member's log that its latest process has written. All processes of a member append to the same file.
 *
 * @param start the size of the file in bytes before the process started
 */
record ProcessLog(Path file, long start) {
  /** Returns the log of the process that starts next. */
  static ProcessLog atEndOf(Path file) {
    return new ProcessLog(file, file.toFile().length());
  }

  /** Returns the first line that contains a match of the pattern. */
  Optional<String> find(Pattern pattern) {
    return Trees.unchecked(this::read).lines().filter(pattern.asPredicate()).findFirst();
  }

  private String read() throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(start);
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
