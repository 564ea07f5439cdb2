package io.balsa.kv.server;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.server.port.ListenerTls;
import io.balsa.kv.server.port.ReservedPort;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import java.net.SocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The listening sockets of a flag such as {@code --listen-client-urls}: one for each address. An https URL and an http
 * URL can have the same address. Used by the thread that starts the member.
 */
final class ClientSockets {
  private final List<Listener> listeners = new ArrayList<>();

  private record Listener(ReservedPort socket, List<URI> urls) {}

  /**
   * @param reusePort whether other processes may listen on the same ports, too
   * @throws io.balsa.kv.model.StartupException if an address can't be used
   */
  static ClientSockets bind(
      List<URI> urls, String purpose, boolean reusePort, ResourceStack resources) {
    ClientSockets sockets = new ClientSockets();
    Map<SocketAddress, List<URI>> byAddress =
        urls.stream().collect(groupingBy(MemberUrls::address, LinkedHashMap::new, toList()));
    for (List<URI> sameAddress : byAddress.values()) {
      URI url = sameAddress.get(0);
      ReservedPort socket = ReservedPort.bind(MemberUrls.address(url), purpose, reusePort);
      resources.add("the socket on " + url, socket::close);
      sockets.listeners.add(new Listener(socket, sameAddress));
    }
    return sockets;
  }

  /** Returns the sockets, with TLS for https URLs. */
  List<ReservedPort> secured(Optional<ReloadingTls> tls) {
    for (Listener listener : listeners) {
      if (listener.urls.stream().anyMatch(MemberUrls::isTls)) {
        ReloadingTls contexts = tls.orElseThrow();
        boolean hasHttp = !listener.urls.stream().allMatch(MemberUrls::isTls);
        listener.socket.useTls(new ListenerTls(contexts, hasHttp));
      }
    }
    return listeners.stream().map(Listener::socket).toList();
  }
}
