package io.balsa.kv.daemon.s3;

import com.google.common.net.InetAddresses;
import io.balsa.kv.api.HostAndPort;
import java.math.BigInteger;
import java.net.URI;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Chooses the proxy for a URL from the environment, as curl and Go do. The SDK reads HTTP_PROXY even for https. Stateless. */
final class Proxies {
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
    return HostAndPort.find(url).or(() -> HostAndPort.parse(url.getRawAuthority() + ":" + port));
  }

  private static Optional<String> variable(String name, Map<String, String> environment) {
    return Stream.of(name, name.toUpperCase(Locale.ROOT))
        .map(environment::get)
        .filter(value -> value != null && !value.isBlank())
        .findFirst();
  }

  /** A pattern is {@code *}, a network, or a host or domain with an optional port. */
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
    if (network.length != 2
        || !network[1].matches("\\d{1,3}")
        || !InetAddresses.isInetAddress(network[0])
        || !InetAddresses.isInetAddress(host)) {
      return false;
    }
    byte[] address = InetAddresses.forString(host).getAddress();
    byte[] base = InetAddresses.forString(network[0]).getAddress();
    int hostBits = Byte.SIZE * base.length - Integer.parseInt(network[1]);
    return address.length == base.length
        && new BigInteger(1, address).xor(new BigInteger(1, base)).bitLength() <= hostBits;
  }
}
