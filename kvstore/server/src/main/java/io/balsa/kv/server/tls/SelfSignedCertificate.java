package io.balsa.kv.server.tls;

import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.TlsFlags.KeyFiles;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.transport.netty.tls.CertificateEncoder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate for {@code --auto-tls} and {@code --peer-auto-tls}. The certificate's path in the data directory is
 * the same as in etcd, because clients may trust {@code fixtures/client/cert.pem}.
 */
final class SelfSignedCertificate {
  private static final Logger log = LoggerFactory.getLogger(SelfSignedCertificate.class);
  private static final int DAYS_PER_YEAR = 365;
  private static final String KEY = "key.pem";
  private static final String CERTIFICATE = "cert.pem";
  private static final Set<String> LOCAL = Set.of("localhost", "127.0.0.1", "::1");

  private SelfSignedCertificate() {}

  /**
   * Returns the certificate in a directory. Generates a new one if there is none, or if it has expired.
   *
   * @param hosts the names and addresses of this member
   * @throws StartupException if the certificate can't be generated
   */
  static KeyFiles in(Path dir, Collection<String> hosts, int years) {
    KeyFiles files = new KeyFiles(dir.resolve(CERTIFICATE), dir.resolve(KEY));
    try {
      if (Files.exists(files.key()) && isValid(files.certificate())) {
        return files;
      }
      Disk.ofSystem().createDirectories(dir);
      KeyPair keys = generateKeys();
      write(certificate(keys, hosts, years), keys.getPrivate(), dir);
      log.warn(
          "generated the self-signed certificate {}, valid for {} years: connections are encrypted,"
              + " but clients can't verify this member unless they trust this file",
          files.certificate(),
          years);
      return files;
    } catch (IOException | GeneralSecurityException e) {
      throw new StartupException(
          "can't generate a self-signed certificate in " + dir + ": " + e, e);
    }
  }

  private static boolean isValid(Path file) throws IOException {
    if (Files.notExists(file)) {
      return false;
    }
    try (InputStream pem = Files.newInputStream(file)) {
      X509Certificate certificate =
          (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(pem);
      return certificate.getNotAfter().toInstant().isAfter(Instant.now());
    } catch (GeneralSecurityException e) {
      log.warn("replacing {}, which isn't a certificate: {}", file, e.getMessage());
      return false;
    }
  }

  /** Uses P-256. etcd 3.7.4 uses P-521, so clients with BoringSSL, such as gRPC-Java's, fail there with "handshake_failure". */
  private static KeyPair generateKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  private static byte[] certificate(KeyPair keys, Collection<String> hosts, int years)
      throws GeneralSecurityException {
    Set<String> names = new TreeSet<>(LOCAL);
    names.addAll(hosts);
    Instant now = Instant.now();
    Duration validity = Duration.ofDays((long) years * DAYS_PER_YEAR);
    return CertificateEncoder.encode(keys, names, now, now.plus(validity));
  }

  private static void write(byte[] certificate, PrivateKey privateKey, Path dir)
      throws IOException {
    // The certificate is written last: if it exists after a crash, the key is complete.
    Files.deleteIfExists(dir.resolve(CERTIFICATE));
    Disk.ofSystem()
        .replace(
            dir,
            KEY,
            pem("PRIVATE KEY", privateKey.getEncoded()).getBytes(StandardCharsets.US_ASCII));
    Disk.ofSystem()
        .replace(
            dir, CERTIFICATE, pem("CERTIFICATE", certificate).getBytes(StandardCharsets.US_ASCII));
  }

  private static String pem(String type, byte[] content) {
    String text =
        Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII)).encodeToString(content);
    return "-----BEGIN " + type + "-----\n" + text + "\n-----END " + type + "-----\n";
  }
}
