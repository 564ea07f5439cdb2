package io.balsa.kv.server;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.proto.Member;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MembersFile;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides at which URLs this member looks for the others (decision 86). Usually, these are the URLs in the member list. A member that
 * has moved is <i>confined</i> to those in {@code --initial-cluster}, until the list agrees with them. Thread-safe.
 */
final class PeerAddresses {
  private static final Logger log = LoggerFactory.getLogger(PeerAddresses.class);
  private static final Duration WARNING_PERIOD = Duration.ofMinutes(1);

  private final ServerConfig config;
  private final DataDirectory directory;
  private final MemberLocation.Place place;
  private final boolean hasMoved;

  private volatile boolean isConfined;

  /**
   * Whether the log may lack the update of this member's URLs. A peer that has moved too learns them only when this member
   * connects to it.
   */
  private volatile boolean hasMissedUpdate;

  PeerAddresses(
      ServerConfig config,
      DataDirectory directory,
      MemberLocation.Place place,
      boolean isConfined) {
    this.config = config;
    this.directory = directory;
    this.place = place;
    this.hasMoved = isConfined;
    this.isConfined = isConfined;
    this.hasMissedUpdate = !place.outdated().isEmpty();
  }

  /**
   * Returns whether the member's move to new peer URLs was unfinished at its start, so that the member list may have the former
   * URLs.
   */
  boolean hasMoved() {
    return hasMoved;
  }

  /** Returns whether the log may have wrong URLs, because this member has a new address. */
  boolean overridesLog() {
    return isConfined || hasMissedUpdate;
  }

  List<String> ownUrls() {
    return place.advertised();
  }

  /** Returns the URLs at which a member may be contacted; possibly none. */
  List<URI> urlsOf(Member member) {
    List<URI> listed = member.getPeerURLsList().stream().map(URI::create).toList();

    if (overridesLog() && member.getID() == directory.identity().member().value()) {
      return ownUrls().stream().map(URI::create).toList();
    }
    if (!isConfined) {
      return listed;
    }
    InitialCluster flags = config.initialCluster();
    List<URI> named =
        member.getName().equals(config.name()) ? List.of() : flags.peerUrlsOf(member.getName());
    // If the flags lack the member's name, use its listed URLs provided that the flags contain
    // them. A member has no name until it has started.
    return named.isEmpty() && flags.peerUrlsExcept(config.name()).containsAll(listed)
        ? listed
        : named;
  }

  /** Tells the transport where these members are. */
  void connect(Transport transport, MemberList list) {
    for (Member member : list.members()) {
      List<URI> urls =
          isConfined && urlsOf(member).isEmpty() ? urlsOfUnknownNames(list) : urlsOf(member);
      if (!urls.isEmpty()) {
        transport.setEndpoint(MemberList.node(member), MemberUrls.endpoint(urls));
      }
    }
  }

  /**
   * Returns the URLs in {@code --initial-cluster} whose names aren't in the member list. A member may have moved and taken such a
   * name since the end of this member's log. The handshake checks its id.
   */
  private List<URI> urlsOfUnknownNames(MemberList list) {
    Set<String> names = new TreeSet<>(config.initialCluster().peerUrls().keySet());
    names.remove(config.name());
    list.members().forEach(member -> names.remove(member.getName()));
    return names.stream()
        .flatMap(name -> config.initialCluster().peerUrlsOf(name).stream())
        .toList();
  }

  /**
   * After a move, keeps the transport's endpoints up to date. Returns to the URLs in the member list once these agree with the
   * flags.
   */
  void follow(Engine engine, Transport transport, MembersFile known, ResourceStack resources) {
    if (!overridesLog()) {
      return;
    }
    if (isConfined) {
      log.info(
          "the directory has new peer URLs; contacting only {} until the cluster has recorded them",
          config.initialCluster().peerUrls());
    }
    var _ = engine.ready().thenRun(() -> hasMissedUpdate = false);
    RaftNode<?> node = engine.context().node();
    RaftRuntime.Lane lane = engine.context().runtime().lane("kv-addresses");
    resources.add("the addresses of the peers", lane::close);
    Runnable reconnect = () -> connect(transport, new MemberList(node.status().membership()));
    node.addListener(status -> lane.execute(reconnect));
    lane.repeat(
        WARNING_PERIOD, () -> warnOfDifferences(new MemberList(node.status().membership())));
    // Poll until the new URLs are stored, because no listener reports that an entry has become
    // durable.
    Runnable check =
        () -> {
          if (isConfined && isRecorded(node.status(), known.list())) {
            settle();
          }
        };
    var _ = engine.ready().thenRun(() -> lane.repeat(config.raft().electionTimeout(), check));
  }

  /**
   * Returns whether the new URLs are durable in both the log and the {@link MembersFile}, so that the next start won't use the
   * former ones.
   */
  private boolean isRecorded(NodeStatus status, MemberList stored) {
    return status.persistedIndex() >= status.membershipId().index()
        && stored.members().equals(new MemberList(status.membership()).members())
        && differences(stored).isEmpty();
  }

  private List<String> differences(MemberList list) {
    return list.members().stream()
        .filter(member ->
            !Set.copyOf(MemberUrls.texts(urlsOf(member)))
                .equals(Set.copyOf(member.getPeerURLsList())))
        .map(member -> member.getName() + "=" + String.join(",", member.getPeerURLsList()))
        .toList();
  }

  private void warnOfDifferences(MemberList list) {
    if (isConfined && !differences(list).isEmpty()) {
      log.warn(
          "this member has moved, and still contacts only the URLs in --initial-cluster, because the member list differs in {}."
              + " Check that the flag has the present URLs of all members, and start or remove any that are down",
          differences(list));
    }
  }

  private void settle() {
    try {
      directory.location().settle(place.endpoint());
      isConfined = false;
      log.info("the cluster has recorded the new peer URLs");
    } catch (IOException e) {
      log.warn(
          "can't record the end of the move in {}, retrying: {}", directory.path(), e.toString());
    }
  }
}
