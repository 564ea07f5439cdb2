package io.balsa.kv.members;

import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.UnixUrl;
import io.balsa.kv.model.UsageException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnixDomainSocketAddress;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Parses the URLs of members in flags and requests. Each URL has a host and a port, or is a {@link UnixUrl}. */
public final class MemberUrls {
  private static final int PEER_URLS_MAX = 16;

  /** The maximum length of a URL, enough for the longest host name. */
  private static final int URL_LENGTH_MAX = 300;

  /** The limit of an endpoint in Raft's membership. */
  static final int ENDPOINT_LENGTH_MAX = 1000;

  private MemberUrls() {}

  /** Parses one or more URLs. Throws a {@link UsageException} if any of them is malformed. */
  public static List<URI> parse(String flag, String text) {
    List<URI> urls =
        Arrays.stream(text.split(","))
            .map(String::strip)
            .filter(url -> !url.isEmpty())
            .map(url -> parseOne(flag, url))
            .distinct()
            .toList();
    if (urls.isEmpty()) {
      throw new UsageException("--" + flag + " needs at least one URL");
    }
    return urls;
  }

  private static URI parseOne(String flag, String text) {
    URI url;
    try {
      url = new URI(text);
    } catch (URISyntaxException e) {
      throw new UsageException("--" + flag + ": '" + text + "' isn't a URL");
    }
    if (unix(url).isPresent() && !url.isOpaque()) {
      return url;
    }
    boolean hasScheme = text.matches("https?:.*");
    boolean hasPath = url.getPath() != null && !url.getPath().isEmpty();
    if (!hasScheme || HostAndPort.find(url).isEmpty() || hasPath) {
      throw new UsageException(
          "--"
              + flag
              + ": '"
              + text
              + "' isn't of the form http://host:port, https://host:port or unix(s)://path");
    }
    return url;
  }

  /**
   * Returns the peer URLs of a request, distinct and sorted.
   *
   * @throws io.balsa.kv.api.KvException unless there are 1 to 16 valid URLs
   */
  static List<String> ofRequest(Collection<String> urls) {
    if (!arePeerUrls(urls)) {
      throw KvError.MEMBER_BAD_URLS.exception();
    }
    return urls.stream().distinct().sorted().toList();
  }

  static boolean arePeerUrls(Collection<String> urls) {
    return !urls.isEmpty()
        && urls.size() <= PEER_URLS_MAX
        && String.join(",", urls).length() <= ENDPOINT_LENGTH_MAX
        && urls.stream().allMatch(MemberUrls::isPeerUrl);
  }

  private static boolean isPeerUrl(String text) {
    try {
      URI url = parseOne("peer-urls", text);
      return text.length() <= URL_LENGTH_MAX
          && url.getQuery() == null
          && url.getRawFragment() == null
          && !text.contains(",")
          && (unix(url).isPresent() || hasFixedPort(url));
    } catch (UsageException e) {
      return false;
    }
  }

  public static boolean isTls(URI url) {
    return "https".equals(url.getScheme()) || "unixs".equals(url.getScheme());
  }

  private static Optional<UnixUrl> unix(URI url) {
    return UnixUrl.parse(url.toString());
  }

  /** Whether the URL has a TCP port other than 0. */
  public static boolean hasFixedPort(URI url) {
    return unix(url).isEmpty() && HostAndPort.of(url).port() > 0;
  }

  /** Returns the name for which the server's certificate must be valid. */
  public static String host(URI url) {
    return unix(url).map(UnixUrl::host).orElseGet(() -> HostAndPort.of(url).host());
  }

  /** Returns the URLs as one comma-separated string, as Raft's transport expects them. */
  public static String endpoint(List<URI> urls) {
    return urls.stream()
        .map(url ->
            unix(url).isPresent() ? url.toString() : url.getScheme() + "://" + HostAndPort.of(url))
        .collect(Collectors.joining(","));
  }

  /** Returns the address to listen on, which is unresolved if DNS doesn't know the host name. May block on DNS. */
  public static SocketAddress address(URI url) {
    Optional<UnixUrl> unix = unix(url);
    if (unix.isPresent()) {
      return UnixDomainSocketAddress.of(unix.get().file());
    }
    HostAndPort address = HostAndPort.of(url);
    return new InetSocketAddress(address.host(), address.port());
  }

  /** Returns an address to connect to, without resolving its name. */
  public static InetSocketAddress unresolvedAddress(URI url) {
    return HostAndPort.of(url).unresolved();
  }

  /** Whether the host is a wildcard, which is valid for listening but not for connecting. */
  public static boolean isWildcard(URI url) {
    String host = host(url);
    return unix(url).isEmpty() && (host.equals("0.0.0.0") || host.equals("::"));
  }

  /** Whether only this host can reach the URL. Checks only the text and doesn't resolve names. */
  public static boolean isLoopback(URI url) {
    String host = host(url);
    return unix(url).isPresent()
        || host.equals("localhost")
        || host.startsWith("127.")
        || host.equals("::1");
  }

  public static List<String> texts(List<URI> urls) {
    return urls.stream().map(URI::toString).toList();
  }
}
