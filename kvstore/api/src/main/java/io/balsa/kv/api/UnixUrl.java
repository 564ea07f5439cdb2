package io.balsa.kv.api;

import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The URL of a Unix socket: {@code unix://} or {@code unixs://}, and an absolute or relative path. As in etcd,
 * {@code unix://localhost:2379} is the file {@code localhost:2379} in the working directory. Immutable.
 */
public record UnixUrl(Path file) {
  /** Returns empty for other schemes and malformed URLs. Also accepts gRPC's form {@code unix:path}. */
  public static Optional<UnixUrl> parse(String url) {
    if (!url.matches("unixs?:[^?#]*[^?#/]")) {
      return Optional.empty();
    }
    try {
      String path = URI.create(url).getSchemeSpecificPart().replaceFirst("^//", "");
      return Optional.of(new UnixUrl(Path.of(path)));
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  /** Returns the file's name, which takes the place of {@code host:port}. */
  public String authority() {
    return String.valueOf(file.getFileName());
  }

  /** Returns the name for which the server's certificate must be valid. */
  public String host() {
    return HostAndPort.parse(authority()).map(HostAndPort::host).orElse(authority());
  }
}
