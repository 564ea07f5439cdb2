package io.balsa.raft.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.InvalidConfigException;
import io.netty.handler.ssl.SslProvider;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERTaggedObject;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.DistributionPoint;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The certificates that etcd accepts and refuses. Each case lists its deviations from an ordinary certificate and CA. */
@Tag("slow")
final class CertificateMatrixTest {
  private static final String HOST = "etcd_1.example.com";

  @TempDir private Path directory;

  private final DraftCertificate root = authority("root");
  private final DraftCertificate middle = authority("middle");
  private final DraftCertificate own = new DraftCertificate("own");
  private final List<DraftCertificate> intermediates = new ArrayList<>();
  private String keyLabel = "PRIVATE KEY";
  private String formerRoots = "";
  private boolean isPinned;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "p384",
        "p521",
        "ed25519",
        "rsa1024",
        "rsa1024 encipher",
        "wrong-label",
        "ca-p521",
        "ca-ed25519",
        "ca-pss",
        "ca-v1",
        "any-usage",
        "chain",
        "chain extra",
        "pinned",
        "self-signed pinned no-subject",
        "no-subject critical-names",
        "ca-no-subject pinned",
        "chain middle-permit=example.com",
        "ca-expired ca-renewed",
        "permit=.example.com",
        "permit=127.0.0.0/8",
        "exclude=ample.com"
      })
  void hostsAcceptEachOther(String deviations) throws Exception {
    TlsSettings.Builder settings = settings(deviations);
    for (TlsVersion version : List.of(TlsVersion.TLS_1_2, TlsVersion.TLS_1_3)) {
      ReloadingTls tls = ReloadingTls.load(settings.versions(version, version).build());
      TlsHandshake handshake = new TlsHandshake(tls, tls, HOST);
      assertThat(handshake.clientFailure()).isEmpty();
      assertThat(handshake.serverFailure()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "ca-expired, CN=root (serial 1) expired on",
    "ca-future, CN=root (serial 1) is valid only from",
    "chain middle-expired, CN=middle (serial 1) expired on",
    "ca-not-ca, may not issue",
    "ca-no-cert-sign, may not issue",
    "chain middle-not-ca, may not issue",
    "chain middle-v1, may not issue",
    "chain ca-pathlen, allows only 0 intermediate",
    "chain middle-policy, is refused",
    "ca-sha1, insecure or unsupported signature",
    "ca-rsa512, unsupported key",
    "ca-large-exponent, unsupported key",
    // The weak key is refused before it is used, so the error names the key, and not the untrusted
    // CA.
    "chain middle-rsa512 middle-other-ca, CN=middle (serial 1) has an unsupported key",
    "ca-other-usage, CN=root (serial 1) lacks the extended key usage",
    "other-usage pinned, CN=own (serial 1) lacks the extended key usage",
    "ca-critical, critical extension 1.2.3",
    "negative-serial, negative serial",
    "permit=ample.com, outside the name constraints",
    "chain permit=10.0.0.0/8, outside the name constraints",
    "exclude=EXAMPLE.com, outside the name constraints",
    "other-ca, among the trusted CAs",
    "ca-no-subject other-ca, has an empty subject or issuer",
    // etcd accepts these, but the JDK doesn't.
    "no-subject, has an empty subject or issuer",
    "ca-no-subject, has an empty subject or issuer",
    "critical-crl-location, is refused"
  })
  void clientsAndServersAreRefused(String deviations, String reason) throws Exception {
    TlsSettings.Builder settings = settings(deviations);
    ReloadingTls tls = ReloadingTls.load(settings.build());
    ReloadingTls trusting =
        ReloadingTls.load(settings.provider(SslProvider.OPENSSL).trustAnyServer(true).build());
    assertThat(new TlsHandshake(tls, tls, HOST).clientFailure().orElse("")).contains(reason);
    assertThat(new TlsHandshake(trusting, tls, HOST).serverFailure().orElse("")).contains(reason);
  }

  @ParameterizedTest
  @CsvSource({
    "pss-key, has an unsupported key; issue it for",
    "ed25519 no-subject, with a common name"
  })
  void unusableCertificatesAreRefusedAtTheStart(String deviations, String cure) throws Exception {
    TlsSettings settings = settings(deviations).build();
    assertThatThrownBy(() -> ReloadingTls.load(settings))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContainingAll("own.pem", cure);
  }

  @ParameterizedTest
  @CsvSource({"JDK, TLS_1_2", "JDK, TLS_1_3", "OPENSSL, TLS_1_2", "OPENSSL, TLS_1_3"})
  void sessionsAreResumedOnlyUntilTheAuthorityExpires(SslProvider provider, TlsVersion version)
      throws Exception {
    root.lastDay = 1;
    AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
    TlsSettings.Builder settings = settings("chain").provider(provider).versions(version, version);
    ReloadingTls client = ReloadingTls.load(settings.build());
    ReloadingTls server = ReloadingTls.load(settings.clock(now::get).build());
    for (int i = 0; i < 2; i++) {
      TlsHandshake handshake = new TlsHandshake(client, server, HOST);
      assertThat(handshake.serverFailure().or(handshake::clientFailure)).isEmpty();
    }
    now.set(Instant.now().plus(Duration.ofDays(2)));
    assertThat(new TlsHandshake(client, server, HOST).serverFailure().orElse(""))
        .contains("CN=root (serial 1) expired on");
  }

  private TlsSettings.Builder settings(String deviations) throws Exception {
    GeneralName[] names = {name(HOST), name("127.0.0.1")};
    own.with(Extension.subjectAlternativeName, new GeneralNames(names));
    own.issuer = root;
    middle.issuer = root;
    for (String deviation : deviations.split(" ", -1)) {
      apply(deviation.replaceFirst("=.*", ""), deviation.replaceFirst(".*=", ""));
    }
    StringBuilder chain = new StringBuilder(own.certificatePem());
    String trusted = isPinned ? chain.toString() : formerRoots + root.certificatePem();
    for (DraftCertificate intermediate : intermediates) {
      chain.append(intermediate.certificatePem());
    }
    return TlsSettings.builder()
        .certificate(
            Files.writeString(directory.resolve("own.pem"), chain),
            Files.writeString(directory.resolve("own.key"), own.keyPem(keyLabel)))
        .trustedAuthorities(Files.writeString(directory.resolve("ca.pem"), trusted));
  }

  private void apply(String deviation, String value) throws Exception {
    DraftCertificate target =
        deviation.startsWith("ca-") ? root : deviation.startsWith("middle-") ? middle : own;
    switch (deviation.replaceFirst("^(ca|middle)-", "")) {
      case "p384" -> target.signs("secp384r1", "SHA384withECDSA");
      case "p521" -> target.signs("secp521r1", "SHA512withECDSA");
      case "ed25519" -> target.signs("Ed25519", "Ed25519");
      case "rsa512" -> target.signs("RSA 512", "SHA256withRSA");
      case "rsa1024" -> target.signs("RSA 1024", "SHA256withRSA");
      case "large-exponent" -> target.signs("RSA 1024 4294967297", "SHA256withRSA");
      case "pss" -> target.signs("RSA 1024", "SHA256withRSAandMGF1");
      case "pss-key" -> target.keyType = "RSASSA-PSS 1024";
      case "sha1" -> target.signature = "SHA1withECDSA";
      case "wrong-label" -> keyLabel = "EC PRIVATE KEY";
      case "v1" -> target.extensions.clear();
      case "no-subject" -> target.name = "";
      case "negative-serial" -> target.serial = -1;
      case "expired" -> target.lastDay = -1;
      case "future" -> target.firstDay = 1;
      case "renewed" -> {
        formerRoots = root.certificatePem();
        root.lastDay = 9;
      }
      case "encipher" -> target.with(Extension.keyUsage, new KeyUsage(KeyUsage.keyEncipherment));
      case "no-cert-sign" -> target.with(Extension.keyUsage, new KeyUsage(KeyUsage.cRLSign));
      case "any-usage" -> limitUsage(target, KeyPurposeId.anyExtendedKeyUsage);
      case "other-usage" -> limitUsage(target, KeyPurposeId.id_kp_codeSigning);
      case "not-ca" -> target.with(Extension.basicConstraints, new BasicConstraints(false));
      case "pathlen" -> target.with(Extension.basicConstraints, new BasicConstraints(0));
      case "critical" -> target.with(new ASN1ObjectIdentifier("1.2.3"), DERNull.INSTANCE);
      case "policy" ->
          target.with(Extension.policyConstraints, new PolicyConstraints(BigInteger.ZERO, null));
      case "permit" -> constrainNames(target == own ? root : target, 0, value);
      case "exclude" -> constrainNames(root, 1, value);
      case "critical-names" -> own.hasCriticalNames = true;
      case "critical-crl-location" ->
          own.with(
              Extension.cRLDistributionPoints,
              new DERSequence(
                  new DistributionPoint(null, null, new GeneralNames(name("example.com")))));
      case "pinned" -> isPinned = true;
      case "self-signed" -> own.issuer = own;
      case "other-ca" -> target.issuer = authority(root.name);
      case "extra" -> intermediates.add(0, authority("unrelated"));
      case "chain" -> {
        own.issuer = middle;
        intermediates.add(middle);
      }
      default -> throw new IllegalArgumentException(deviation);
    }
  }

  private static void limitUsage(DraftCertificate certificate, KeyPurposeId usage) {
    certificate.with(Extension.extendedKeyUsage, new ExtendedKeyUsage(usage));
  }

  private static void constrainNames(DraftCertificate authority, int tag, String tree) {
    DERSequence trees = new DERSequence(new GeneralSubtree(name(tree)));
    authority.with(
        Extension.nameConstraints, new DERSequence(new DERTaggedObject(false, tag, trees)));
  }

  private static GeneralName name(String text) {
    return new GeneralName(
        Character.isDigit(text.charAt(0)) ? GeneralName.iPAddress : GeneralName.dNSName, text);
  }

  private static DraftCertificate authority(String name) {
    return new DraftCertificate(name).with(Extension.basicConstraints, new BasicConstraints(true));
  }
}
