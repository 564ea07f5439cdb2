package io.balsa.raft.transport.netty;

import io.balsa.raft.model.NodeId;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses and formats endpoints; see {@link NettyTransport#setEndpoint}.
 */
final class Endpoint {
  private static final int PORT_MAX = 65_535;
  private static final Pattern FORM =
      Pattern.compile("(?:https?://)?(\\[[0-9A-Fa-f:.%\\w]+]|[^=:\\s\\[\\]/]+):(\\d{1,5})");

  private Endpoint() {}

  /** Returns the unresolved address of an endpoint with a single TCP address. Throws an {@link IllegalArgumentException} if the endpoint is malformed. */
  static InetSocketAddress parse(String endpoint) {
    Matcher parts = FORM.matcher(endpoint);
    int port = parts.matches() ? Integer.parseInt(parts.group(2)) : -1;
    int portMin = endpoint.contains("://") ? 0 : 1; // A URL may be one to listen on.
    if (port < portMin || port > PORT_MAX) {
      throw new IllegalArgumentException(
          "the endpoint must have the form host:port, but is \"" + endpoint + '"');
    }
    String host = parts.group(1);
    return InetSocketAddress.createUnresolved(
        host.startsWith("[") ? host.substring(1, host.length() - 1) : host, port);
  }

  /** Returns the addresses, unresolved. Throws an {@link IllegalArgumentException} if one is malformed. */
  static List<Address> addresses(String endpoint) {
    return Stream.of(endpoint.split(",", -1)).map(Endpoint::address).toList();
  }

  static Address address(String text) {
    if (text.matches("unixs?:/.+")) {
      String path = URI.create(text).getSchemeSpecificPart().replaceFirst("^//", "");
      return new Address(UnixDomainSocketAddress.of(path), Optional.of(text.startsWith("unixs")));
    }
    return new Address(parse(text), usesTls(text));
  }

  /** Parses the addresses of an endpoint. Returns empty if it is malformed. */
  static Optional<List<Address>> find(String endpoint) {
    try {
      return Optional.of(addresses(endpoint));
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  /** Returns whether the endpoint asks for TLS; empty if it has no scheme. */
  private static Optional<Boolean> usesTls(String endpoint) {
    return endpoint.contains("://") ? Optional.of(endpoint.startsWith("https")) : Optional.empty();
  }

  /** Parses a list such as {@code n1=host:port,n2=host:port}; see {@link NettyTransport#parseAddresses}. */
  static SortedMap<NodeId, InetSocketAddress> parseAll(String list) {
    SortedMap<NodeId, InetSocketAddress> addresses = new TreeMap<>();
    for (String item : list.split(",", -1)) {
      int separator = item.indexOf('=');
      if (separator < 0) {
        throw new IllegalArgumentException(
            "the addresses must have the form n1=host:port,n2=host:port, but are \"" + list + '"');
      }
      NodeId node = NodeId.of(item.substring(0, separator).trim());
      if (addresses.put(node, parse(item.substring(separator + 1).trim())) != null) {
        throw new IllegalArgumentException(node + " occurs twice in \"" + list + '"');
      }
    }
    return addresses;
  }

  /** Returns the address as {@code host:port}, whether it is resolved or not. */
  static String format(InetSocketAddress address) {
    String host = address.getHostString();
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
  }
}
