package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.tls.TlsSettings.KeyFiles;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Builds contexts from the content of the files. Errors name the file and the problem. */
final class TlsContextFactory {
  /** The cipher suites of TLS 1.3, whose names differ from those of earlier versions. */
  private static final List<String> TLS_1_3_SUITES =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  private final TlsSettings settings;
  private final Map<Path, Bytes> files;
  private final Optional<RevocationList> revoked;
  private final Map<Path, List<ParsedCertificate>> parsed = new ConcurrentHashMap<>();

  TlsContextFactory(
      TlsSettings settings, Map<Path, Bytes> files, Optional<RevocationList> revoked) {
    this.settings = settings;
    this.files = files;
    this.revoked = revoked;
  }

  /** Returns the TLS implementation. The first call loads the native library, which can take a tenth of a second. */
  SslProvider provider() {
    boolean prefersJdk = fileWithEmptyName().isEmpty() && othersMayNeedJdk();
    SslProvider provider =
        settings.provider.orElseGet(() ->
            prefersJdk || needsJdk() || !OpenSsl.isAvailable()
                ? SslProvider.JDK
                : SslProvider.OPENSSL);
    if (provider != SslProvider.JDK && !OpenSsl.isAvailable()) {
      throw new InvalidConfigException(
          "the native TLS library can't be loaded; add netty-tcnative-boringssl-static for this"
              + " platform, or use the JDK's TLS: "
              + OpenSsl.unavailabilityCause());
    }
    return provider;
  }

  private Stream<Path> ownCertificateFiles() {
    return Stream.of(settings.serverKey, settings.clientKey)
        .flatMap(Optional::stream)
        .map(KeyFiles::certificateChain);
  }

  private boolean needsJdk() {
    return ownCertificateFiles()
        .anyMatch(path -> Algorithms.needsJdk(certificates(path).get(0).fields()));
  }

  /**
   * Returns whether other hosts may present certificates that only the JDK accepts, and not BoringSSL. Judges by the trusted
   * certificates, because hosts often have the same kind of key as their CA. Also true for a client that trusts any server: it
   * may meet etcd's self-signed certificates, which use P-521.
   */
  private boolean othersMayNeedJdk() {
    return (settings.serverKey.isEmpty() && settings.anyServerTrusted)
        || settings.trustedAuthorities.stream()
            .flatMap(path -> certificates(path).stream())
            .map(ParsedCertificate::fields)
            .anyMatch(trusted ->
                trusted.getBasicConstraints() < 0
                    ? Algorithms.needsJdk(trusted)
                    : Algorithms.needsJdk(trusted.getPublicKey()));
  }

  private Optional<Path> fileWithEmptyName() {
    return Stream.concat(ownCertificateFiles(), settings.trustedAuthorities.stream())
        .filter(path -> certificates(path).stream().anyMatch(ParsedCertificate::hasPlaceholder))
        .findFirst();
  }

  CertificatesInUse inUse() {
    Optional<Path> server = settings.serverKey.map(key -> key.certificateChain());
    Optional<Path> client = settings.clientKey.map(key -> key.certificateChain());
    return new CertificatesInUse(
        fieldsIn(server),
        client.equals(server) ? List.of() : fieldsIn(client),
        fieldsIn(settings.trustedAuthorities),
        "");
  }

  private List<X509Certificate> fieldsIn(Optional<Path> file) {
    return file.stream()
        .flatMap(path -> certificates(path).stream())
        .map(ParsedCertificate::fields)
        .toList();
  }

  private List<ParsedCertificate> certificates(Path path) {
    return parsed.computeIfAbsent(path, unused -> file(path).certificates());
  }

  /** Parses the certificates, so that errors are found before a connection needs the files. */
  void checkFiles() {
    settings.trustedAuthorities.ifPresent(this::certificates);
    Optional<Path> nameless = fileWithEmptyName();
    if (nameless.isPresent() && provider() == SslProvider.JDK) {
      throw new InvalidConfigException(
          nameless.get()
              + " contains a certificate with an empty subject or issuer, which works only with"
              + " BoringSSL, a key for RSA, P-256 or P-384, and the key usage digitalSignature;"
              + " issue the certificate and its CA with a common name");
    }
  }

  /** Returns the certificate and key that the files contain, after checking that they belong together. */
  Identity identity(KeyFiles key) {
    List<ParsedCertificate> chain = certificates(key.certificateChain());
    X509Certificate own = chain.get(0).fields();
    if (!Algorithms.isSupported(own.getPublicKey())) {
      throw new InvalidConfigException(
          "the certificate in " + key.certificateChain() + " " + Algorithms.UNSUPPORTED_KEY);
    }
    PrivateKey privateKey = file(key.privateKey()).privateKey(own.getPublicKey());
    if (!belongTogether(privateKey, own.getPublicKey())) {
      throw new InvalidConfigException(
          "the key in "
              + key.privateKey()
              + " doesn't belong to the first certificate in "
              + key.certificateChain()
              + ", "
              + CertificateNames.describe(own));
    }
    return new Identity(privateKey, chain);
  }

