package io.balsa.raft.transport.netty.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Validates a certification path with the JDK (RFC 5280 §6), and with additional rules from Go, which can only refuse more paths.
 * Unlike the JDK's rules, they also apply to the trusted CA (decision 57). They run first, because their messages name the
 * remedy.
 */
record PathRules(Role role, Instant now) {
  private static final String KEY_USAGE = "2.5.29.15";
  private static final String ALTERNATIVE_NAMES = "2.5.29.17";
  private static final String BASIC_CONSTRAINTS = "2.5.29.19";
  private static final String NAME_CONSTRAINTS = "2.5.29.30";
  private static final String CRL_LOCATIONS = "2.5.29.31";
  private static final String POLICIES = "2.5.29.32";
  private static final String POLICY_MAPPINGS = "2.5.29.33";
  private static final String POLICY_CONSTRAINTS = "2.5.29.36";
  private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
  private static final String INHIBIT_ANY_POLICY = "2.5.29.54";
  private static final String ANY_USAGE = "2.5.29.37.0";
  private static final int KEY_CERT_SIGN = 5;

  /** The role of the host that presents the certificate. */
  enum Role {
    SERVER("serverAuth", "1.3.6.1.5.5.7.3.1"),
    CLIENT("clientAuth", "1.3.6.1.5.5.7.3.2");

    private final String usage;
    private final String oid;

    Role(String usage, String oid) {
      this.usage = usage;
      this.oid = oid;
    }
  }

  /** @param path leads from the host's certificate to a trusted one; each is signed by its successor */
  void check(List<ParsedCertificate> path) throws CertificateException {
    for (int i = 0; i < path.size(); i++) {
      ParsedCertificate certificate = path.get(i);
      try {
        checkDates(certificate.fields());
        checkContent(certificate);
        if (i > 0) {
          checkIssuer(certificate, path.subList(0, i), i == path.size() - 1);
        }
      } catch (IllegalArgumentException e) {
        throw unverifiable(certificate, e);
      }
    }
    if (path.size() > 1) { // Otherwise, the host's certificate itself is trusted.
      validate(path.subList(0, path.size() - 1), path.get(path.size() - 1));
    }
  }

  private void checkDates(X509Certificate certificate) throws CertificateException {
    Instant start = certificate.getNotBefore().toInstant();
    Instant end = certificate.getNotAfter().toInstant();
    if (now.isAfter(end)) {
      throw Refusal.EXPIRED.of(certificate, "expired on " + end + "; renew it");
    }
    if (now.isBefore(start)) {
      throw Refusal.NOT_YET_VALID.of(
          certificate, "is valid only from " + start + "; compare the clocks of both hosts");
    }
  }

  private void checkContent(ParsedCertificate certificate) throws CertificateException {
    X509Certificate fields = certificate.fields();
    require(Algorithms.isSupported(fields.getPublicKey()), certificate, Algorithms.UNSUPPORTED_KEY);
    require(
        fields.getSerialNumber().signum() >= 0,
        certificate,
        "has a negative serial number; issue it again");
    for (String oid :
        Objects.requireNonNullElse(fields.getCriticalExtensionOIDs(), Set.<String>of())) {
      require(
          isSupported(oid, certificate.extension(oid).orElseThrow()),
          certificate,
          "has the unsupported critical extension " + oid + "; issue it without");
    }
    List<String> usages = Objects.requireNonNullElse(fields.getExtendedKeyUsage(), List.of());
    require(
        usages.contains(role.oid)
            || usages.contains(ANY_USAGE)
            || certificate.extension(EXTENDED_KEY_USAGE).isEmpty(),
        certificate,
        "lacks the extended key usage " + role.usage + "; issue it with this usage");
  }

  private static boolean isSupported(String oid, Der extension) {
    return switch (oid) {
      case KEY_USAGE, EXTENDED_KEY_USAGE, BASIC_CONSTRAINTS, CRL_LOCATIONS -> true;
      case POLICIES, POLICY_MAPPINGS, POLICY_CONSTRAINTS, INHIBIT_ANY_POLICY -> true;
      case ALTERNATIVE_NAMES ->
          extension.children().stream().anyMatch(NameConstraints::isKnownKind);
      case NAME_CONSTRAINTS -> NameConstraints.parse(extension).hasOnlyKnownKinds();
      default -> false;
    };
  }

  private static void checkIssuer(
      ParsedCertificate issuer, List<ParsedCertificate> below, boolean isTrusted)
      throws CertificateException {
    X509Certificate fields = issuer.fields();
    // A trusted certificate before X.509 version 3 counts as a CA, because it can't have the
    // extension that says so.
    int intermediatesMax =
        isTrusted && fields.getVersion() < 3 ? Integer.MAX_VALUE : fields.getBasicConstraints();
    boolean[] usages = fields.getKeyUsage();
    require(
        intermediatesMax >= 0
            && (usages == null ? issuer.extension(KEY_USAGE).isEmpty() : usages[KEY_CERT_SIGN]),
        issuer,
        "may not issue certificates; a CA needs CA:TRUE and the key usage keyCertSign");
    require(
        below.size() - 1 <= intermediatesMax,
        issuer,
        "allows only " + intermediatesMax + " intermediate CAs (pathlen)");
    ParsedCertificate issued = below.get(below.size() - 1);
    require(
        Algorithms.hasSupportedSignature(issued),
        issued,
        "has an insecure or unsupported signature ("
            + issued.fields().getSigAlgName()
            + "); sign it with SHA-256 and, for PSS, a salt of 32 bytes");
    Optional<NameConstraints> constraints =
        issuer.extension(NAME_CONSTRAINTS).map(NameConstraints::parse);
    if (constraints.isPresent()) {
      for (ParsedCertificate certificate : below) {
        List<Der> names =
            certificate.extension(ALTERNATIVE_NAMES).map(Der::children).orElse(List.of());
        require(
            names.stream().allMatch(constraints.get()::allows),
            certificate,
            "has a name outside the name constraints of " + CertificateNames.describe(fields));
      }
    }
  }

  private void validate(List<ParsedCertificate> issued, ParsedCertificate trusted)
      throws CertificateException {
    List<X509Certificate> path = issued.stream().map(ParsedCertificate::fields).toList();
    try {
      PKIXParameters parameters =
          new PKIXParameters(Set.of(new TrustAnchor(trusted.fields(), null)));
      parameters.setRevocationEnabled(false);
      parameters.setPolicyQualifiersRejected(false);
      parameters.setDate(Date.from(now));
      CertPathValidator.getInstance("PKIX")
          .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
    } catch (GeneralSecurityException | RuntimeException e) {
      throw unverifiable(issued.get(0), e);
    }
  }

  private static CertificateException unverifiable(ParsedCertificate certificate, Exception cause) {
    return Refusal.REJECTED.of(
        certificate.fields(),
        "is refused: " + CertificateNames.printable(String.valueOf(cause.getMessage())));
  }

  private static void require(boolean rule, ParsedCertificate certificate, String problem)
      throws CertificateException {
    if (!rule) {
      throw Refusal.REJECTED.of(certificate.fields(), problem);
    }
  }
}
