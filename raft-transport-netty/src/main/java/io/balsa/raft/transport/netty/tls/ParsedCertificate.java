package io.balsa.raft.transport.netty.tls;

import io.netty.handler.ssl.util.LazyX509Certificate;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.util.List;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;

/**
 * A certificate whose subject and issuer may be empty. Go accepts such certificates, but the JDK's parser doesn't, so it
 * receives a copy with a placeholder for each empty name. Such a certificate is valid only if it is trusted directly. Immutable.
 *
 * @param fields the certificate or, if {@code hasPlaceholder}, the copy, whose signature is invalid
 */
record ParsedCertificate(
    Der original, Der issuer, Der subject, X509Certificate fields, boolean hasPlaceholder) {
  static final String PSS = "RSASSA-PSS";

  /** The name that replaces an empty subject or issuer. It has no common name, which would be taken for a user name. */
  private static final Der PLACEHOLDER = Der.parse(new X500Principal("O=(empty)").getEncoded());

  static ParsedCertificate of(Certificate certificate) throws CertificateException {
    return parse(certificate.getEncoded());
  }

  static ParsedCertificate parse(byte[] encoded) throws CertificateException {
    try {
      Der original = Der.parse(encoded);
      Der signed = original.child(0);
      int issuerAt = issuerIndex(signed);
      int subjectAt = issuerAt + 2;
      Der issuer = signed.child(issuerAt);
      Der subject = signed.child(subjectAt);
      try {
        return new ParsedCertificate(original, issuer, subject, readFields(encoded), false);
      } catch (CertificateException e) {
        Der named = signed;
        for (int at : List.of(issuerAt, subjectAt)) {
          named = signed.child(at).children().isEmpty() ? named.with(at, PLACEHOLDER) : named;
        }
        if (named.equals(signed)) {
          throw e;
        }
        X509Certificate copy = readFields(original.with(0, named).encoded());
        return new ParsedCertificate(original, issuer, subject, copy, true);
      }
    } catch (IllegalArgumentException e) {
      throw new CertificateParsingException(e.getMessage(), e);
    }
  }

  /**
   * Returns the issuer's position among a certificate's signed fields: optional version, serial number, algorithm, issuer,
   * validity, subject (RFC 5280 §4.1).
   */
  private static int issuerIndex(Der signed) {
    return signed.child(0).tag() == Der.FIRST_OPTION ? 3 : 2;
  }

  /** Returns the subject as it was signed. The JDK's names reorder their attributes. */
  static Der subjectOf(X509Certificate certificate) throws CertificateException {
    Der signed = Der.parse(certificate.getTBSCertificate());
    return signed.child(issuerIndex(signed) + 2);
  }

  private static X509Certificate readFields(byte[] encoded) throws CertificateException {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(encoded));
  }

  /** Returns the certificate as other hosts must receive it. BoringSSL reads only its encoding. */
  X509Certificate forHandshake() {
    return hasPlaceholder ? new LazyX509Certificate(original.encoded()) : fields;
  }

  Optional<Der> extension(String oid) {
    return Optional.ofNullable(fields.getExtensionValue(oid))
        .map(value -> Der.parse(value).child(0));
  }

  boolean isSignedBy(PublicKey key) {
    try {
      fields.verify(key); // The JDK caches the result for the validation and the next handshake.
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  PSSParameterSpec pssParameters() throws GeneralSecurityException {
    try {
      AlgorithmParameters parameters = AlgorithmParameters.getInstance(PSS);
      parameters.init(original.child(1).child(1).encoded());
      return parameters.getParameterSpec(PSSParameterSpec.class);
    } catch (IOException | IllegalArgumentException e) {
      throw new CertificateParsingException("invalid parameters of " + PSS, e);
    }
  }
}
