package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.InvalidConfigException;
import io.netty.handler.ssl.SslProvider;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The immutable settings of a {@link ReloadingTls}; see the {@link Builder}. All files are in PEM format. */
public final class TlsSettings {

  /** A certificate with its intermediate certificates, and its private key. */
  record KeyFiles(Path certificateChain, Path privateKey) {}

  final Optional<KeyFiles> serverKey;
  final Optional<KeyFiles> clientKey;
  final Optional<Path> trustedAuthorities;
  final Optional<Path> revocationList;
  final boolean clientCertificateRequired;
  final boolean hostNamesVerified;
  final boolean anyServerTrusted;
  final Set<String> allowedCommonNames;
  final Set<String> allowedHostNames;
  final TlsVersion versionMin;
  final TlsVersion versionMax;
  final List<String> cipherSuites;
  final List<String> applicationProtocols;
  final Optional<SslProvider> provider;
  final Duration reloadInterval;
  final InstantSource clock;
  final Optional<String> purpose;

  private TlsSettings(Builder builder) {
    serverKey = Optional.ofNullable(builder.key);
    clientKey = Optional.ofNullable(builder.clientKey).or(() -> serverKey);
    trustedAuthorities = Optional.ofNullable(builder.trustedAuthorities);
    revocationList = Optional.ofNullable(builder.revocationList);
    clientCertificateRequired = builder.clientCertificateRequired;
    hostNamesVerified = builder.hostNamesVerified;
    anyServerTrusted = builder.anyServerTrusted;
    allowedCommonNames = Set.copyOf(builder.allowedCommonNames);
    allowedHostNames = Set.copyOf(builder.allowedHostNames);
    versionMin = builder.versionMin;
    versionMax = builder.versionMax;
    cipherSuites = List.copyOf(builder.cipherSuites);
    applicationProtocols = List.copyOf(builder.applicationProtocols);
    provider = Optional.ofNullable(builder.provider);
    clock = builder.clock;
    reloadInterval = builder.reloadInterval;
    purpose = Optional.ofNullable(builder.purpose);
  }

  public static Builder builder() {
    return new Builder();
  }

  Set<Path> files() {
    Set<Path> files = new LinkedHashSet<>();
    Stream.of(serverKey, clientKey)
        .flatMap(Optional::stream)
        .flatMap(key -> Stream.of(key.certificateChain, key.privateKey))
        .forEach(files::add);
    trustedAuthorities.ifPresent(files::add);
    return files;
  }

  /** Builds {@link TlsSettings}. Not thread-safe. */
  public static final class Builder {
    private @Nullable KeyFiles key;
    private @Nullable KeyFiles clientKey;
    private @Nullable Path trustedAuthorities;
    private @Nullable Path revocationList;
    private boolean clientCertificateRequired = true;
    private boolean hostNamesVerified = true;
    private boolean anyServerTrusted;
    private Set<String> allowedCommonNames = Set.of();
    private Set<String> allowedHostNames = Set.of();
    private TlsVersion versionMin = TlsVersion.TLS_1_2;
    private TlsVersion versionMax = TlsVersion.TLS_1_3;
    private List<String> cipherSuites = List.of();
    private List<String> applicationProtocols = List.of();
    private @Nullable SslProvider provider;
    private Duration reloadInterval = Duration.ofSeconds(5);
    private @Nullable String purpose;
    private InstantSource clock = InstantSource.system();

    private Builder() {}

    /**
     * Sets the certificate of this host for inbound and outbound connections. Without a certificate, only outbound
     * connections are possible, and this host presents no certificate to servers.
     *
     * @param chain the certificate of this host, followed by intermediate certificates, if any
     * @param key the private key, unencrypted, in PKCS#8, PKCS#1 or SEC 1 format
     */
    public Builder certificate(Path chain, Path key) {
      this.key = new KeyFiles(chain, key);
      return this;
    }

