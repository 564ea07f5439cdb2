package io.balsa.kv.server;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.ExtendedKeyUsage;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** A certificate authority, which writes the certificates that it issues to PEM files. */
final class TestAuthority {
  private final Path dir;
  private final X509Bundle authority;

  /** The files of a certificate. */
  record Certificate(Path file, Path key) {}

  TestAuthority(Path dir, String name) throws Exception {
    this.dir = Files.createDirectories(dir.resolve(name));
    this.authority =
        new CertificateBuilder()
            .subject("CN=" + name)
            .setIsCertificateAuthority(true)
            .setKeyUsage(true, KeyUsage.keyCertSign, KeyUsage.cRLSign)
            .buildSelfSigned();
    Files.writeString(file(), authority.getCertificatePEM());
  }

  /** Returns the certificate of the authority. */
  Path file() {
    return dir.resolve("ca.pem");
  }

  /** Issues a certificate for servers and clients on the loopback interface, or replaces it. */
  Certificate issue(String commonName) throws Exception {
    X509Bundle issued =
        new CertificateBuilder()
            .subject("CN=" + commonName + ",O=test")
            .addSanIpAddress("127.0.0.1")
            .addSanDnsName("localhost")
            .setKeyUsage(true, KeyUsage.digitalSignature)
            .addExtendedKeyUsage(ExtendedKeyUsage.PKIX_KP_SERVER_AUTH)
            .addExtendedKeyUsage(ExtendedKeyUsage.PKIX_KP_CLIENT_AUTH)
            .buildIssuedBy(authority);
    Certificate files =
        new Certificate(dir.resolve(commonName + ".pem"), dir.resolve(commonName + ".key"));
    replace(files.key(), issued.getPrivateKeyPEM());
    replace(files.file(), issued.getCertificatePathPEM());
    return files;
  }

  private static void replace(Path file, String content) throws Exception {
    Path complete = Files.writeString(file.resolveSibling("new"), content);
    Files.move(complete, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
