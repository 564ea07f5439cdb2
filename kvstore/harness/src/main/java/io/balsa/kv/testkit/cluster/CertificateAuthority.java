package io.balsa.kv.testkit.cluster;

import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;

/** A certificate authority for clients and servers on this machine, which writes PEM files. Thread-safe. */
public final class CertificateAuthority {
  /** How long before and after now certificates are valid. Longer than the error of any member's clock in the chaos tests. */
  private static final Duration VALIDITY = Duration.ofDays(20 * 365);

  private final Path dir;
  private final Identity own;

  /** A certificate and its private key, in memory and in PEM files. */
  public record Identity(X509Bundle bundle, Path certificate, Path key) {}

  /** Creates an authority with a new key in {@code ca.pem} and {@code ca.key}. Replaces the files of an earlier one. */
  public CertificateAuthority(Path dir, String name) {
    CertificateBuilder builder = builder("CN=" + name).setIsCertificateAuthority(true);
    builder.setKeyUsage(true, KeyUsage.keyCertSign, KeyUsage.cRLSign);
    this.dir = dir;
    this.own = write(dir.resolve("ca"), builder::buildSelfSigned);
  }

  private static CertificateBuilder builder(String subject) {
    return new CertificateBuilder()
        .ecp256()
        .subject(subject)
        .notBefore(Instant.now().minus(VALIDITY))
        .notAfter(Instant.now().plus(VALIDITY));
  }

  /** Issues or replaces the certificate with this common name, in {@code NAME.pem} and {@code NAME.key}. */
  public Identity issue(String name) {
    return issue(name, "CN=" + name);
  }

  /** Like {@link #issue(String)}, with any subject. */
  public Identity issue(String name, String subject) {
    return issue(dir.resolve(name), subject, "localhost");
  }

  /** @param hostNames the server's names in addition to {@link FreePorts#HOST} */
  Identity issue(Path stem, String subject, String... hostNames) {
    CertificateBuilder builder =
        builder(subject)
            .addSanIpAddress(FreePorts.HOST)
            .setKeyUsage(true, KeyUsage.digitalSignature)
            .addExtendedKeyUsageServerAuth()
            .addExtendedKeyUsageClientAuth();
    List.of(hostNames).forEach(builder::addSanDnsName);
    return write(stem, () -> builder.buildIssuedBy(own.bundle()));
  }

  private static Identity write(Path stem, Callable<X509Bundle> certificate) {
    try {
      X509Bundle bundle = certificate.call();
      Path key = Trees.replace(Path.of(stem + ".key"), bundle.getPrivateKeyPEM());
      Path chain = Trees.replace(Path.of(stem + ".pem"), bundle.getCertificatePathPEM());
      return new Identity(bundle, chain, key);
    } catch (Exception e) {
      throw new HarnessException("can't create the certificate " + stem + ": " + e, e);
    }
  }

  /** Returns the authority's own certificate and key. */
  public Identity identity() {
    return own;
  }

  /** Returns the file that clients and servers must trust. */
  public Path certificate() {
    return own.certificate();
  }

  /** Returns the context for HTTP clients that present the certificate. */
  public SSLContext forHttp(Identity client) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          client.bundle().toKeyManagerFactory().getKeyManagers(),
          new TrustManager[] {own.bundle().toTrustManager()},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new HarnessException("can't set up TLS: " + e, e);
    }
  }

  /** Returns the context for gRPC clients that present the certificate. */
  public SslContext forGrpc(Identity client) {
    try {
      return GrpcSslContexts.configure(SslContextBuilder.forClient())
          .trustManager(own.bundle().getCertificate())
          .keyManager(
              client.bundle().getKeyPair().getPrivate(), client.bundle().getCertificatePath())
          .build();
    } catch (SSLException e) {
      throw new HarnessException("can't set up TLS: " + e, e);
    }
  }
}
