package io.balsa.raft.transport.netty;

import io.balsa.raft.model.NodeId;
import java.security.cert.X509Certificate;

/** {@link PeerIdentity#any}. The transport recognizes it, and then needs no certificate to tell nodes apart. */
record AnyIdentity() implements PeerIdentity {
  @Override
  public boolean matches(X509Certificate certificate, NodeId node) {
    return true;
  }
}
