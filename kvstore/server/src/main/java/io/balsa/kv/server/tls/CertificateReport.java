package io.balsa.kv.server.tls;

import io.balsa.kv.proto.admin.CertificateObservation;
import io.balsa.kv.server.config.TlsFlags;
import io.balsa.raft.transport.netty.tls.CertificatesInUse;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Reports the certificates on which a port depends, by their flags. May read their files. Stateless. */
public final class CertificateReport {
  private CertificateReport() {}

  /** @param prefix that of the port's flags: {@code --} or {@code --peer-} */
  public static List<CertificateObservation> of(String prefix, TlsFlags flags, ReloadingTls tls) {
    CertificatesInUse used = tls.inspect();
    List<CertificateObservation> report = new ArrayList<>();
    String ownFlag = prefix + (flags.isSelfSigned() ? "auto-tls" : "cert-file");
    used.server().forEach(own -> report.add(observe(ownFlag, own)));
    used.client().forEach(own -> report.add(observe(prefix + "client-cert-file", own)));
    authorities(used).forEach(ca -> report.add(observe(prefix + "trusted-ca-file", ca)));
    if (!report.isEmpty()) {
      report.set(0, report.get(0).toBuilder().setError(used.problem()).build());
    }
    return report;
  }

  /**
   * Returns the CAs that have issued this member's certificates, or else the one that expires last. A bundle often keeps
   * retired CAs, whose expiry harms nothing.
   */
  private static List<X509Certificate> authorities(CertificatesInUse used) {
    List<X509Certificate> issuers =
        Stream.concat(used.server().stream(), used.client().stream())
            .map(X509Certificate::getIssuerX500Principal)
            .distinct()
            .flatMap(issuer ->
                lastToExpire(
                    used.authorities().stream()
                        .filter(ca -> ca.getSubjectX500Principal().equals(issuer))))
            .toList();
    return issuers.isEmpty() ? lastToExpire(used.authorities().stream()).toList() : issuers;
  }

  private static Stream<X509Certificate> lastToExpire(Stream<X509Certificate> certificates) {
    return certificates.max(Comparator.comparing(X509Certificate::getNotAfter)).stream();
  }

  private static CertificateObservation observe(String flag, X509Certificate certificate) {
    return CertificateObservation.newBuilder()
        .setFlag(flag)
        .setSubject(certificate.getSubjectX500Principal().getName())
        .setNotBeforeUnixMs(certificate.getNotBefore().toInstant().toEpochMilli())
        .setNotAfterUnixMs(certificate.getNotAfter().toInstant().toEpochMilli())
        .build();
  }
}
