package io.balsa.raft.testkit.world;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import org.jspecify.annotations.Nullable;

/** The simulated network as a server or a client in this process uses it. Endpoints are the names of simulated hosts. */
public record SimEndpoints(SimNetwork network, SimProcess process) implements Transport.Network {
  @Override
  public Transport transport(NodeId self, String endpoint) {
    return new SimTransport(network, process, self) {
      @Override
      protected @Nullable String hostOf(NodeId peer) {
        return locate(peer);
      }
    };
  }

  @Override
  public Dialer dialer() {
    return new SimDialer(network, process);
  }
}
