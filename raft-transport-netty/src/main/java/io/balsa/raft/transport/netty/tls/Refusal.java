package io.balsa.raft.transport.netty.tls;

import io.netty.handler.ssl.OpenSslCertificateException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/** The kinds of refusals of a certificate, which determine the TLS alert that the other host receives. */
enum Refusal {
  NOT_YET_VALID(BasicReason.NOT_YET_VALID, 9),
  EXPIRED(BasicReason.EXPIRED, 10),
  UNKNOWN_ISSUER(BasicReason.UNSPECIFIED, 20),
  REVOKED(BasicReason.REVOKED, 23),
  REJECTED(BasicReason.UNSPECIFIED, 28);

  /** The JDK's reason code for the refusal. */
  private final BasicReason reason;

  /** BoringSSL's {@code X509_V_ERR} code for the refusal. */
  private final int openSslCode;

  Refusal(BasicReason reason, int openSslCode) {
    this.reason = reason;
    this.openSslCode = openSslCode;
  }

  /**
   * Returns the exception that refuses a certificate for this reason. For a plain {@link CertificateException}, the OpenSSL engine of
   * Netty 4.2.18 would send the alert {@code internal_error}, as if the fault were on this side.
   *
   * @param text continues a sentence whose subject is the certificate
   */
  CertificateException of(X509Certificate certificate, String text) {
    String message = CertificateNames.describe(certificate) + " " + text;
    return new OpenSslCertificateException(
        message, new CertPathValidatorException(message, null, null, -1, reason), openSslCode);
  }
}
