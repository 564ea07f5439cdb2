package io.balsa.kv.rpc;

import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The common name in a client's certificate, which is the user name of a client without a token. Stateless. */
public final class ClientCertificate {
  private static final Attributes.Key<String> COMMON_NAME =
      Attributes.Key.create("common name of the client certificate");

  private ClientCertificate() {}

  /** Returns a filter that reads the common name when a client has connected. */
  public static ServerTransportFilter transportFilter() {
    return new ServerTransportFilter() {
      @Override
      public Attributes transportReady(Attributes transport) {
        SSLSession session = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        Optional<String> name = session == null ? Optional.empty() : commonName(session);
        return name.isEmpty()
            ? transport
            : transport.toBuilder().set(COMMON_NAME, name.get()).build();
      }
    };
  }

  /** Returns the common name; null if there is no certificate, or for the JSON gateway, which accepts only tokens. */
  public static @Nullable String commonName(ServerCall<?, ?> call) {
    return commonName(call.getAttributes());
  }

  static @Nullable String commonName(Attributes connection) {
    return connection.get(COMMON_NAME);
  }

  /** Returns the common name in the certificate of a TLS client, if there is one. */
  public static Optional<String> commonName(SSLSession session) {
    try {
      return session.getPeerCertificates()[0] instanceof X509Certificate certificate
          ? CertificateNames.commonName(certificate).filter(name -> !name.isEmpty())
          : Optional.empty();
    } catch (SSLPeerUnverifiedException noCertificate) {
      return Optional.empty();
    }
  }
}
