package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.transport.netty.tls.PathRules.Role;
import io.netty.handler.ssl.ResumableX509ExtendedTrustManager;
import java.math.BigInteger;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the certificates of other hosts: their dates, their issuer, revocation, and the names that the settings
 * require. Each refusal has a message for operators. Thread-safe.
 */
final class CertificateVerifier extends X509ExtendedTrustManager
    implements ResumableX509ExtendedTrustManager {
  private final TlsSettings settings;
  private final List<ParsedCertificate> authorities;
  private final Optional<RevocationList> revoked;

  CertificateVerifier(
      TlsSettings settings, List<ParsedCertificate> authorities, Optional<RevocationList> revoked) {
    this.settings = settings;
    this.authorities = authorities;
    this.revoked = revoked;
  }

  /** Verifies the client again when it resumes a TLS session, because its certificate may have expired since. */
  @Override
  public void resumeClientTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    check(chain, Role.CLIENT);
  }

  @Override
  public void resumeServerTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    checkServer(chain, hostOf(engine));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain, Role.CLIENT);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    checkServer(chain, null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkServer(
        chain,
        socket instanceof SSLSocket secure ? secure.getHandshakeSession().getPeerHost() : null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkServer(chain, hostOf(engine));
  }

  /**
   * Returns the peer's host name without a port. If the name contains an underscore, gRPC passes {@code host:port} as the host,
   * and -1 as the port.
   */
  private static @Nullable String hostOf(SSLEngine engine) {
    @Nullable String host = engine.getPeerHost();
    return host == null || engine.getPeerPort() >= 0
        ? host
        : host.replaceFirst("^([^:]+):[0-9]+$", "$1");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.stream()
        .map(ParsedCertificate::forHandshake)
        .toArray(X509Certificate[]::new);
  }

  /** Verifies a server's certificate and host name. Compares the name itself, because the JDK refuses names with an underscore. */
  private void checkServer(X509Certificate[] chain, @Nullable String host)
      throws CertificateException {
    X509Certificate certificate = check(chain, Role.SERVER);
    if (!settings.hostNamesVerified) {
      return;
    }
    if (host == null) {
      throw Refusal.REJECTED.of(
          certificate, "can't be verified: the expected host name is unknown");
    }
    if (!CertificateNames.isValidFor(certificate, host)) {
      throw Refusal.REJECTED.of(
          certificate,
          "isn't valid for "
              + host
              + ", only for "
              + CertificateNames.describeNames(certificate)
              + " (subject alternative names)");
    }
  }

  /** Verifies the chain that the other host has presented, and returns its leaf certificate. */
  private X509Certificate check(X509Certificate[] chain, Role role) throws CertificateException {
    List<ParsedCertificate> presented = new ArrayList<>();
    for (X509Certificate certificate : chain) {
      presented.add(ParsedCertificate.of(certificate));
    }
    X509Certificate own = presented.get(0).fields();
    checkPath(presented, role, now());
    checkRevocation(fieldsOf(presented));
    checkNames(own);
    return own;
  }

  void checkPath(List<ParsedCertificate> presented, Role role, Instant time)
      throws CertificateException {
    if (!PathSearch.findsPath(presented, authorities, new PathRules(role, time))) {
      X509Certificate own = presented.get(0).fields();
      throw Refusal.UNKNOWN_ISSUER.of(own, unknownIssuer(own));
    }
  }

  Instant now() {
    return settings.clock.instant();
  }

  /** Returns the first end of a presented or trusted certificate that was still valid at the given time. */
  Instant nextExpiry(List<ParsedCertificate> presented, Instant time) {
    return Stream.concat(presented.stream().skip(1), authorities.stream())
        .map(CertificateVerifier::endOf)
        .filter(end -> !end.isBefore(time))
        .reduce(endOf(presented.get(0)), BinaryOperator.minBy(Comparator.naturalOrder()));
  }

  private static Instant endOf(ParsedCertificate certificate) {
    return certificate.fields().getNotAfter().toInstant();
  }

  boolean hasAuthoritiesOf(CertificateVerifier other) {
    return this == other || fieldsOf(authorities).equals(fieldsOf(other.authorities));
  }

  private static List<X509Certificate> fieldsOf(List<ParsedCertificate> certificates) {
    return certificates.stream().map(ParsedCertificate::fields).toList();
  }

  boolean isRevoked(BigInteger serial) {
    return revoked.isPresent() && revoked.get().lists(serial);
  }

  private String unknownIssuer(X509Certificate certificate) {
    return "was issued by "
        + CertificateNames.printable(certificate.getIssuerX500Principal().getName())
        + ", which isn't among the trusted CAs "
        + settings.trustedAuthorities.map(file -> "in " + file).orElse("of the Java runtime")
        + ", and the host sent no intermediate certificate that leads to one of them";
  }

  private void checkRevocation(List<X509Certificate> chain) throws CertificateException {
    for (X509Certificate certificate : chain) {
      if (revoked.isPresent()) {
        revoked.get().check(certificate);
      }
    }
  }

  private void checkNames(X509Certificate certificate) throws CertificateException {
    if (!settings.allowedCommonNames.isEmpty()
        && CertificateNames.commonName(certificate)
            .filter(settings.allowedCommonNames::contains)
            .isEmpty()) {
      throw Refusal.REJECTED.of(
          certificate, "has none of the allowed common names " + settings.allowedCommonNames);
    }
    if (!settings.allowedHostNames.isEmpty()
        && settings.allowedHostNames.stream()
            .noneMatch(host -> CertificateNames.isValidFor(certificate, host))) {
      throw Refusal.REJECTED.of(
          certificate, "is valid for none of the allowed host names " + settings.allowedHostNames);
    }
  }
}
