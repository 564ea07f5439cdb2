package io.balsa.kv.server;

import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.raft.lifecycle.DirectoryLocation;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Decides whether a data directory may run at the peer URLs in the flags (decision 86). A copied directory has the ids of its
 * original, and its log names the original's peers. New URLs therefore need {@code --balsa-moved-from} or a {@code member
 * update}. Blocks. Used once, while the directory is locked.
 */
final class MemberLocation {
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The peer URLs at which a directory runs, stored as the endpoint in the {@link DirectoryLocation}.
   *
   * @param listening counts only for a start that advertises no URL
   * @param outdated the URLs in the directory's own member list, if it has missed their update; otherwise empty
   */
  record Place(List<String> advertised, String listening, String outdated) {
    Place {
      advertised = advertised.stream().sorted().toList();
    }

    static Place parse(String endpoint) {
      Iterator<String> fields = List.of(endpoint.split(" ", -1)).iterator();
      List<String> advertised = List.of(fields.next().split(","));
      String listening = fields.hasNext() ? fields.next() : "";
      String outdated = fields.hasNext() ? fields.next() : "";
      return new Place(advertised, listening, outdated);
    }

    Place replacing(String urls) {
      return new Place(advertised, listening, urls);
    }

    String urls() {
      return String.join(",", advertised);
    }

    String endpoint() {
      return String.join(" ", urls(), listening, outdated).strip();
    }
  }

  private final ServerConfig config;
  private final DataDirectory directory;
  private final MemberIdentity self;
  private final MemberList known;
  private final RaftRuntime runtime;
  private final PeerPortClient peers;

  MemberLocation(ServerConfig config, DataDirectory directory, RaftRuntime runtime, PeerPort port) {
    this.config = config;
    this.directory = directory;
    this.self = directory.identity();
    this.known = directory.membersFile().list();
    this.runtime = runtime;
    this.peers = new PeerPortClient(port);
  }

  /**
   * Records where the directory runs, and returns the addresses that it may use. Call it before the member connects to any peer.
   *
   * @throws StartupException if the directory has last run elsewhere, and may be a copy
   */
  PeerAddresses arrive() {
    DirectoryLocation location = directory.location();
    try {
      Optional<Place> recorded = location.endpoint().map(Place::parse);
      Place before = recorded.orElseGet(this::firstPlace);
      String listed = placeAt(listedSelf().getPeerURLsList()).urls();
      Place now =
          configured()
              .orElse(placeAt(before.advertised()))
              .replacing(listed.equals(before.outdated()) ? listed : "");
      boolean isConfined = location.isConfined();
      if (configured().isPresent()
          ? !now.urls().equals(before.urls())
          : !now.listening().equals(before.listening())) {
        rejectOtherMembersFlags();
        if (isAlone()
            || (configured().isPresent() && config.urls().hasMovedFrom(before.advertised()))) {
          isConfined |= configured().isPresent();
        } else {
          now = findMemberUpdate(before).orElseThrow(() -> undeclared(before));
          now = now.urls().equals(listed) ? now : now.replacing(listed);
        }
      }
      if (!recorded.equals(Optional.of(now))) {
        if (isConfined) {
          location.confine(now.endpoint());
        } else {
          location.settle(now.endpoint());
        }
      }
      return new PeerAddresses(config, directory, now, isConfined);
    } catch (IOException e) {
      throw DataDirectory.unusable(directory.path(), e);
    }
  }

  /**
   * Returns this member's entry in the stored member list. It has no URLs if that list is lost, and the identity names only other
   * members.
   */
  private Member listedSelf() {
    return known.member(self.member()).orElse(Member.getDefaultInstance());
  }

  /**
   * Returns whether the flags share no address with the stored member list, as when etcd's directory was copied to a staging
   * system.
   */
  private boolean isAmongStrangers() {
    UnaryOperator<String> address = url -> url.substring(url.indexOf(':') + 1);
    List<String> flags =
        Stream.of(otherUrls(), config.urls().advertisePeer(), config.urls().listenPeer())
            .flatMap(List::stream)
            .map(URI::toString)
            .map(address)
            .toList();
    return known.members().size() > 1
        && known.members().stream()
            .flatMap(member -> member.getPeerURLsList().stream())
            .map(address)
            .noneMatch(flags::contains);
  }

