package io.balsa.raft.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.pkitesting.CertificateBuilder;
import java.security.cert.X509Certificate;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.junit.jupiter.api.Test;

final class CertificateNamesTest {

  @Test
  void hostNamesMatchAlternativeNamesOnly() throws Exception {
    X509Certificate certificate =
        certificate(
            "CN=common",
            new GeneralName(GeneralName.dNSName, "db_1"),
            new GeneralName(GeneralName.dNSName, "*.example.com"),
            new GeneralName(GeneralName.iPAddress, "10.0.0.1"),
            new GeneralName(GeneralName.iPAddress, "::1"));
    for (String host :
        new String[] {"db_1", "DB_1.", "a.example.com", "10.0.0.1", "::1", "0:0:0:0:0:0:0:1"}) {
      assertThat(CertificateNames.isValidFor(certificate, host)).as(host).isTrue();
    }
    for (String host :
        new String[] {
          "common",
          "example.com",
          ".example.com",
          "a.b.example.com",
          "a.example.org",
          "10.0.0.2",
          ""
        }) {
      assertThat(CertificateNames.isValidFor(certificate, host)).as(host).isFalse();
    }
  }

  @Test
  void lastCommonNameCounts() throws Exception {
    assertThat(CertificateNames.commonName(certificate("CN=b,OU=x,CN=a"))).contains("b");
    assertThat(CertificateNames.commonName(certificate("CN=member+CN=visitor")))
        .contains("visitor");
    assertThat(CertificateNames.commonName(certificate("CN=Zoë"))).contains("Zoë");
    assertThat(CertificateNames.commonName(certificate("O=none"))).isEmpty();
  }

  private static X509Certificate certificate(String subject, GeneralName... alternativeNames)
      throws Exception {
    return new CertificateBuilder()
        .ecp256()
        .subject(subject)
        .setIsCertificateAuthority(true) // required for a self-signed certificate
        .addExtensionOctetString(
            Extension.subjectAlternativeName.getId(),
            false,
            new GeneralNames(alternativeNames).getEncoded())
        .buildSelfSigned()
        .getCertificate();
  }
}
