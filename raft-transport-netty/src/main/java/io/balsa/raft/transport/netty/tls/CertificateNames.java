package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.Internal;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads the names for which a certificate is valid. */
@Internal
public final class CertificateNames {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;
  private static final int DESCRIPTION_MAX = 200;

  /** The object identifier 2.5.4.3. */
  private static final Der COMMON_NAME = Der.parse(new byte[] {6, 3, 0x55, 4, 3});

  private CertificateNames() {}

  /** Returns the subject's common name (CN), or the last one if there are several, as Go and etcd do. */
  public static Optional<String> commonName(X509Certificate certificate) {
    try {
      return ParsedCertificate.subjectOf(certificate).children().stream()
          .flatMap(part -> part.children().stream())
          .filter(attribute -> attribute.child(0).equals(COMMON_NAME))
          .reduce((earlier, later) -> later)
          .flatMap(attribute -> text(attribute.child(1)));
    } catch (CertificateException | IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  /** Decodes a string; empty if it is malformed, so that different names never yield the same replacement characters. */
  private static Optional<String> text(Der string) {
    Charset charset =
        switch (string.tag()) {
          case 0x0c -> StandardCharsets.UTF_8;
          case 0x12, 0x13, 0x16 -> StandardCharsets.US_ASCII; // numeric, printable, IA5
          case 0x14 -> StandardCharsets.ISO_8859_1; // T61
          case 0x1e -> StandardCharsets.UTF_16BE; // BMP
          default -> null;
        };
    try {
      return charset == null
          ? Optional.empty()
          : Optional.of(charset.newDecoder().decode(string.content().asByteBuffer()).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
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
