package io.balsa.raft.transport.netty;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.balsa.raft.transport.netty.tls.PeerCertificate;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.Optional;

/**
 * The security settings of a transport. Without TLS contexts, no connection is encrypted. Thread-safe.
 */
record ConnectionSecurity(
    Optional<TlsContexts> tls,
    TlsMode mode,
    Plaintext plaintext,
    Optional<PeerIdentity> identity,
    Optional<ClientAddressVerifier> clientAddresses) {

  Encryption inbound(Address listener) {
    return Encryption.ofInbound(tls, acceptsPlaintext(listener));
  }

  private boolean acceptsPlaintext(Address listener) {
    return tls.isEmpty() || !listener.usesTls().orElse(mode == TlsMode.REQUIRE);
  }

  /** Returns the rule for a listener's address, which doesn't restrict one that requires TLS. */
  Plaintext ruleForListener(Address listener) {
    return acceptsPlaintext(listener) ? plaintext : Plaintext.ANYWHERE;
  }

  /** Returns the rule for a peer's address, which doesn't restrict an encrypted connection. */
  Plaintext ruleForPeer(Address peer) {
    return tls.isPresent() && encrypts(peer) ? Plaintext.ANYWHERE : plaintext;
  }

  Encryption outbound(Address peer) {
    return Encryption.ofOutbound(tls.filter(contexts -> encrypts(peer)), peer.serverName());
  }

  boolean encrypts(Address peer) {
    return peer.usesTls().orElse(mode != TlsMode.ACCEPT);
  }

  /** Returns a refusal if a client has avoided the required TLS, through a listener that also accepts plaintext. */
  Optional<String> checkClient(Channel channel) {
    return tls.isPresent()
            && mode == TlsMode.REQUIRE
            && channel.pipeline().get(SslHandler.class) == null
        ? Optional.of("this host requires TLS")
        : Optional.empty();
  }

  /** Returns a refusal if the other host's certificate doesn't belong to the given node. */
  Optional<HandshakeRefusal> checkIdentity(Channel channel, NodeId node) {
    boolean encrypted = channel.pipeline().get(SslHandler.class) != null;
    if (identity.isEmpty() || (!encrypted && mode != TlsMode.REQUIRE)) {
      return Optional.empty();
    }
    Optional<X509Certificate> certificate = PeerCertificate.of(channel);
    if (certificate.isPresent() && identity.get().matches(certificate.get(), node)) {
      return Optional.empty();
    }
    String presented =
        certificate.map(CertificateNames::describe).orElse("a connection without certificate");
    return Optional.of(
        new HandshakeRefusal(
            HandshakeRefusal.Reason.WRONG_CERTIFICATE, presented + " doesn't belong to " + node));
  }
}
