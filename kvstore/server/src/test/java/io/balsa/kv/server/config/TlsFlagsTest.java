package io.balsa.kv.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.TlsFlags.KeyFiles;
import io.balsa.raft.transport.netty.tls.TlsVersion;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TlsFlagsTest {
  private static final KeyFiles FILES = new KeyFiles(Path.of("c"), Path.of("k"));

  private static ServerConfig config(String flags) {
    return ServerConfig.of(Flags.parse(Arrays.asList(flags.split(" ")), new TreeMap<>()));
  }

  @Test
  void clientPortAndPeerPortHaveSeparateFlags() {
    ServerConfig config =
        config(
            "--cert-file=c --key-file=k --trusted-ca-file=ca --client-crl-file=crl"
                + " --client-cert-allowed-hostname=a,b --peer-auto-tls --self-signed-cert-validity=3");
    TlsFlags client = config.clientTls();
    assertThat(client.certificate()).contains(FILES);
    assertThat(client.trustedCa()).contains(Path.of("ca"));
    assertThat(client.revocations()).contains(Path.of("crl"));
    assertThat(client.allowedHosts()).containsExactly("a", "b");
    assertThat(client.requiresClientCertificate()).isTrue();
    assertThat(config.auth().certificateUsers()).isFalse();
    TlsFlags peer = config.peerTls();
    assertThat(peer.certificate()).isEmpty();
    assertThat(peer.isSelfSigned()).isTrue();
    assertThat(peer.selfSignedYears()).isEqualTo(3);
  }

  @Test
  void certificateHasPriorityOverSelfSignedOne() {
    TlsFlags client = config("--cert-file=c --key-file=k --auto-tls").clientTls();
    assertThat(client.isSelfSigned()).isFalse();
    assertThat(client.certificate()).contains(FILES);
  }

  @Test
  void versionsAndCipherSuitesHaveGoNames() {
    TlsFlags client =
        config(
                "--tls-max-version=TLS1.2 --cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305")
            .clientTls();
    assertThat(client.versionMin()).isEqualTo(TlsVersion.TLS_1_2);
    assertThat(client.versionMax()).isEqualTo(TlsVersion.TLS_1_2);
    assertThat(client.cipherSuites())
        .containsExactly(
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");
  }

  @Test
  void plaintextUrlsCauseWarnings() {
    assertThat(config("--cert-file=c --key-file=k").warnings())
        .singleElement()
        .asString()
        .contains("http://localhost:2379", "neither encrypted nor authenticated");
    assertThat(
            config("--cert-file=c --key-file=k --listen-client-urls=https://localhost:2379")
                .warnings())
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--cert-file=c | --cert-file also needs --key-file",
        "--peer-key-file=k | --peer-key-file also needs --peer-cert-file",
        "--peer-client-cert-file=c | --peer-client-cert-file also needs --peer-client-key-file",
        "--cert-file=c --key-file=k --client-cert-auth | also needs --trusted-ca-file",
        "--auto-tls --client-cert-auth | set --cert-file and --key-file instead",
        "--peer-auto-tls --peer-trusted-ca-file=ca | set --peer-cert-file and --peer-key-file instead",
        "--cert-file=c --key-file=k --client-cert-allowed-hostname=a | keeps nobody out",
        "--peer-cert-allowed-cn=a --peer-cert-allowed-hostname=b | exclude each other",
        "--tls-min-version=TLS1.1 | --tls-min-version must be TLS1.2 or TLS1.3, not 'TLS1.1'",
        "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2 | higher than --tls-max-version",
        "--tls-min-version=TLS1.3 --cipher-suites=x | applies only to TLS 1.2",
        "--self-signed-cert-validity=101 | must be from 1 to 100",
      })
  void contradictionsAreRejected(String flags, String message) {
    assertThatThrownBy(() -> config(flags))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(message);
  }
}
