package io.balsa.kv.server.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.server.config.TlsFlags.KeyFiles;
import io.balsa.raft.transport.netty.tls.CertificateEncoder;
import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SelfSignedCertificateTest {

  @Test
  void certificateIsGeneratedOnceForAllHosts(@TempDir Path dir) throws Exception {
    List<String> hosts = List.of("etcd-0.example", "10.0.0.1", "with_underscore");
    KeyFiles files = SelfSignedCertificate.in(dir, hosts, 2);
    ReloadingTls tls =
        ReloadingTls.load(
            TlsSettings.builder()
                .certificate(files.certificate(), files.key())
                .requireClientCertificate(false)
                .build());
    X509Certificate certificate = tls.certificate().orElseThrow();
    assertThat(List.of("etcd-0.example", "10.0.0.1", "localhost", "127.0.0.1"))
        .allMatch(host -> CertificateNames.isValidFor(certificate, host));
    String key = Files.readString(files.key());
    assertThat(SelfSignedCertificate.in(dir, hosts, 2)).isEqualTo(files);
    assertThat(files.key()).hasContent(key);
  }

  /** Covers the boundaries of the DER encoding: that of times changes in 2050, and that of lengths at 128 and 256 bytes. */
  @Test
  void jdkVerifiesCertificatesOfAnyLength() throws Exception {
    KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
    Instant from = Instant.parse("2049-12-31T23:59:59Z");
    for (int length : new int[] {1, 127, 128, 255, 256}) {
      String host = "a".repeat(length);
      byte[] encoded =
          CertificateEncoder.encode(keys, List.of(host, "::1"), from, from.plusSeconds(1));
      var certificate =
          (X509Certificate)
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(new ByteArrayInputStream(encoded));
      certificate.verify(keys.getPublic());
      assertThat(certificate.getNotBefore()).isEqualTo(from);
      assertThat(certificate.getNotAfter()).isEqualTo(from.plusSeconds(1));
      assertThat(certificate.getSubjectAlternativeNames())
          .map(name -> name.get(1).toString())
          .containsExactly(host, "0:0:0:0:0:0:0:1");
      assertThat(certificate.getExtendedKeyUsage())
          .containsExactly("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");
      assertThat(certificate.getBasicConstraints()).isPositive();
    }
  }
}
