package io.balsa.examples.readme;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;

/** Creates the files that the guide to TLS describes. */
final class Certificates {
  private Certificates() {}

  /** Writes {@code ca.pem}, and {@code NAME.pem} and {@code NAME.key} for each name. */
  static void write(Path dir, String... names) throws Exception {
    X509Bundle authority =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=CA")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    Files.writeString(dir.resolve("ca.pem"), authority.getCertificatePEM());
    for (String name : names) {
      X509Bundle certificate =
          new CertificateBuilder()
              .ecp256()
              .subject("CN=" + name)
              .addSanIpAddress("127.0.0.1")
              .buildIssuedBy(authority);
      Files.writeString(dir.resolve(name + ".pem"), certificate.getCertificatePEM());
      Files.writeString(dir.resolve(name + ".key"), certificate.getPrivateKeyPEM());
    }
  }
}