    /** Sets a separate certificate for outbound connections. */
    public Builder clientCertificate(Path chain, Path key) {
      clientKey = new KeyFiles(chain, key);
      return this;
    }

    /**
     * Sets the file with the certificates of the trusted CAs, for both clients and servers. By default, outbound
     * connections trust the CAs of the Java runtime.
     */
    public Builder trustedAuthorities(Path certificates) {
      trustedAuthorities = certificates;
      return this;
    }

    /**
     * Sets a file with certificate revocation lists, in PEM or DER format. A certificate is refused if any list
     * contains its serial number, whatever the issuer. A list remains in force after its {@code nextUpdate} date. While the
     * file is missing or invalid, all certificates are refused.
     */
    public Builder revocationList(Path lists) {
      revocationList = lists;
      return this;
    }

    /** Sets whether clients must present a certificate of a trusted CA. Default true. */
    public Builder requireClientCertificate(boolean required) {
      clientCertificateRequired = required;
      return this;
    }

    /** Sets whether a server's certificate must be valid for the address to which the client connects. Default true. */
    public Builder verifyHostNames(boolean verified) {
      hostNamesVerified = verified;
      return this;
    }

    /** Sets whether outbound connections accept every certificate. This is insecure. Default false. */
    public Builder trustAnyServer(boolean trusted) {
      anyServerTrusted = trusted;
      return this;
    }

    /** Accepts only certificates whose subject has one of these common names, from clients and from servers. */
    public Builder allowedCommonNames(Collection<String> names) {
      allowedCommonNames = new LinkedHashSet<>(names);
      return this;
    }

    /** Accepts only certificates for one of these host names or IP addresses, from clients and from servers. */
    public Builder allowedHostNames(Collection<String> names) {
      allowedHostNames = new LinkedHashSet<>(names);
      return this;
    }

    /** Sets the range of protocol versions. Default TLS 1.2 to TLS 1.3. */
    public Builder versions(TlsVersion min, TlsVersion max) {
      versionMin = min;
      versionMax = max;
      return this;
    }

    /**
     * Sets the cipher suites by their IANA names, the preferred one first. If the list contains no cipher suites for
     * TLS 1.3, all suites of that version stay enabled. The default is an empty list, which selects secure cipher
     * suites.
     */
    public Builder cipherSuites(List<String> names) {
      cipherSuites = names;
      return this;
    }

    /** Sets the protocols to negotiate by ALPN, such as {@code h2}, the preferred one first. Default none. */
    public Builder applicationProtocols(List<String> names) {
      applicationProtocols = names;
      return this;
    }

    /**
     * Sets the implementation. The default is BoringSSL if its native library can be loaded and it supports the
     * configured certificates, and the JDK otherwise.
     */
    public Builder provider(SslProvider implementation) {
      provider = implementation;
      return this;
    }

    /** Sets how often the files are checked for changes. Default 5 s. */
    public Builder reloadInterval(Duration interval) {
      reloadInterval = interval;
      return this;
    }

    /** Sets the clock with which the dates of other hosts' certificates are compared. */
    Builder clock(InstantSource source) {
      clock = source;
      return this;
    }

    /** Sets what the certificate is for, such as {@code clients}. Log messages about the certificate name it. */
    public Builder purpose(String name) {
      purpose = name;
      return this;
    }

    /** @throws InvalidConfigException if settings contradict each other */
    public TlsSettings build() {
      require(
          versionMin.compareTo(versionMax) <= 0,
          "the minimum TLS version, " + versionMin + ", is above the maximum, " + versionMax);
      require(
          key == null || !clientCertificateRequired || trustedAuthorities != null,
          "client certificates are required, but there is no file with trusted CAs to verify them:"
              + " set trustedAuthorities, or requireClientCertificate(false)");
      return new TlsSettings(this);
    }

    private static void require(boolean condition, String rule) {
      if (!condition) {
        throw new InvalidConfigException(rule);
      }
    }
  }
}