  private static boolean belongTogether(PrivateKey privateKey, PublicKey publicKey) {
    if (privateKey instanceof RSAKey own && publicKey instanceof RSAKey certified) {
      return own.getModulus().equals(certified.getModulus());
    }
    return containsPublicKey(privateKey, publicKey) || verifiesSignature(privateKey, publicKey);
  }

  /**
   * Returns whether the private key ends with the given public key, as most EC keys do (RFC 5915). This check is cheap,
   * whereas the first signature of a JVM takes some 50 ms.
   */
  private static boolean containsPublicKey(PrivateKey privateKey, PublicKey publicKey) {
    if (!(publicKey instanceof ECPublicKey ecKey)) {
      return false;
    }
    int coordinateBytes = (ecKey.getParams().getCurve().getField().getFieldSize() + 7) / 8;
    int pointBytes = 1 + 2 * coordinateBytes;
    byte[] own = privateKey.getEncoded();
    byte[] certified = publicKey.getEncoded();
    return own.length > pointBytes
        && Arrays.equals(
            own,
            own.length - pointBytes,
            own.length,
            certified,
            certified.length - pointBytes,
            certified.length);
  }

  private static boolean verifiesSignature(PrivateKey privateKey, PublicKey publicKey) {
    String algorithm =
        switch (publicKey.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          default -> publicKey.getAlgorithm(); // Ed25519 includes the hash function
        };
    try {
      byte[] text = {1, 2, 3};
      Signature signer = Signature.getInstance(algorithm);
      signer.initSign(privateKey);
      signer.update(text);
      Signature verifier = Signature.getInstance(algorithm);
      verifier.initVerify(publicKey);
      verifier.update(text);
      return verifier.verify(signer.sign());
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  SslContext server(Identity identity) {
    SslContextBuilder builder = SslContextBuilder.forServer(identity);
    if (settings.clientCertificateRequired) {
      builder.clientAuth(ClientAuth.REQUIRE).trustManager(verifier());
    }
    return build(builder);
  }

  SslContext client(Optional<Identity> identity) {
    // Turns off the built-in host name check, because CertificateVerifier does its own.
    SslContextBuilder builder = SslContextBuilder.forClient().endpointIdentificationAlgorithm(null);
    identity.ifPresent(builder::keyManager);
    if (settings.anyServerTrusted) {
      builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
    } else {
      builder.trustManager(verifier());
    }
    return build(builder);
  }

  private SslContext build(SslContextBuilder builder) {
    builder
        .sslProvider(provider())
        .protocols(TlsVersion.javaNames(settings.versionMin, settings.versionMax));
    if (!settings.applicationProtocols.isEmpty()) {
      builder.applicationProtocolConfig(
          new ApplicationProtocolConfig(
              Protocol.ALPN,
              SelectorFailureBehavior.NO_ADVERTISE,
              SelectedListenerFailureBehavior.ACCEPT,
              settings.applicationProtocols));
    }
    if (!settings.cipherSuites.isEmpty()) {
      builder.ciphers(cipherSuites(), SupportedCipherSuiteFilter.INSTANCE);
    }
    try {
      SslContext context = builder.build();
      checkCipherSuites(context);
      return context;
    } catch (SSLException | IllegalArgumentException e) {
      throw new InvalidConfigException("can't set up TLS: " + e.getMessage());
    }
  }

  private List<String> cipherSuites() {
    List<String> suites = new ArrayList<>(settings.cipherSuites);
    if (suites.stream().noneMatch(TLS_1_3_SUITES::contains)) {
      suites.addAll(0, TLS_1_3_SUITES);
    }
    return suites;
  }

  private void checkCipherSuites(SslContext context) {
    List<String> unsupported =
        settings.cipherSuites.stream()
            .filter(suite -> !context.cipherSuites().contains(suite))
            .toList();
    if (!unsupported.isEmpty()) {
      throw new InvalidConfigException(
          "unknown or insecure cipher suites: " + String.join(", ", unsupported));
    }
  }

  CertificateVerifier verifier() {
    return new CertificateVerifier(
        settings,
        settings
            .trustedAuthorities
            .map(this::certificates)
            .orElseGet(TlsContextFactory::runtimeAuthorities),
        revoked);
  }

  private static List<ParsedCertificate> runtimeAuthorities() {
    try {
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      List<ParsedCertificate> authorities = new ArrayList<>();
      for (TrustManager manager : factory.getTrustManagers()) {
        if (manager instanceof X509TrustManager runtime) {
          for (X509Certificate authority : runtime.getAcceptedIssuers()) {
            authorities.add(ParsedCertificate.of(authority));
          }
        }
      }
      return authorities;
    } catch (GeneralSecurityException e) {
      throw new InvalidConfigException("can't load the trusted CAs: " + e.getMessage());
    }
  }

  private PemFile file(Path path) {
    @Nullable Bytes content = files.get(path);
    if (content == null) {
      throw new IllegalArgumentException(path + " wasn't read");
    }
    return new PemFile(path, content);
  }
}
