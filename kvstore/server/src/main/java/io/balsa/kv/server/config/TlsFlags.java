package io.balsa.kv.server.config;

import io.balsa.kv.model.UsageException;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import io.balsa.raft.transport.netty.tls.TlsVersion;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * etcd's flags for TLS on one port. The flags of the peer port have the prefix {@code peer-}. Immutable.
 *
 * @param certificate the certificate that this member presents; empty without TLS, and for a self-signed certificate
 * @param clientCertificate another certificate for connections that this member opens to its peers
 * @param trustedCa the CA certificates for verifying the other side; empty for those of the Java runtime
 * @param requiresClientCertificate whether the other side of an inbound connection must present a certificate
 * @param allowedNames the accepted common names in certificates; empty for no restriction
 * @param allowedHosts the accepted host names and IP addresses in certificates; empty for no restriction
 * @param verifiesAddresses whether a certificate on an inbound connection must be valid for the remote IP address;
 *     certificates without host names and addresses are always accepted
 * @param cipherSuites by their IANA names; empty for the defaults
 */
public record TlsFlags(
    Optional<KeyFiles> certificate,
    Optional<KeyFiles> clientCertificate,
    Optional<Path> trustedCa,
    Optional<Path> revocations,
    boolean requiresClientCertificate,
    boolean isSelfSigned,
    int selfSignedYears,
    List<String> allowedNames,
    List<String> allowedHosts,
    boolean verifiesAddresses,
    TlsVersion versionMin,
    TlsVersion versionMax,
    List<String> cipherSuites) {

  /** A certificate chain and its private key, in PEM format. */
  public record KeyFiles(Path certificate, Path key) {}

  private static final int YEARS_MAX = 100;

  /** The suffix of Go's older names for ChaCha20 cipher suites. The IANA names have an additional {@code _SHA256}. */
  private static final String OLD_SUFFIX = "_WITH_CHACHA20_POLY1305";

  static TlsFlags clientPort(Flags flags) {
    return of(
        flags,
        "",
        "client-crl-file",
        "balsa-client-cert-allowed-cn",
        "client-cert-allowed-hostname");
  }

  static TlsFlags peerPort(Flags flags) {
    return of(
        flags, "peer-", "peer-crl-file", "peer-cert-allowed-cn", "peer-cert-allowed-hostname");
  }

  private static TlsFlags of(
      Flags flags, String prefix, String crlFlag, String namesFlag, String hostsFlag) {
    boolean isPeerPort = prefix.equals("peer-");
    List<String> names = flags.list(namesFlag);
    List<String> hosts = flags.list(hostsFlag);
    if (!names.isEmpty() && !hosts.isEmpty()) {
      throw new UsageException(
          "--%s and --%s exclude each other: remove one of them".formatted(namesFlag, hostsFlag));
    }
    Optional<KeyFiles> certificate = keyFiles(flags, prefix + "cert-file", prefix + "key-file");
    Optional<Path> trustedCa = flags.given(prefix + "trusted-ca-file").map(Path::of);
    boolean clientAuth = flags.isOn(prefix + "client-cert-auth");
    boolean isSelfSigned = flags.isOn(prefix + "auto-tls") && certificate.isEmpty();
    if (isSelfSigned && (clientAuth || trustedCa.isPresent())) {
      throw new UsageException(
          ("--%1$sauto-tls only encrypts connections and verifies no certificates, so it excludes"
                  + " --%1$sclient-cert-auth and --%1$strusted-ca-file: set --%1$scert-file and --%1$skey-file instead")
              .formatted(prefix));
    }
    if (certificate.isPresent() && clientAuth && trustedCa.isEmpty()) {
      throw new UsageException(
          "--%1$sclient-cert-auth also needs --%1$strusted-ca-file, the CA certificates that verify the other side"
              .formatted(prefix));
    }
    // etcd's own lists of names have no effect without a certificate, but installers set them
    // anyway.
    String restriction = names.isEmpty() ? hostsFlag : namesFlag;
    if (!flags.isDefault(restriction)
        && (certificate.isPresent() ? trustedCa.isEmpty() : FlagTable.get(restriction).isOwn())) {
      throw new UsageException(
          "--%s keeps nobody out without --%2$scert-file and --%2$strusted-ca-file: set both"
              .formatted(restriction, prefix));
    }
    TlsVersion versionMin = version(flags, "tls-min-version", TlsVersion.TLS_1_2);
    TlsVersion versionMax = version(flags, "tls-max-version", TlsVersion.TLS_1_3);
    if (versionMin.compareTo(versionMax) > 0) {
      throw new UsageException("--tls-min-version is higher than --tls-max-version");
    }
    return new TlsFlags(
        certificate,
        isPeerPort
            ? keyFiles(flags, "peer-client-cert-file", "peer-client-key-file")
            : Optional.empty(),
        trustedCa,
        flags.given(crlFlag).map(Path::of),
        clientAuth || trustedCa.isPresent(), // As in etcd, each of the two flags is sufficient.
        isSelfSigned,
        (int) flags.numberOrDefault("self-signed-cert-validity", 1, YEARS_MAX),
        names,
        hosts,
        isPeerPort && !flags.isOn("peer-skip-client-san-verification"),
        versionMin,
        versionMax,
        cipherSuites(flags, versionMin));
  }

  /** @throws UsageException if only one of the flags is set */
  public static Optional<KeyFiles> keyFiles(Flags flags, String certificate, String key) {
    Optional<Path> certificateFile = flags.given(certificate).map(Path::of);
    Optional<Path> keyFile = flags.given(key).map(Path::of);
    if (certificateFile.isPresent() != keyFile.isPresent()) {
      throw new UsageException(
          certificateFile.isPresent()
              ? "--" + certificate + " also needs --" + key
              : "--" + key + " also needs --" + certificate);
    }
    return certificateFile.map(file -> new KeyFiles(file, keyFile.orElseThrow()));
  }

  private static TlsVersion version(Flags flags, String flag, TlsVersion byDefault) {
    if (flags.get(flag).isEmpty()) {
      return byDefault;
    }
    return flags.oneOf(flag, "TLS1.2", "TLS1.3").equals("TLS1.2")
        ? TlsVersion.TLS_1_2
        : TlsVersion.TLS_1_3;
  }

  private static List<String> cipherSuites(Flags flags, TlsVersion versionMin) {
    List<String> names = flags.list("cipher-suites");
    if (!names.isEmpty() && versionMin == TlsVersion.TLS_1_3) {
      throw new UsageException(
          "--cipher-suites applies only to TLS 1.2, which --tls-min-version excludes: remove one of these flags");
    }
    return names.stream().map(name -> name.endsWith(OLD_SUFFIX) ? name + "_SHA256" : name).toList();
  }

  /** Whether this member has a certificate for the port, or generates one. */
  public boolean isEnabled() {
    return certificate.isPresent() || isSelfSigned;
  }

  /** Returns the settings that apply to connections in both directions. */
  public TlsSettings.Builder settings() {
    TlsSettings.Builder settings =
        TlsSettings.builder()
            .requireClientCertificate(requiresClientCertificate)
            .allowedCommonNames(allowedNames)
            .allowedHostNames(allowedHosts)
            .versions(versionMin, versionMax)
            .cipherSuites(cipherSuites);
    certificate.ifPresent(own -> settings.certificate(own.certificate(), own.key()));
    clientCertificate.ifPresent(own -> settings.clientCertificate(own.certificate(), own.key()));
    trustedCa.ifPresent(settings::trustedAuthorities);
    revocations.ifPresent(settings::revocationList);
    return settings;
  }
}
