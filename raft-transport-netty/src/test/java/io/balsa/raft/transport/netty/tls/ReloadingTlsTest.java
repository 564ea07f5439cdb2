package io.balsa.raft.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.tls.TestAuthority.Issued;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.CertificateBuilder;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.util.io.pem.PemObject;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("slow")
final class ReloadingTlsTest {
  @TempDir private Path directory;

  private TestAuthority authority;
  private Issued own;

  @BeforeEach
  void issueCertificate() throws Exception {
    authority = new TestAuthority(directory, "ca");
    own = authority.issue("n1");
  }

  /** BoringSSL must be available here, because the build ships it. */
  @ParameterizedTest
  @EnumSource(
      value = SslProvider.class,
      names = {"JDK", "OPENSSL"})
  void hostsAuthenticateEachOther(SslProvider provider) throws Exception {
    assertThat(OpenSsl.isAvailable()).isTrue();
    ReloadingTls tls =
        load(
            authority
                .settings(own)
                .provider(provider)
                .applicationProtocols(List.of("h2", "http/1.1")));
    TlsHandshake handshake = new TlsHandshake(tls, tls, "n1");
    assertThat(handshake.serverFailure()).isEmpty();
    assertThat(handshake.clientFailure()).isEmpty();
    assertThat(handshake.applicationProtocol()).isEqualTo("h2");
    assertThat(handshake.version()).isEqualTo("TLSv1.3");
    assertThat(handshake.serverCertificate()).isEqualTo(own.bundle().getCertificate());

    TlsHandshake otherHost = new TlsHandshake(tls, tls, "n2");
    assertThat(otherHost.clientFailure().orElseThrow())
        .contains("certificate CN=n1")
        .contains("isn't valid for n2, only for [n1, 127.0.0.1]");
  }

  @ParameterizedTest
  @EnumSource(
      value = SslProvider.class,
      names = {"JDK", "OPENSSL"})
  void untrustworthyClientsAreRefused(SslProvider provider) throws Exception {
    Issued revoked = authority.issue("revoked");
    Issued expired =
        authority.issue(
            "expired",
            builder ->
                builder
                    .notBefore(Instant.now().minus(Duration.ofDays(9)))
                    .notAfter(Instant.now().minus(Duration.ofDays(1))));
    TestAuthority stranger = new TestAuthority(directory, "stranger-ca");
    ReloadingTls server =
        load(
            authority
                .settings(own)
                .provider(provider)
                .revocationList(authority.revoke(revoked.bundle().getCertificate())));

    assertRefused(
        server,
        authority.settings(revoked).provider(provider),
        "CN=revoked (serial",
        "was revoked");
    assertRefused(
        server, authority.settings(expired).provider(provider), "CN=expired", "expired on");
    assertRefused(
        server,
        stranger
            .settings(stranger.issue("n9"))
            .trustedAuthorities(authority.file())
            .provider(provider),
        "was issued by CN=stranger-ca, which isn't among the trusted CAs");
    assertRefused(
        server,
        TlsSettings.builder().trustedAuthorities(authority.file()).provider(provider),
        "has no certificate from the CAs that this host trusts");
  }

  @ParameterizedTest
  @CsvSource({"JDK, TLS_1_2", "JDK, TLS_1_3", "OPENSSL, TLS_1_2", "OPENSSL, TLS_1_3"})
  void revocationListIsReloadedOnItsOwnAndHoldsForResumedSessions(
      SslProvider provider, TlsVersion version) throws Exception {
    Issued other = authority.issue("n2");
    Path list = authority.revoke();
    ReloadingTls server = load(authority.settings(own).provider(provider).revocationList(list));
    ReloadingTls client =
        load(authority.settings(other).provider(provider).versions(version, version));
    Supplier<String> refusal =
        () -> new TlsHandshake(client, server, "n1").serverFailure().orElse("");
    Files.delete(own.key());
    Files.delete(list);
    assertThat(refusal.get()).contains("can't be checked for revocation");
    authority.revoke();
    assertThat(refusal.get()).isEmpty();
    assertThat(refusal.get()).isEmpty();
    new TestAuthority(directory, "other-issuer").revoke(other.bundle().getCertificate());
    assertThat(refusal.get()).contains("was revoked");
  }

  @Test
  void hostsWithEd25519KeysAuthenticateEachOther() throws Exception {
    Issued edwards =
        authority.issue(
            "n2",
            builder -> builder.algorithm(CertificateBuilder.Algorithm.ed25519).addSanDnsName("n2"));
    ReloadingTls tls = load(authority.settings(edwards).applicationProtocols(List.of("h2")));
    TlsHandshake handshake = new TlsHandshake(tls, tls, "n2");
    assertThat(handshake.serverFailure()).isEmpty();
    assertThat(handshake.clientFailure()).isEmpty();
    assertThat(handshake.applicationProtocol()).isEqualTo("h2");
  }

