package io.balsa.kv.http.console;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.GZIPOutputStream;

/**
 * A static file of the console.
 *
 * @param tag changes with the content, for the ETag header
 */
record ConsoleFile(String contentType, String tag, byte[] content, byte[] compressed) {
  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "svg", "image/svg+xml");

  /** A path without dots except before the suffix, so that it can't leave the console's directory. */
  private static final Pattern PATH = Pattern.compile("(?:[a-z-]+/)?[a-z-]+\\.([a-z]+)");

  /** Reads a file; empty if there is none at this path. */
  static Optional<ConsoleFile> read(String path) {
    Matcher name = PATH.matcher(path);
    if (!name.matches() || !TYPES.containsKey(name.group(1))) {
      return Optional.empty();
    }
    try (InputStream in = ConsoleFile.class.getResourceAsStream("web/" + path)) {
      return in == null
          ? Optional.empty()
          : Optional.of(of(TYPES.get(name.group(1)), in.readAllBytes()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ConsoleFile of(String contentType, byte[] content) throws IOException {
    CRC32 checksum = new CRC32();
    checksum.update(content);
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
      gzip.write(content);
    }
    String tag = "\"%08x-%x\"".formatted(checksum.getValue(), content.length);
    return new ConsoleFile(contentType, tag, content, compressed.toByteArray());
  }
}
