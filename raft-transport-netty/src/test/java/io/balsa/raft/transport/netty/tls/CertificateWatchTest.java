package io.balsa.raft.transport.netty.tls;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.transport.netty.tls.TestAuthority.Issued;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("slow")
@ParameterizedClass
@EnumSource(names = {"JDK", "OPENSSL"})
final class CertificateWatchTest {
  private final SslProvider provider;
  @TempDir private Path directory;
  private Instant now = Instant.now();
  private TestAuthority authority;
  private Issued other;
  private Path revocations;
  private ReloadingTls server;

  CertificateWatchTest(SslProvider provider) {
    this.provider = provider;
  }

  @BeforeEach
  void issueCertificates() throws Exception {
    authority = new TestAuthority(directory, "ca");
    other = authority.issue("other", builder -> builder.notAfter(now.plus(Duration.ofHours(1))));
    revocations = authority.revoke();
    server =
        ReloadingTls.load(
            authority
                .settings(authority.issue("n1"))
                .provider(provider)
                .revocationList(revocations)
                .clock(() -> now)
                .build());
  }

  private ReloadingTls caller() {
    return ReloadingTls.load(
        authority.settings(other).provider(provider).reloadInterval(Duration.ofHours(1)).build());
  }

  private EmbeddedChannel connect(boolean isClient) {
    return connect(caller(), isClient);
  }

  private EmbeddedChannel connect(ReloadingTls caller, boolean isClient) {
    CertificateWatch watch = CertificateWatch.of(server, true).orElseThrow();

    TlsHandshake handshake =
        new TlsHandshake(caller, server, "n1", isClient ? watch.endAtExpiry() : watch);
    assertThat(handshake.serverFailure()).isEmpty();
    handshake.serverChannel.freezeTime();
    return handshake.serverChannel;
  }

  private static boolean survives(EmbeddedChannel connection, int checks) {
    for (int i = 0; i < checks; i++) {
      connection.advanceTimeBy(100, TimeUnit.MILLISECONDS);
      connection.runPendingTasks();
    }
    return connection.isOpen();
  }

  @Test
  void expiryDisconnectsAClientButNoHost() throws Exception {
    EmbeddedChannel client = connect(true);
    EmbeddedChannel host = connect(false);
    assertThat(survives(client, 10)).isTrue();

    now = now.plus(Duration.ofHours(2));
    assertThat(survives(client, 10)).isFalse();
    addAuthority();
    assertThat(survives(host, 10)).isTrue();
  }

  @Test
  void addedAuthorityKeepsFirstAndResumedSessionsWithAnIntermediateCertificate() throws Exception {
    X509Bundle issuer =
        authority.issue("issuer", builder -> builder.setIsCertificateAuthority(true)).bundle();
    X509Bundle leaf = new CertificateBuilder().ecp256().subject("CN=leaf").buildIssuedBy(issuer);
    Files.writeString(other.certificate(), leaf.getCertificatePEM() + issuer.getCertificatePEM());
    Files.writeString(other.key(), leaf.getPrivateKeyPEM());
    ReloadingTls caller = caller();
    List<EmbeddedChannel> clients = List.of(connect(caller, true), connect(caller, true));

    addAuthority();

    assertThat(clients).allMatch(client -> survives(client, 10));
  }

  private void addAuthority() throws Exception {
    String added = Files.readString(new TestAuthority(directory, "next").file());
    Files.writeString(authority.file(), Files.readString(authority.file()) + added);
  }

  @Test
  void revocationDisconnectsButAMissingListDoesNot() throws Exception {
    EmbeddedChannel client = connect(true);
    Files.delete(revocations);
    assertThat(survives(client, 10)).isTrue();

    authority.revoke(other.bundle().getCertificate());
    assertThat(survives(client, 1)).isFalse();
  }

  @Test
  void removalOfTheAuthorityDisconnectsUnlessItIsBrief() throws Exception {
    EmbeddedChannel host = connect(false);
    Path next = new TestAuthority(directory, "next").file();
    String both = Files.readString(next) + Files.readString(authority.file());
    Files.copy(next, authority.file(), REPLACE_EXISTING);
    assertThat(survives(host, 1)).isTrue();
    Files.writeString(authority.file(), both);
    assertThat(survives(host, 10)).isTrue();

    Files.copy(next, authority.file(), REPLACE_EXISTING);
    assertThat(survives(host, 10)).isFalse();
  }
}