  private static void assertRefused(
      TlsContexts server, TlsSettings.Builder client, String... reasons) {
    TlsHandshake handshake = new TlsHandshake(load(client), server, "n1");
    assertThat(handshake.serverFailure().orElse("accepted")).contains(reasons);
    assertThat(handshake.clientFailure().orElse("accepted"))
        .containsPattern("the other host (refuses|requires|reports|doesn't trust)");
  }

  @Test
  void serverOfUnknownAuthorityIsRefused() throws Exception {
    TestAuthority other = new TestAuthority(directory, "other-ca");
    ReloadingTls server = load(authority.settings(own).requireClientCertificate(false));
    TlsHandshake handshake =
        new TlsHandshake(load(other.settings(other.issue("n2"))), server, "n1");
    assertThat(handshake.clientFailure().orElseThrow())
        .contains("certificate CN=n1")
        .contains("was issued by CN=ca, which isn't among the trusted CAs in " + other.file());

    TlsHandshake trusting =
        new TlsHandshake(load(TlsSettings.builder().trustAnyServer(true)), server, "n2");
    assertThat(trusting.clientFailure()).isEmpty();
  }

  @Test
  void onlyAllowedNamesAreAccepted() {
    TlsContexts client = load(authority.settings(own));
    assertThat(failure(client, authority.settings(own).allowedCommonNames(List.of("n0", "n1"))))
        .isEqualTo("accepted");
    assertThat(failure(client, authority.settings(own).allowedCommonNames(List.of("n0"))))
        .contains("has none of the allowed common names [n0]");
    assertThat(failure(client, authority.settings(own).allowedHostNames(List.of("127.0.0.1"))))
        .isEqualTo("accepted");
    assertThat(failure(client, authority.settings(own).allowedHostNames(List.of("n0"))))
        .contains("is valid for none of the allowed host names [n0]");
  }

  private static String failure(TlsContexts client, TlsSettings.Builder server) {
    return new TlsHandshake(client, load(server), "n1").serverFailure().orElse("accepted");
  }

  @Test
  void versionsAndCipherSuitesAreLimited() throws Exception {
    String suite = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    ReloadingTls old =
        load(
            authority
                .settings(own)
                .versions(TlsVersion.TLS_1_2, TlsVersion.TLS_1_2)
                .cipherSuites(List.of(suite)));
    ReloadingTls modern = load(authority.settings(own));
    TlsHandshake handshake = new TlsHandshake(modern, old, "n1");
    assertThat(handshake.version()).isEqualTo("TLSv1.2");
    assertThat(handshake.cipherSuite()).isEqualTo(suite);

    ReloadingTls strict =
        load(authority.settings(own).versions(TlsVersion.TLS_1_3, TlsVersion.TLS_1_3));
    assertThat(new TlsHandshake(old, strict, "n1").clientFailure().orElseThrow())
        .contains("no TLS version in common");
    assertThat(
            new TlsHandshake(
                    strict, load(authority.settings(own).cipherSuites(List.of(suite))), "n1")
                .clientFailure())
        .as("cipher suites of TLS 1.3 stay enabled")
        .isEmpty();

    assertThatThrownBy(() -> load(authority.settings(own).cipherSuites(List.of(suite, "ROT13"))))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("unknown or insecure cipher suites: ROT13");
  }

  @Test
  void filesMayBeReplacedDuringTheStart() throws Exception {
    Issued renewed = authority.issue("renewed");
    Path certificate = directory.resolve("replaced.pem");
    Files.copy(own.certificate(), certificate);
    TlsSettings settings =
        TlsSettings.builder()
            .certificate(certificate, renewed.key())
            .trustedAuthorities(authority.file())
            .build();
    CompletableFuture<ReloadingTls> loading =
        CompletableFuture.supplyAsync(() -> ReloadingTls.load(settings));
    Files.copy(renewed.certificate(), certificate, StandardCopyOption.REPLACE_EXISTING);
    assertThat(loading.get(20, TimeUnit.SECONDS).certificate())
        .contains(renewed.bundle().getCertificate());
  }

  @Test
  void traditionalKeyFormatsAreSupported() throws Exception {
    for (Issued issued : List.of(own, authority.issue("rsa", CertificateBuilder::rsa2048))) {
      StringWriter pem = new StringWriter();
      try (JcaPEMWriter writer = new JcaPEMWriter(pem)) {
        writer.writeObject(issued.bundle().getKeyPair().getPrivate());
      }
      assertThat(pem.toString()).containsPattern("BEGIN (RSA|EC) PRIVATE KEY");
      Files.writeString(issued.key(), pem.toString());
      assertThat(load(authority.settings(issued)).server()).isNotNull();
    }
  }

