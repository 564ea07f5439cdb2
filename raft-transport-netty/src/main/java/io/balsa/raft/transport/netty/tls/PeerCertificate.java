package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.Internal;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;

/** Reads the certificate that the other host of a connection has presented. Thread-safe. */
@Internal
public final class PeerCertificate {
  private PeerCertificate() {}

  /**
   * Returns the certificate, if there is one. If the JDK can't represent its empty subject or issuer, the result is a
   * copy with the name {@code O=(empty)}.
   */
  @SuppressWarnings("exports") // Only callers that use Netty themselves have a channel.
  public static Optional<X509Certificate> of(Channel connection) {
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    if (tls == null) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          ParsedCertificate.of(tls.engine().getSession().getPeerCertificates()[0]).fields());
    } catch (SSLPeerUnverifiedException | CertificateException none) {
      return Optional.empty();
    }
  }
}
