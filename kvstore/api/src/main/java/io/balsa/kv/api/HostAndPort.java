package io.balsa.kv.api;

import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and the port of a URL. Accepts host names with an underscore, which container tools generate and for which
 * {@link URI#getHost} returns null. Immutable.
 *
 * @param host a host name or an IP address, without the brackets of an IPv6 address
 */
public record HostAndPort(String host, int port) {
  private static final Pattern FORM =
      Pattern.compile("(?:\\[([0-9A-Fa-f:.]+(?:%[^\\]]+)?)]|([^\\s:/?#@\\[\\]%]+)):([0-9]{1,5})");
  private static final int PORT_MAX = 65535;

  /** Parses {@code host:port}; empty if the text has another form. */
  public static Optional<HostAndPort> parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches() || Integer.parseInt(parts.group(3)) > PORT_MAX) {
      return Optional.empty();
    }
    String host = parts.group(1) == null ? parts.group(2) : parts.group(1);
    return Optional.of(new HostAndPort(host, Integer.parseInt(parts.group(3))));
  }

  /** Returns the host and port of a URL; empty if one is missing, or if the URL contains user information. */
  public static Optional<HostAndPort> find(URI url) {
    return Optional.ofNullable(url.getRawAuthority()).flatMap(HostAndPort::parse);
  }

  /** Like {@link #find}, but throws an {@link IllegalArgumentException} if the host or the port is missing. */
  public static HostAndPort of(URI url) {
    return find(url)
        .orElseThrow(() -> new IllegalArgumentException("'" + url + "' has no host or no port"));
  }

  /** Returns an address to connect to, without resolving the host name. */
  public InetSocketAddress unresolved() {
    return InetSocketAddress.createUnresolved(host, port);
  }

  /** Returns {@code host:port}, with brackets around an IPv6 address. */
  @Override
  public String toString() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
