package io.balsa.kv.server.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.server.config.TlsFlags.KeyFiles;
import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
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
}
