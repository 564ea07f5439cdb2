package io.balsa.raft.transport.netty.tls;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.Nullable;

/** Reads the names for which a certificate is valid. */
public final class CertificateNames {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;
  private static final int DESCRIPTION_MAX = 200;

  private CertificateNames() {}

  /** Returns the subject's common name (CN), or the last one if there are several, as Go and etcd do. */
  public static Optional<String> commonName(X509Certificate certificate) {
    Optional<String> name = Optional.empty();
    try {
      for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        @Nullable Attribute commonName = part.toAttributes().get("CN");
        if (commonName != null && commonName.get() instanceof String text) {
          name = Optional.of(text);
        }
      }
    } catch (InvalidNameException e) {
      return Optional.empty();
    } catch (NamingException e) {
      throw new IllegalStateException("can't read the common name of a certificate", e);
    }
    return name;
  }

  /**
   * Returns whether the certificate is valid for a host name or IP address. Only its subject alternative names count,
   * as in current browsers and in Go. Host names may contain underscores, which container platforms generate.
   */
  public static boolean isValidFor(X509Certificate certificate, String host) {
    @Nullable InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    return address == null
        ? dnsNames(certificate).stream().anyMatch(pattern -> matches(pattern, host))
        : ipAddresses(certificate).contains(address);
  }

  /** Returns the DNS names, which may start with {@code *.}. */
  public static List<String> dnsNames(X509Certificate certificate) {
    return alternativeNames(certificate, DNS_NAME);
  }

  public static List<InetAddress> ipAddresses(X509Certificate certificate) {
    return alternativeNames(certificate, IP_ADDRESS).stream()
        .map(NetUtil::createInetAddressFromIpAddressString)
        .toList();
  }

  private static List<String> alternativeNames(X509Certificate certificate, int type) {
    try {
      @Nullable Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null
          ? List.of()
          : names.stream()
              .filter(name -> name.get(0).equals(type))
              .map(name -> String.valueOf(name.get(1)))
              .toList();
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }

  /** Compares a host name with a DNS name in which {@code *} may stand for the whole first label. */
  private static boolean matches(String pattern, String host) {
    String[] expected = host.endsWith(".") ? labels(pattern) : pattern.split("\\.", -1);
    String[] actual = labels(host);
    if (expected.length != actual.length) {
      return false;
    }
    boolean wildcard = expected[0].equals("*") && expected.length > 1;
    for (int i = wildcard ? 1 : 0; i < expected.length; i++) {
      if (expected[i].isEmpty() || !expected[i].equalsIgnoreCase(actual[i])) {
        return false;
      }
    }
    return !actual[0].isEmpty();
  }

  /** Splits a host name. A trailing dot, which marks an absolute name, is ignored. */
  private static String[] labels(String name) {
    String relative = name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    return relative.split("\\.", -1);
  }

  /** Describes a certificate for a log line, with at most 500 printable characters. */
  public static String describe(X509Certificate certificate) {
    return "certificate "
        + printable(certificate.getSubjectX500Principal().getName())
        + " (serial "
        + printable(certificate.getSerialNumber().toString(16))
        + ")";
  }

  /** Makes text from an untrusted host safe for the log: one line of limited length. */
  static String printable(String text) {
    String start = text.substring(0, Math.min(text.length(), DESCRIPTION_MAX));
    return start.replaceAll("[^\\x20-\\x7e]", "?");
  }

  /** Describes the names for which a certificate is valid, for a log line. */
  static String describeNames(X509Certificate certificate) {
    List<String> names =
        List.of(DNS_NAME, IP_ADDRESS).stream()
            .flatMap(type -> alternativeNames(certificate, type).stream())
            .toList();
    return names.isEmpty() ? "no host" : printable(Arrays.toString(names.toArray()));
  }
}
