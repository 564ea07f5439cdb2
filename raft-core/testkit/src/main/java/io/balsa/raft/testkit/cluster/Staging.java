package io.balsa.raft.testkit.cluster;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.testkit.world.SimDialer;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.SimTransport;
import io.balsa.raft.testkit.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs copies of some directories for a while, at other endpoints and with seeds that name only each other. Whatever the operator
 * declares, they must not turn to another endpoint. They run only the metadata and the locks, which the {@link Histories} don't see.
 */
final class Staging {
  private enum Declared {
    NOTHING,
    MOVE,
    FORK
  }

  private final Datacenter center;
  private final Site site;
  private final String prefix;
  private final Declared declared;

  Staging(Datacenter center, Site site) {
    this.center = center;
    this.site = site;
    prefix = "S" + center.world.now();
    declared = center.pick(List.of(Declared.values()));
  }

  void start() {
    List<Host> originals =
        (center.oneIn(2) ? site.hosts : center.some(site.hosts))
            .stream()
                .filter(host -> host.server().isPresent() && host.cluster() == site.cluster)
                .toList();
    center.note("op", "copies " + originals + " to " + prefix + ", and declares " + declared);
    String seeds =
        originals.stream()
            .map(host -> host.name + "=" + prefix + host.name)
            .collect(Collectors.joining(","));
    originals.forEach(host -> start(host, seeds));
  }

  private void start(Host original, String seeds) {
    SimProcess process = center.world.newProcess(prefix + original.name);
    Disk files = original.directory.copy(center.world).disk.mount(process);
    RaftServer.Builder builder =
        RaftServer.builder(original.name, Directory.ROOT, seeds)
            .network(new WatchedNetwork(process))
            .environment(process, files)
            .logStore(path -> FileLogStore.on(files, path, 16 << 10))
            .config(center.config);
    if (original.isWitness) {
      builder.witness();
    }
    if (declared == Declared.MOVE) {
      builder.movedFrom(original.endpoint);
    } else if (declared == Declared.FORK) {
      builder.forkedFrom(original.endpoint, prefix);
    }
    process.spawn(() -> use(builder));
    center.world.after(6 * World.SECOND, process::crash);
  }

  private void use(RaftServer.Builder builder) {
    RaftServer copy;
    try {
      copy = builder.start();
    } catch (InvalidConfigException e) {
      center.check(declared == Declared.NOTHING, "CopyStarts", e::toString);
      center.world.reached("COPY_REFUSED");
      return;
    }
    boolean hasNewId = copy.identity().cluster() != site.cluster;
    center.check(
        declared == (hasNewId ? Declared.FORK : Declared.MOVE),
        "CopyStaysApart",
        () -> "a copy runs as " + copy.identity() + " after " + declared);
    var unused = copy.locks().acquire("staging").thenRun(() -> center.world.reached("COPY_SERVES"));
    var unusedStatus = copy.admin().status();
  }

  private final class WatchedNetwork implements Transport.Network {
    private final SimProcess process;

    WatchedNetwork(SimProcess process) {
      this.process = process;
    }

    private String checked(String endpoint) {
      center.check(
          endpoint.startsWith(prefix), "CopyStaysApart", () -> process + " turns to " + endpoint);
      return endpoint;
    }

    @Override
    public Transport transport(NodeId self, String own) {
      return new SimTransport(center.network, process, self) {
        private final Map<NodeId, String> peers = new HashMap<>();

        @Override
        public void setEndpoint(NodeId peer, String endpoint) {
          peers.put(peer, checked(endpoint));
        }

        @Override
        protected @Nullable String hostOf(NodeId peer) {
          return peers.get(peer);
        }
      };
    }

    @Override
    public Dialer dialer() {
      Dialer dialer = new SimDialer(center.network, process);
      return (endpoint, request, timeout) -> dialer.request(checked(endpoint), request, timeout);
    }
  }
}
