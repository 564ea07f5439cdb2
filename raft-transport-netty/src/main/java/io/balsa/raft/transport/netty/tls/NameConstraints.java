package io.balsa.raft.transport.netty.tls;

import io.netty.util.NetUtil;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The names for which a CA may issue certificates (RFC 5280 §4.2.1.10). As in Go, they restrict only subject alternative
 * names. Malformed names cause an {@link IllegalArgumentException}.
 */
record NameConstraints(List<Der> permitted, List<Der> excluded) {
  // The tags of the kinds of names.
  private static final int EMAIL = 0x81;
  private static final int DNS = 0x82;
  private static final int URL = 0x86;
  private static final int IP = 0x87;

  static NameConstraints parse(Der extension) {
    return new NameConstraints(
        subtrees(extension, Der.FIRST_OPTION), subtrees(extension, Der.FIRST_OPTION + 1));
  }

  private static List<Der> subtrees(Der extension, int tag) {
    return extension.children().stream()
        .filter(part -> part.tag() == tag)
        .flatMap(part -> part.children().stream())
        .map(subtree -> subtree.child(0))
        .toList();
  }

  static boolean isKnownKind(Der name) {
    return Set.of(EMAIL, DNS, URL, IP).contains(name.tag());
  }

  boolean hasOnlyKnownKinds() {
    return permitted.stream().allMatch(NameConstraints::isKnownKind)
        && excluded.stream().allMatch(NameConstraints::isKnownKind);
  }

  boolean allows(Der name) {
    if (!isKnownKind(name)) {
      return true;
    }
    List<Der> required = permitted.stream().filter(tree -> tree.tag() == name.tag()).toList();
    return (required.isEmpty() || required.stream().anyMatch(tree -> contains(tree, name)))
        && excluded.stream()
            .filter(tree -> tree.tag() == name.tag())
            .noneMatch(tree -> contains(tree, name) || isWildcardFor(name, tree));
  }

  private static boolean isWildcardFor(Der name, Der tree) {
    return name.tag() == DNS && text(name).equalsIgnoreCase(text(tree).replaceFirst("^[^.]*", "*"));
  }

  private static boolean contains(Der tree, Der name) {
    if (name.tag() == IP) {
      return isInNetwork(name.content().toByteArray(), tree.content().toByteArray());
    }
    String domain = text(tree);
    String text = text(name);
    if (name.tag() == EMAIL) {
      int hostAt = text.lastIndexOf('@') + 1;
      return domain.contains("@")
          ? domain.equalsIgnoreCase(text) && domain.startsWith(text.substring(0, hostAt))
          : isInDomain(text.substring(hostAt), domain);
    }
    return isInDomain(name.tag() == URL ? hostOf(text) : text, domain);
  }

  private static String hostOf(String url) {
    String host = URI.create(url).getHost();
    if (host == null || NetUtil.createByteArrayFromIpAddressString(host) != null) {
      throw new IllegalArgumentException(url + " has no host name");
    }
    return host;
  }

  /** Returns whether the host is the domain or one of its subdomains. A domain with a leading dot matches only subdomains. */
  private static boolean isInDomain(String host, String domain) {
    if (("." + host + ".").contains("..")) {
      throw new IllegalArgumentException("the name " + host + " has an empty label");
    }
    String suffix = domain.isEmpty() || domain.startsWith(".") ? domain : "." + domain;
    return host.equalsIgnoreCase(domain)
        || host.toLowerCase(Locale.ROOT).endsWith(suffix.toLowerCase(Locale.ROOT));
  }

  /** @param network an address, followed by its mask */
  private static boolean isInNetwork(byte[] address, byte[] network) {
    if (address.length > 4 && NetUtil.bytesToIpAddress(address).startsWith("::ffff:")) {
      throw new IllegalArgumentException("an IPv4 address is written as an IPv6 address");
    }
    boolean matches = network.length == 2 * address.length;
    for (int i = 0; matches && i < address.length; i++) {
      matches = ((address[i] ^ network[i]) & network[address.length + i]) == 0;
    }
    return matches;
  }

  private static String text(Der name) {
    return new String(name.content().toByteArray(), StandardCharsets.US_ASCII);
  }
}
