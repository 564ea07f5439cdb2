package io.balsa.kv.http;

import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.balsa.raft.transport.netty.tls.PeerCertificate;
import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/** The common name in a client's certificate, which is the user name of a gRPC client without a token. Stateless. */
public final class ClientCertificate {
  private ClientCertificate() {}

  /** Returns null if the client has presented no certificate, or one without a common name. */
  public static @Nullable String commonName(Channel connection) {
    return PeerCertificate.of(connection)
        .flatMap(CertificateNames::commonName)
        .filter(name -> !name.isEmpty())
        .orElse(null);
  }
}
