package io.balsa.raft.transport.netty.tls;

import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A depth-first search for a valid path from a host's certificate to a trusted one. There can be several paths, for
 * example to an expired CA and to its renewal. The search only proposes paths; {@link PathRules} decides.
 */
final class PathSearch {
  /** Limits the work that an unauthenticated host can cause. */
  private static final int SIGNATURE_CHECKS_MAX = 32;

  private final List<ParsedCertificate> trusted;
  private final List<ParsedCertificate> candidates;
  private final PathRules rules;
  private final List<ParsedCertificate> path = new ArrayList<>();
  private int signatureChecks;
  private @Nullable CertificateException refusal;

  private PathSearch(
      List<ParsedCertificate> presented, List<ParsedCertificate> trusted, PathRules rules) {
    this.trusted = trusted;
    this.candidates = Stream.concat(trusted.stream(), presented.stream()).toList();
    this.rules = rules;
  }

  /**
   * Returns true if there is a valid path, and false if there is no path at all.
   *
   * @param presented the host's certificate, followed by intermediate certificates in any order
   * @throws CertificateException if every path breaks a rule
   */
  static boolean findsPath(
      List<ParsedCertificate> presented, List<ParsedCertificate> trusted, PathRules rules)
      throws CertificateException {
    PathSearch search = new PathSearch(presented, trusted, rules);
    boolean isFound = search.visit(presented.get(0));
    if (!isFound && search.refusal != null) {
      throw search.refusal;
    }
    return isFound;
  }

  private boolean visit(ParsedCertificate certificate) {
    path.add(certificate);
    boolean isFound =
        trusted.contains(certificate)
            ? isPathValid()
            : candidates.stream()
                .anyMatch(issuer -> hasIssued(issuer, certificate) && visit(issuer));
    path.remove(path.size() - 1);
    return isFound;
  }

  private boolean hasIssued(ParsedCertificate issuer, ParsedCertificate certificate) {
    return issuer.subject().equals(certificate.issuer())
        && !path.contains(issuer)
        && ++signatureChecks <= SIGNATURE_CHECKS_MAX
        && hasSupportedKey(issuer)
        && hasNames(certificate)
        && certificate.isSignedBy(issuer.fields().getPublicKey());
  }

  /**
   * Returns whether the issuer's key is supported, and otherwise records the refusal. The other host chooses the keys of
   * intermediate certificates, and could otherwise make signature checks expensive.
   */
  private boolean hasSupportedKey(ParsedCertificate issuer) {
    boolean isSupported = Algorithms.isSupported(issuer.fields().getPublicKey());
    if (!isSupported) {
      refusal = Refusal.REJECTED.of(issuer.fields(), Algorithms.UNSUPPORTED_KEY);
    }
    return isSupported;
  }

  private boolean hasNames(ParsedCertificate certificate) {
    if (certificate.hasPlaceholder()) {
      refusal =
          Refusal.REJECTED.of(
              certificate.fields(),
              "has an empty subject or issuer; issue it and its CA with a common name, or add it to the trusted CAs");
    }
    return !certificate.hasPlaceholder();
  }

  private boolean isPathValid() {
    try {
      rules.check(path);
      return true;
    } catch (CertificateException e) {
      refusal = e;
      return false;
    }
  }
}
