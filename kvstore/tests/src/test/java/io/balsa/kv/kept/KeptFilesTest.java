package io.balsa.kv.kept;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that no recorded file has been changed, removed or added. */
final class KeptFilesTest {
  @Test
  void eachReleaseHasItsChecksum() throws IOException {
    Map<String, String> found = new TreeMap<>();
    try (Stream<Path> releases = Files.list(Kept.ROOT)) {
      for (Path release : releases.toList()) {
        found.put(String.valueOf(release.getFileName()), checksum(release));
      }
    }
    assertThat(found)
        .as("users have this data, so restore the files. Only add a new release to Kept.CHECKSUMS")
        .isEqualTo(Kept.CHECKSUMS);
  }

  private static String checksum(Path release) throws IOException {
    Hasher hasher = Hashing.sha256().newHasher();
    try (Stream<Path> files = Files.walk(release)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        hasher.putString(release.relativize(file) + "\n" + Files.size(file) + "\n", UTF_8);
        hasher.putBytes(Files.readAllBytes(file));
      }
    }
    return hasher.hash().toString();
  }
}
