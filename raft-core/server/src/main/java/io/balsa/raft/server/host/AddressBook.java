package io.balsa.raft.server.host;

import io.balsa.raft.RaftNode;
import io.balsa.raft.lifecycle.DirectoryLocation;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Transport;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides at which endpoints this host looks for the others (decision 86), and tells its transport. Thread-safe. The
 * first source that names a host counts:
 *
 * <ol>
 *   <li>the configured list of hosts, if there is one;
 *   <li>the metadata, once it has caught up;
 *   <li>the seeds;
 *   <li>the memberships in the logs.
 * </ol>
 *
 * <p>A directory that has moved or forked is <i>confined</i> to its seeds, until the metadata agrees with them.
 */
final class AddressBook {
  private static final Logger log = LoggerFactory.getLogger(AddressBook.class);

  private final ServerSettings settings;
  private final Transport transport;
  private final DirectoryLocation location;

  /**
   * Whether the directory had moved or forked at this start. The endpoints in the memberships are then ignored until the next
   * start, because they are updated later than the metadata.
   */
  private final boolean hasStartedConfined;

  /** The endpoints from the configured list of hosts, the metadata and the seeds. Guarded by this object. */
  private final Map<NodeId, String> known;

  private volatile boolean isConfined;

  /**
   * The pending snapshot of the metadata with the new endpoints, after which a moved host may contact more than its seeds. Used
   * on the lane of the {@link HostAgent}.
   */
  private @Nullable CompletableFuture<?> snapshot;

  /**
   * Records this host's endpoint in its data directory, and passes the seeds to the transport. Blocks, and throws like {@link
   * DirectoryLocation#arrive}.
   */
  AddressBook(ServerSettings settings, Transport transport, LogStore store) {
    this.settings = settings;
    this.transport = transport;
    location = new DirectoryLocation(settings.disk(), settings.directory());
    try {
      arrive(store);
      isConfined = location.isConfined();
    } catch (IOException e) {
      throw new StorageException("can't use " + settings.directory() + ": " + e, e);
    }
    hasStartedConfined = isConfined;
    known = new TreeMap<>(settings.seeds());
    known.forEach(transport::setEndpoint);
    if (isConfined) {
      log.info(
          "{}: the directory has a new endpoint; contacting only {} until the cluster has recorded them",
          settings.self(),
          known);
    }
  }

  private void arrive(LogStore store) throws IOException {
    try {
      location.arrive(settings.self(), settings.endpoint(), settings.relocation(), store);
    } catch (InvalidConfigException e) {
      throw location
          .endpoint()
          .map(former ->
              Problem.of(Cause.DIRECTORY_MOVED)
                  .withHost(settings.self().value())
                  .withEndpoint(former)
                  .withDetail(String.valueOf(e.getMessage()))
                  .attachTo(e))
          .orElse(e);
    }
  }

  boolean isConfined() {
    return isConfined;
  }

  /**
   * Returns the metadata to show to clients. A host that has just moved or forked replaces the endpoints with those of its seeds;
   * other hosts then have no endpoint.
   */
  Metadata forClients(Metadata metadata) {
    if (!isConfined) {
      return metadata;
    }
    MetadataChange.Builder change = metadata.change();
    metadata
        .hosts()
        .values()
        .forEach(host -> change.addHosts(host.toBuilder().setEndpoint(seedOf(host))));
    return metadata.with(change.build(), metadata.version());
  }

  /**
   * Returns the endpoint that this host records for itself in the metadata: the configured one after a move or with a configured
   * list of hosts. Otherwise, it keeps the recorded endpoint, which only an administrator changes.
   */
  String toRegister(HostRecord own) {
    return isConfined || !settings.wantedHosts().isEmpty()
        ? settings.endpoint()
        : own.getEndpoint();
  }

  /**
   * Updates the peers' endpoints from the metadata, which must have caught up. A host that has just moved or forked first waits
   * until the metadata matches its seeds. Blocks; called on the lane of the {@link HostAgent}.
   */
  void follow(Metadata metadata, RaftNode<?> node) {
    if (!isConfined) {
      metadata
          .hosts()
          .values()
          .forEach(host -> update(NodeId.of(host.getName()), host.getEndpoint()));
    } else if (metadata.isBlank()
        || !metadata.hosts().values().stream()
            .allMatch(host -> host.getEndpoint().equals(seedOf(host)))) {
      snapshot = null;
    } else if (snapshot == null || snapshot.isCompletedExceptionally()) {
      snapshot = node.takeSnapshot(); // A restart must not replay the former endpoints.
    } else if (snapshot.isDone()) {
      settle();
    }
  }

  private String seedOf(HostRecord host) {
    return settings.seeds().getOrDefault(NodeId.of(host.getName()), "");
  }

  private void settle() {
    try {
      location.settle(settings.endpoint());
    } catch (IOException e) {
      throw new StorageException("can't use " + settings.directory() + ": " + e, e);
    }
    isConfined = false;
    log.info("{}: the cluster has recorded the new endpoints", settings.self());
  }

  private synchronized void update(NodeId peer, String endpoint) {
    boolean isConfigured = peer.equals(settings.self()) || settings.wantedHosts().containsKey(peer);
    if (!isConfigured && !endpoint.equals(known.put(peer, endpoint))) {
      transport.setEndpoint(peer, endpoint);
    }
  }

  /**
   * Passes a peer's endpoint from a group's membership to the transport, unless another source names this peer, or this host has
   * moved or forked at this start.
   */
  synchronized void onMembership(NodeId peer, String endpoint) {
    if (!hasStartedConfined && !known.containsKey(peer)) {
      transport.setEndpoint(peer, endpoint);
    }
  }
}
