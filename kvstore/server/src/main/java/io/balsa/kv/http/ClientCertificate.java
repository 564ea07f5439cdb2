package io.balsa.kv.http;

import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/** The common name in a client's certificate, which is the user name of a gRPC client without a token. Stateless. */
public final class ClientCertificate {
  private ClientCertificate() {}

  /** Returns null if the client has presented no certificate, or one without a common name. */
  public static @Nullable String commonName(Channel connection) {
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    try {
      return tls != null
              && tls.engine().getSession().getPeerCertificates()[0]
                  instanceof X509Certificate certificate
          ? CertificateNames.commonName(certificate).filter(name -> !name.isEmpty()).orElse(null)
          : null;
    } catch (SSLPeerUnverifiedException noCertificate) {
      return null;
    }
  }
}