  /**
   * Covers the cheap checks for a matching key: an RSA key has the modulus of its certificate, and openssl and Go write an EC key
   * together with its public key.
   */
  @Test
  void keysOfOtherCertificatesAreRefused() throws Exception {
    Issued rsa = authority.issue("rsa", CertificateBuilder::rsa2048);
    Issued otherRsa = authority.issue("other-rsa", CertificateBuilder::rsa2048);
    Issued other = authority.issue("other");
    addPublicKey(own);
    addPublicKey(other);
    for (Issued issued : List.of(rsa, own)) {
      assertThat(load(authority.settings(issued)).server()).isNotNull();
      Issued wrong = issued == rsa ? otherRsa : other;
      assertInvalid(
          authority.settings(issued).certificate(issued.certificate(), wrong.key()),
          "the key in " + wrong.key() + " doesn't belong to the first certificate");
    }
  }

  private static void addPublicKey(Issued issued) throws Exception {
    byte[] certified = issued.bundle().getCertificate().getPublicKey().getEncoded();
    byte[] point = Arrays.copyOfRange(certified, certified.length - 65, certified.length);
    PrivateKeyInfo bare =
        PrivateKeyInfo.getInstance(issued.bundle().getKeyPair().getPrivate().getEncoded());
    ECPrivateKey key =
        new ECPrivateKey(
            256,
            ECPrivateKey.getInstance(bare.parsePrivateKey()).getKey(),
            new DERBitString(point),
            SECObjectIdentifiers.secp256r1);
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(new PemObject("EC PRIVATE KEY", key.getEncoded()));
    }
    Files.writeString(issued.key(), text.toString());
  }

  @Test
  void invalidFilesAreNamed() throws Exception {
    Issued other = authority.issue("n2");
    assertInvalid(
        TlsSettings.builder()
            .requireClientCertificate(false)
            .certificate(own.certificate(), other.key()),
        "the key in "
            + other.key()
            + " doesn't belong to the first certificate in "
            + own.certificate());
    assertInvalid(
        TlsSettings.builder().trustedAuthorities(directory.resolve("missing.pem")),
        directory.resolve("missing.pem") + " doesn't exist");
    assertInvalid(
        TlsSettings.builder().trustedAuthorities(own.key()),
        own.key() + " contains no certificate in PEM format");
    assertInvalid(
        authority.settings(own).revocationList(own.key()),
        own.key() + " contains no valid certificate revocation list");
    assertThatThrownBy(
            () -> TlsSettings.builder().certificate(own.certificate(), own.key()).build())
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("no file with trusted CAs");

    Files.writeString(
        own.key(), Files.readString(own.key()).replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY"));
    assertInvalid(
        authority.settings(own), own.key() + " contains an encrypted key; decrypt it with");
  }

  /** A connection waits while a host is starting, and a health check may give up in the meantime. */
  @Test
  void abortedHandshakeIsExplained() throws Exception {
    ReloadingTls tls = load(authority.settings(own).provider(SslProvider.OPENSSL));
    EmbeddedChannel client =
        new EmbeddedChannel(tls.client().newHandler(ByteBufAllocator.DEFAULT, "n1", 2380));
    EmbeddedChannel server = new EmbeddedChannel(tls.server().newHandler(ByteBufAllocator.DEFAULT));
    client.runPendingTasks();
    ByteBuf hello = client.readOutbound();
    server.writeInbound(hello);
    ByteBuf userCanceled = Unpooled.wrappedBuffer(new byte[] {21, 3, 3, 0, 2, 1, 90});
    assertThatThrownBy(() -> server.writeInbound(userCanceled))
        .satisfies(failure ->
            assertThat(TlsFailures.describe(failure))
                .startsWith("the other host aborted the handshake"));
    client.finishAndReleaseAll();
    server.finishAndReleaseAll();
  }

  private static void assertInvalid(TlsSettings.Builder settings, String message) {
    assertThatThrownBy(() -> load(settings))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining(message);
  }

  @Test
  void changedFilesAreUsedOnceTheyAreValid() throws Exception {
    ReloadingTls tls = load(authority.settings(own));
    SslContext first = tls.server();
    assertThat(tls.server()).isSameAs(first);

    Issued renewed = authority.issue("renewed");
    Files.move(renewed.certificate(), own.certificate(), StandardCopyOption.REPLACE_EXISTING);
    assertThat(tls.server()).as("the certificate doesn't belong to the key yet").isSameAs(first);
    Files.move(renewed.key(), own.key(), StandardCopyOption.REPLACE_EXISTING);
    assertThat(tls.server()).isNotSameAs(first);
    assertThat(new TlsHandshake(tls, tls, "renewed").serverCertificate())
        .isEqualTo(renewed.bundle().getCertificate());

    SslContext second = tls.client();
    Files.delete(authority.file());
    assertThat(tls.client()).isSameAs(second);
  }

  @Test
  void filesAreNotReadBeforeTheIntervalHasPassed() throws Exception {
    ReloadingTls tls = load(authority.settings(own).reloadInterval(Duration.ofHours(1)));
    SslContext first = tls.server();
    authority.issue("n1");
    assertThat(tls.server()).isSameAs(first);
  }

  private static ReloadingTls load(TlsSettings.Builder settings) {
    return ReloadingTls.load(settings.build());
  }
}
