package io.balsa.kv.rpc;

import io.balsa.kv.model.UserText;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a client when several clients compete for a member. API servers often share a certificate, so the host
 * distinguishes them, too.
 *
 * @param name the authenticated user, or the common name of the client's certificate; empty if unknown
 * @param host the client's IP address; empty for Unix sockets and for calls within this process
 */
public record ClientId(String name, String host) {

  /** Returns the client at the other end of a connection, without its user. */
  public static ClientId ofPeer(@Nullable String commonName, @Nullable SocketAddress address) {
    return new ClientId(
        commonName == null ? "" : commonName,
        address instanceof InetSocketAddress inet ? inet.getAddress().getHostAddress() : "");
  }

  /**
   * Returns the name under which the client's calls are counted and limited. A name is one account on all hosts. Only clients without a
   * name are told apart by their host.
   */
  public String account() {
    if (!name.isEmpty()) {
      return name;
    }
    return host.isEmpty() ? "(local)" : host;
  }

  @Override
  public String toString() {
    String client = name.isEmpty() ? "a client" : "client '" + UserText.line(name) + "'";
    return client + (host.isEmpty() ? "" : " at " + host);
  }
}
