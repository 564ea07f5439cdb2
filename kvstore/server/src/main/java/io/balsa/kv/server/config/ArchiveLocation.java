package io.balsa.kv.server.config;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.directory.ArchiveDirectory;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;

/** Turns a URL and a key file into an archive, for members and for {@code balsactl}. Stateless. */
public final class ArchiveLocation {
  private static final int KEY_BYTES = 32;
  private static final int KEY_FILE_BYTES_MAX = 1024;

  /** The error for an invalid archive URL. It doesn't repeat the URL, which may contain a secret by mistake. */
  private static final String INVALID_URL =
      "the URL of a backup must be file:///DIRECTORY or s3://BUCKET/PREFIX";

  private ArchiveLocation() {}

  /**
   * Reads the key, but doesn't access the archive yet.
   *
   * @throws UsageException if the URL or the key is invalid
   */
  public static Archive open(String url, Optional<Path> keyFile) {
    return open(store(url), keyFile);
  }

  static Archive open(ObjectStore store, Optional<Path> keyFile) {
    return new Archive(store, keyFile.map(ArchiveLocation::readKey));
  }

  static ObjectStore store(String url) {
    try {
      URI uri = URI.create(url);
      return switch (String.valueOf(uri.getScheme())) {
        case "file" -> new ArchiveDirectory(Path.of(uri));
        case "s3" -> ProgramFeatures.neededBy("balsa-backup-url=s3://").s3(uri);
        default -> throw new UsageException(INVALID_URL);
      };
    } catch (IllegalArgumentException e) {
      throw new UsageException(INVALID_URL);
    }
  }

  private static Bytes readKey(Path file) {
    byte[] content;
    try (InputStream in = Files.newInputStream(file)) {
      content = in.readNBytes(KEY_FILE_BYTES_MAX);
    } catch (IOException e) {
      throw new UsageException("can't read the backup's key file: " + e);
    }
    String text = new String(content, StandardCharsets.ISO_8859_1).strip();
    if (text.matches("\\p{XDigit}{64}")) {
      return Bytes.wrap(HexFormat.of().parseHex(text));
    } else if (text.matches("[\\p{Alnum}+/]{43}=")) {
      return Bytes.wrap(Base64.getDecoder().decode(text));
    } else if (content.length == KEY_BYTES) {
      return Bytes.wrap(content);
    }
    throw new UsageException(
        "the backup's key file %s must contain 32 random bytes, raw or as hex or base64: create it with 'openssl rand -hex 32'"
            .formatted(file));
  }
}
