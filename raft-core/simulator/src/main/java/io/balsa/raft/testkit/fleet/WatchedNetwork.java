package io.balsa.raft.testkit.fleet;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.testkit.world.SimDialer;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.SimTransport;
import org.jspecify.annotations.Nullable;

/** The network of a process. Checks that the process never contacts an endpoint of another site. */
record WatchedNetwork(Site site, SimProcess process) implements Transport.Network {
  private String checked(String endpoint) {
    site.fleet.check(
        endpoint.startsWith(site.name), "CopyStaysApart", () -> process + " turns to " + endpoint);
    return endpoint;
  }

  @Override
  public Transport transport(NodeId self, String own) {
    return new SimTransport(site.fleet.network, process, self) {
      @Override
      protected @Nullable String hostOf(NodeId peer) {
        String endpoint = locate(peer);
        return endpoint == null ? null : checked(endpoint);
      }
    };
  }

  @Override
  public Dialer dialer() {
    Dialer dialer = new SimDialer(site.fleet.network, process);
    return (endpoint, request, timeout) -> dialer.request(checked(endpoint), request, timeout);
  }
}
