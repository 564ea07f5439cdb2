package io.balsa.raft.s3;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Chooses the proxy for a URL from the environment, as curl and Go do. The SDK reads HTTP_PROXY even for https. Stateless. */
final class Proxies {
  /** Accepts the underscores of containers' names, for which {@link URI#getHost} returns null. */
  private static final Pattern AUTHORITY = Pattern.compile("(\\[[^\\]@]+]|[^:@]+)(?::(\\d{1,5}))?");

  private static final String OCTET = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
  private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");

  /** @param host with the brackets of an IPv6 address */
  record HostAndPort(String host, int port) {}

  private Proxies() {}

  static Optional<URI> choose(URI target, Map<String, String> environment) {
    boolean isExempt =
        Arrays.stream(variable("no_proxy", environment).orElse("").split("[,\\s]+", -1))
            .anyMatch(pattern -> matches(pattern.toLowerCase(Locale.ROOT), target));
    return variable(target.getScheme() + "_proxy", environment)
        .filter(proxy -> !isExempt)
        .map(proxy -> URI.create(proxy.contains("://") ? proxy : "http://" + proxy));
  }

  /** Returns the host and the port, or the scheme's default port; empty if the URL has a user or no host. */
  static Optional<HostAndPort> address(URI url) {
    int port = "https".equals(url.getScheme()) ? 443 : 80;
    Matcher parts = AUTHORITY.matcher(Objects.toString(url.getRawAuthority(), ""));
    if (!parts.matches()) {
      return Optional.empty();
    }
    return Optional.of(
        new HostAndPort(
            parts.group(1), parts.group(2) == null ? port : Integer.parseInt(parts.group(2))));
  }

  private static Optional<String> variable(String name, Map<String, String> environment) {
    return Stream.of(name, name.toUpperCase(Locale.ROOT))
        .map(environment::get)
        .filter(value -> value != null && !value.isBlank())
        .findFirst();
  }

  /**
   * Returns whether a {@code NO_PROXY} pattern covers the URL. A pattern is {@code *}, a network, or a host or domain with an
   * optional port.
   */
  private static boolean matches(String pattern, URI target) {
    HostAndPort address =
        address(target).orElseThrow(() -> new IllegalArgumentException("an endpoint needs a host"));
    String host = address.host().toLowerCase(Locale.ROOT).replaceAll("[\\[\\]]", "");
    int port = address.port();
    String name = pattern.replaceAll("^\\*?\\.|:" + port + "$|[\\[\\]]", "");
    return pattern.equals("*")
        || (!name.isEmpty() && ("." + host).endsWith("." + name))
        || isInNetwork(host, pattern.split("/", -1));
  }

  private static boolean isInNetwork(String host, String[] network) {
    if (network.length != 2 || !network[1].matches("\\d{1,3}")) {
      return false;
    }
    byte[] address = literal(host);
    byte[] base = literal(network[0]);
    int hostBits = Byte.SIZE * base.length - Integer.parseInt(network[1]);
    return address.length > 0
        && address.length == base.length
        && new BigInteger(1, address).xor(new BigInteger(1, base)).bitLength() <= hostBits;
  }

  /** Returns the bytes of an IP address, and none for other text. Never asks DNS, because brackets enclose only addresses. */
  private static byte[] literal(String text) {
    try {
      return InetAddress.getByName(IPV4.matcher(text).matches() ? text : "[" + text + "]")
          .getAddress();
    } catch (UnknownHostException e) {
      return new byte[0];
    }
  }
}
