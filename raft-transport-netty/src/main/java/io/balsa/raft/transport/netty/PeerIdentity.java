package io.balsa.raft.transport.netty;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.transport.netty.tls.CertificateNames;
import java.security.cert.X509Certificate;
import java.util.function.Function;

/**
 * Decides whether a certificate belongs to a node. Called on the transport's threads, so implementations must not block.
 */
@FunctionalInterface
public interface PeerIdentity {

  /** @param certificate the certificate that the node has presented; its issuer and dates are already verified */
  boolean matches(X509Certificate certificate, NodeId node);

  /** Accepts certificates whose common name (CN) is the node id. The default. */
  static PeerIdentity commonName() {
    return (certificate, node) ->
        CertificateNames.commonName(certificate).filter(node.value()::equals).isPresent();
  }

  /**
   * Accepts certificates that are valid for the node's host name, according to their subject alternative names.
   *
   * @param hostOf returns the host name or IP address of a node, for example {@code id -> id + ".raft.example.com"}
   */
  static PeerIdentity hostName(Function<NodeId, String> hostOf) {
    return (certificate, node) -> CertificateNames.isValidFor(certificate, hostOf.apply(node));
  }

  /** Lets each certificate of a trusted CA act as any node, for nodes that share one. Such a transport can't serve clients. */
  static PeerIdentity any() {
    return new AnyIdentity();
  }
}
