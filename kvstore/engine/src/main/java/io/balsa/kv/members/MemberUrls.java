package io.balsa.kv.members;

import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.UsageException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/** Parses the URLs of members in flags and requests. Each URL has a host and a port. */
public final class MemberUrls {
  private static final int PEER_URLS_MAX = 16;

  /** Enough for the longest host name. */
  private static final int URL_LENGTH_MAX = 300;

  private MemberUrls() {}

  /** Parses one or more URLs. Throws a {@link UsageException} if any of them isn't {@code http(s)://host:port}. */
  public static List<URI> parse(String flag, String text) {
    List<URI> urls =
        Arrays.stream(text.split(","))
            .map(String::strip)
            .filter(url -> !url.isEmpty())
            .map(url -> parseOne(flag, url))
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
    boolean hasScheme = "http".equals(url.getScheme()) || isTls(url);
    boolean hasPath = url.getPath() != null && !url.getPath().isEmpty();
    if (!hasScheme || HostAndPort.find(url).isEmpty() || hasPath) {
      throw new UsageException(
          "--" + flag + ": '" + text + "' isn't of the form http://host:port or https://host:port");
    }
    return url;
  }

  /**
   * Returns the peer URLs of a request, distinct and sorted.
   *
   * @throws io.balsa.kv.api.KvException unless there are 1 to 16 URLs of the form {@code http(s)://host:port}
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
        && urls.stream().allMatch(MemberUrls::isPeerUrl);
  }

  private static boolean isPeerUrl(String text) {
    try {
      URI url = parseOne("peer-urls", text);
      return text.length() <= URL_LENGTH_MAX
          && url.getQuery() == null
          && url.getRawFragment() == null
          && HostAndPort.of(url).port() > 0;
    } catch (UsageException e) {
      return false;
    }
  }

  public static boolean isTls(URI url) {
    return "https".equals(url.getScheme());
  }

  /** Returns the address to listen on, which is unresolved if DNS doesn't know the host name. May block on DNS. */
  public static InetSocketAddress address(URI url) {
    HostAndPort address = HostAndPort.of(url);
    return new InetSocketAddress(address.host(), address.port());
  }

  /** Returns an address to connect to, without resolving its name. */
  public static InetSocketAddress unresolvedAddress(URI url) {
    return HostAndPort.of(url).unresolved();
  }

  /** Whether the host is a wildcard, which is valid for listening but not for connecting. */
  public static boolean isWildcard(URI url) {
    String host = HostAndPort.of(url).host();
    return host.equals("0.0.0.0") || host.equals("::");
  }

  /** Whether the host is a loopback address. Checks only the text and doesn't resolve names. */
  public static boolean isLoopback(URI url) {
    String host = HostAndPort.of(url).host();
    return host.equals("localhost") || host.startsWith("127.") || host.equals("::1");
  }

  public static List<String> texts(List<URI> urls) {
    return urls.stream().map(URI::toString).toList();
  }
}