  /**
   * Returns the URLs to assume for a directory that has recorded none. etcd ignores {@code --initial-advertise-peer-urls} after
   * its first start, so that flag may be outdated on a converted member.
   */
  private Place firstPlace() {
    Member listed = listedSelf();
    Place place = placeAt(listed.getPeerURLsList());
    return MemberList.isStarted(listed)
            || isAmongStrangers()
            || config.urls().hasMovedFrom(place.advertised())
        ? place
        : configured().orElse(place);
  }

  private Optional<Place> configured() {
    return config.urls().isPeerAdvertised()
        ? Optional.of(placeAt(MemberUrls.texts(config.urls().advertisePeer())))
        : Optional.empty();
  }

  private Place placeAt(List<String> advertised) {
    return new Place(
        advertised, String.join(",", MemberUrls.texts(config.urls().listenPeer())), "");
  }

  /**
   * Returns whether this is the only member, which may change its URLs because it has no peer to disturb. False if the flags name
   * other members without forcing a new cluster, because the wrong volume may be mounted.
   */
  private boolean isAlone() {
    return known.members().size() == 1 && (config.forceNewCluster() || otherUrls().isEmpty());
  }

  private List<URI> otherUrls() {
    return config.initialCluster().peerUrlsExcept(config.name());
  }

  /**
   * Fails if {@code --name} belongs only to other members; names needn't be unique. The volumes were then swapped, even if the
   * flags declare a move.
   */
  private void rejectOtherMembersFlags() {
    List<Long> named =
        known.members().stream()
            .filter(member -> member.getName().equals(config.name()))
            .map(Member::getID)
            .toList();
    if (!named.isEmpty() && !named.contains(self.member().value())) {
      throw new StartupException(
          "the data directory %s belongs to another member: %s, not %s. Mount the right volume, or correct --data-dir or --name"
              .formatted(directory.path(), self.describe(), config.name()));
    }
  }

  /**
   * Returns the new URLs that {@code member update} has given this member. If it was down and has missed the update, asks the
   * members that its flags name.
   */
  private Optional<Place> findMemberUpdate(Place before) {
    Optional<Place> stored = findMemberUpdate(before, known.members());
    if (stored.isPresent()) {
      return stored;
    }
    CompletableFuture<Optional<Place>> found = new CompletableFuture<>();
    Consumer<MembersResponse> examine =
        list -> {
          if (list.getClusterId() == self.clusterId()) {
            findMemberUpdate(before, list.getMembersList())
                .map(Optional::of)
                .ifPresent(found::complete);
          }
        };
    CompletableFuture<?>[] queries =
        otherUrls().stream()
            .map(url -> peers.requestMembers(url, false, QUERY_TIMEOUT).thenAccept(examine))
            .toArray(CompletableFuture<?>[]::new);
    runtime.awaitQuietly(
        CompletableFuture.anyOf(found, CompletableFuture.allOf(queries)), QUERY_TIMEOUT);
    return found.getNow(Optional.empty());
  }

  private Optional<Place> findMemberUpdate(Place before, List<Member> members) {
    return members.stream()
        .filter(member -> member.getID() == self.member().value())
        .map(member -> placeAt(member.getPeerURLsList()))
        .filter(
            listed -> configured().map(listed::equals).orElse(!listed.urls().equals(before.urls())))
        .findFirst();
  }

  private StartupException undeclared(Place before) {
    String now =
        configured()
            .map(place -> "at " + place.urls())
            .orElse("with other --listen-peer-urls. Set --initial-advertise-peer-urls");
    return new StartupException(
        ("%1$s last ran at %2$s, but is now started %3$s. It holds member %4$s of cluster %5$x; if you expect another, mount the right volume."
                + " If it is still at its old URLs, correct the flag."
                + " If the member has moved, and its original never runs again, add --balsa-moved-from=%2$s and list the present URLs of all members in --initial-cluster."
                + " If this is a copy for a separate cluster, add --force-new-cluster."
                + " No member outside --initial-cluster was contacted")
            .formatted(
                UserText.shellWord(directory.path()),
                before.urls(),
                now,
                self.name(),
                self.clusterId()));
  }
}
