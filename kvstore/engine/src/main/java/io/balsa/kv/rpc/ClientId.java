package io.balsa.kv.rpc;

import io.balsa.kv.proto.command.Caller;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a client when several clients compete for a member. API servers often share a certificate, so the host
 * distinguishes them, too.
 *
 * @param name the authenticated user, or the common name of the client's certificate; empty if unknown
 * @param host the client's IP address; empty for calls within this process
 */
public record ClientId(String name, String host) {

  private static final Context.Key<ClientId> ORIGIN = Context.key("origin of the call");

  /** Returns the client of the current gRPC call. */
  public static ClientId of(Attributes connection) {
    ClientId peer = ORIGIN.get();
    if (peer == null) {
      peer =
          ofPeer(
              ClientCertificate.commonName(connection),
              connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    }
    Caller caller = CallerContext.caller();
    return caller == null ? peer : new ClientId(caller.getUser(), peer.host);
  }

  /** Returns the client at the other end of a connection, without its user. */
  public static ClientId ofPeer(@Nullable String commonName, @Nullable SocketAddress address) {
    return new ClientId(
        commonName == null ? "" : commonName,
        address instanceof InetSocketAddress inet ? inet.getAddress().getHostAddress() : "");
  }

  /** Returns a context whose in-process calls are attributed to this client. It grants no permissions. */
  public Context asOrigin(Context parent) {
    return parent.withValue(ORIGIN, this);
  }

  @Override
  public String toString() {
    String client = name.isEmpty() ? "a client" : "client '" + name + "'";
    return client + (host.isEmpty() ? "" : " at " + host);
  }

  /** Returns the client of the current gRPC call if its connection isn't known. */
  public static ClientId ofCaller() {
    return of(Attributes.EMPTY);
  }
}
