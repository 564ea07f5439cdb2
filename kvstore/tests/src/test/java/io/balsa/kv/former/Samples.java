package io.balsa.kv.former;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.model.UnsupportedFormatException.Origin;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** The data of the development build 91e190452; see {@code src/test/resources/former/README.md}. */
final class Samples {
  private static final Path ROOT = Path.of("src/test/resources/former");

  private Samples() {}

  /** Copies a sample into a new directory, and returns it. */
  static Path unzip(String name, Path parent) throws IOException {
    Path target = parent.resolve(name);
    try (FileSystem zip = FileSystems.newFileSystem(ROOT.resolve(name + ".zip"));
        Stream<Path> files = Files.walk(zip.getPath("/"))) {
      for (Path file : files.toList()) {
        Files.copy(file, target.resolve(file.toString().substring(1)));
      }
    }
    return target;
  }

  static List<String> lines(String name) throws IOException {
    return Files.readAllLines(ROOT.resolve(name));
  }

  /** Returns the content of everything in a directory. */
  static Map<Path, ByteBuffer> content(Path dir) throws IOException {
    Map<Path, ByteBuffer> content = new TreeMap<>();
    try (Stream<Path> files = Files.walk(dir)) {
      for (Path file : files.toList()) {
        content.put(
            file,
            ByteBuffer.wrap(Files.isDirectory(file) ? new byte[0] : Files.readAllBytes(file)));
      }
    }
    return content;
  }

  /** Asserts that the entrance refuses data of another version with all these words, and changes nothing in the directory. */
  static void assertRefused(Path dir, Origin origin, ThrowingCallable entrance, String... words)
      throws IOException {
    Map<Path, ByteBuffer> before = content(dir);
    Throwable failure = catchThrowable(entrance);
    assertThat(content(dir)).isEqualTo(before);
    assertThat(failure).hasMessageContainingAll(words).hasMessageNotContaining("damaged");
    assertThat(UnsupportedFormatException.findIn(failure).map(UnsupportedFormatException::origin))
        .contains(origin);
    assertThat(DataCorruptionException.findIn(failure)).isEmpty();
  }

  /** Gives a log or a snapshot store another format number, with a valid checksum. */
  static void stamp(Path store, int format) throws IOException {
    Path file = store.resolve("store");
    String text =
        Files.readString(file)
            .replaceFirst("format \\d+", "format " + format)
            .replaceFirst(", checksum .*\n", "");
    CRC32C checksum = new CRC32C();
    checksum.update(text.getBytes(ISO_8859_1));
    Files.writeString(file, text + ", checksum %08x".formatted(checksum.getValue()) + "\n");
  }

  /** Gives all objects of an unencrypted archive another format number, with valid checksums. */
  static void stampArchive(Path archive, int format) throws IOException {
    try (Stream<Path> files = Files.walk(archive)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        byte[] object = Files.readAllBytes(file);
        int end = object.length - Integer.BYTES;
        object[Integer.BYTES] = (byte) format;
        CRC32C checksum = new CRC32C();
        checksum.update(archive.relativize(file).toString().getBytes(ISO_8859_1));
        checksum.update(object, 0, end);
        Files.write(file, ByteBuffer.wrap(object).putInt(end, (int) checksum.getValue()).array());
      }
    }
  }
}
