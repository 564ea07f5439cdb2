package io.balsa.kv.server.start;

import io.balsa.kv.call.Fitness;
import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.RestoredClusterId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.peer.PeerHttp;
import io.balsa.kv.server.start.StartDecision.Adopt;
import io.balsa.kv.server.start.StartDecision.Ask;
import io.balsa.kv.server.start.StartDecision.Refuse;
import io.balsa.kv.server.start.StartDecision.Run;
import io.balsa.kv.server.start.StartFacts.Answers;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which member a process becomes, from its flags, its directory and the member lists of its peers. Uses etcd's rules and
 * error texts where it has any. Pure.
 */
public record StartRules(ServerConfig config, StartFacts facts) {
  /** As in etcd. On a busy machine, the first connection of a new process alone can take seconds. */
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);

  /** How many election timeouts a new member waits for its cluster, which may start later after a power failure. */
  private static final int JOIN_ELECTIONS = 60;

  /** Short, because most members of a new cluster aren't running yet. */
  private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(1);

  /** The timeout and the period of the queries of a member whose ids may be wrong. */
  public static final Duration CHECK_TIMEOUT = Duration.ofSeconds(3);

  public static StartDecision decide(ServerConfig config, StartFacts facts) {
    StartRules rules = new StartRules(config, facts);
    return switch (facts.directory()) {
      case StartFacts.Empty() -> rules.forEmpty();
      case StartFacts.OfEtcd() -> new StartDecision.Convert();
      case StartFacts.OfMember member -> rules.forMember(member);
    };
  }

  // An empty directory.

  private StartDecision forEmpty() {
    if (config.pods().isPresent()) {
      return new StartDecision.FollowRecord();
    } else if (config.forceNewCluster()) {
      return new Refuse(
          "--force-new-cluster: the data directory %s contains no member. Mount its volume, or correct --data-dir. Without the flag, this member would begin an empty store"
              .formatted(config.dataDir()));
    } else if (config.discovery().isPresent() && facts.discovered().isEmpty()) {
      return new StartDecision.Discover();
    } else if (mayRefill() && !config.joinsExisting() && others().isEmpty()) {
      // Don't bootstrap an empty cluster by mistake: the flags of the first member of a grown
      // cluster may still list only that member.
      return new Refuse(
          "--balsa-refill-empty-directory: --initial-cluster lists no other member to copy the data from."
              + " List all members, and set --initial-cluster-state=existing. To create a new, empty cluster instead, remove the flag");
    } else if (facts.peers().isEmpty()) {
      return config.joinsExisting() ? askToJoin() : new Ask(others(), false, BOOTSTRAP_TIMEOUT);
    }
    Answers answers = facts.peers().get();
    if (answers.hasMetEtcd() && answers.lists().isEmpty()) {
      return new Refuse(
          "a peer at " + others() + " runs etcd or another HTTP server. " + PeerHttp.ETCD_ADVICE);
    }
    return answers.isLinearizable() ? join(answers) : bootstrap(answers.lists());
  }

  private StartDecision bootstrap(List<MembersResponse> lists) {
    MemberId self = initial().memberId(config.name());
    for (MembersResponse list : lists) {
      if ((mayRefill() && findSelf(list).isPresent()) || isAwaitedBy(list)) {
        return askToJoin();
      }
      // After a restore or a replacement, the cluster knows this member under another id.
      Optional<Member> started =
          list.getMembersList().stream()
              .filter(member -> member.getID() == self.value() && MemberList.isStarted(member))
              .findFirst()
              .or(() ->
                  findSelf(list).filter(MemberList::isStarted).filter(_ -> !isNewToken(list)));
      if (started.isPresent()) {
        return alreadyBootstrapped(started.get());
      }
    }
    return new Run(
        new MemberIdentity(
            initial().clusterId(), self, config.name(), BootstrapInfo.initial(initial())));
  }

  private Ask askToJoin() {
    return new Ask(others(), true, JOIN_TIMEOUT);
  }

  private StartDecision join(Answers answers) {
    if (answers.lists().isEmpty()) {
      Duration patience = config.raft().electionTimeout().multipliedBy(JOIN_ELECTIONS);
      return !others().isEmpty() && answers.waited().compareTo(patience) < 0
          ? new StartDecision.Retry(askToJoin())
          : new Refuse(
              "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs "
                  + others()
                  + ". This member has no data, so it needs a majority of the others: start them, and check that all volumes are mounted. "
                  + Fitness.WITHOUT_MAJORITY);
    }
    MembersResponse cluster = answers.lists().getFirst();
    for (MembersResponse other : answers.lists()) {
      if (other.getClusterId() != cluster.getClusterId()) {
        return new Refuse(
            "the URLs in --initial-cluster belong to members of different clusters: %x and %x"
                .formatted(cluster.getClusterId(), other.getClusterId()));
      }
    }
    // The other members may have changed since the flags of a refilled member were written.
    return findSelf(cluster)
        .filter(_ -> mayRefill())
        .<StartDecision>map(self -> new Run(joining(cluster, self)))
        .orElseGet(() -> joinAsAdded(cluster));
  }

  /** Requires that the flags and the cluster list the same members, compared by their peer URLs. */
  private StartDecision joinAsAdded(MembersResponse cluster) {
    if (cluster.getMembersCount() != initial().peerUrls().size()) {
      return mismatch(cluster, "member count is unequal");
    }
    for (String name : initial().peerUrls().keySet()) {
      List<URI> urls = initial().peerUrlsOf(name);
      if (findAt(cluster, urls).isEmpty()) {
        return mismatch(
            cluster, "PeerURLs: no match found for member (" + name + ", " + urls + ")");
      }
    }
    return findAt(cluster, initial().peerUrlsOf(config.name()))
        .<StartDecision>map(self ->
            MemberList.isStarted(self)
                ? alreadyBootstrapped(self)
                : new Run(joining(cluster, self)))
        .orElseGet(() -> mismatch(cluster, "this member isn't one of them"));
  }

  private Refuse mismatch(MembersResponse cluster, String reason) {
    List<String> own = MemberUrls.texts(config.urls().advertisePeer());
    boolean isListed =
        cluster.getMembersList().stream()
            .anyMatch(member -> member.getPeerURLsList().containsAll(own));
    String members =
        cluster.getMembersList().stream()
            .map(member ->
                new MemberId(member.getID())
                    + (member.getName().isEmpty() ? "" : " " + member.getName())
                    + " "
                    + member.getPeerURLsList())
            .collect(Collectors.joining(", "));
    return new Refuse(
        "error validating peerURLs {%s}: %s. Correct --initial-cluster%s"
            .formatted(
                members,
                reason,
                isListed ? "" : ", or add this member first with 'etcdctl member add'"));
  }

  // A directory with a member. As in etcd, most flags that describe the cluster no longer matter.

  private StartDecision forMember(StartFacts.OfMember member) {
    MemberIdentity self = member.identity();
    Optional<String> conflict =
        config.joinsExisting() || config.discovery().isPresent() || config.pods().isPresent()
            ? Optional.empty()
            : self.conflictWith(initial(), config.name());
    if (conflict.isPresent()) {
      return new Refuse(
          "the data directory %s belongs to another %s. Correct the flags; if they are right, add --initial-cluster-state=existing"
              .formatted(config.dataDir(), conflict.get()));
    } else if (!member.hasJoined() && self.origin().restoredOn().isPresent()) {
      return checkToken(self, self.origin().restoredOn().get());
    } else if (!mayHaveWrongIds(member)) {
      return new Run(self);
    } else if (facts.peers().isEmpty()) {
      return new Ask(others(), false, CHECK_TIMEOUT);
    }
    return self.origin().isFounder()
        ? checkFounder(self, facts.peers().get())
        : checkConverted(self, facts.peers().get());
  }

  /**
   * An emptied member that reaches no peer derives an initial member's ids from its flags. And an unused restore of etcd gets a
   * partial cluster id, while the members on which etcd has run keep etcd's. The peers would refuse both forever. An initial member that
   * has been ready may have data, even if its record of the Raft cluster is lost.
   */
  private boolean mayHaveWrongIds(StartFacts.OfMember member) {
    MemberIdentity self = member.identity();
    boolean isPartial =
        self.origin().kind() == BootstrapInfo.Kind.JOINED
            && self.clusterId() == RestoredClusterId.partial(self.clusterId());
    return !member.hasJoined()
        && !config.forceNewCluster()
        && (isPartial || (self.origin().isFounder() && !member.hasBeenReady()));
  }

  /** Only the restored member can show that a token is outdated: the others may still run the cluster that the restore replaces. */
  private StartDecision checkToken(MemberIdentity self, MemberId restoredOn) {
    List<URI> urls =
        self.origin().peerUrls().getOrDefault(restoredOn, List.of()).stream()
            .map(URI::create)
            .toList();
    if (facts.peers().isEmpty()) {
      return new Ask(urls, false, BOOTSTRAP_TIMEOUT);
    }
    return facts.peers().get().lists().stream()
        .filter(list -> list.getClusterId() != self.clusterId())
        .findFirst()
        .<StartDecision>map(list ->
            new Refuse(
                ("the token of 'balsactl restore --join' is outdated: it names cluster %x, but the restored member at %s now belongs to cluster %x."
                        + " Run that command again with the token of the latest restore, which begins with %x, and start this member. Its former data is kept")
                    .formatted(self.clusterId(), urls, list.getClusterId(), list.getClusterId())))
        .orElse(new Run(self));
  }

  private StartDecision checkConverted(MemberIdentity self, Answers answers) {
    return answers.lists().stream()
        .map(MembersResponse::getClusterId)
        .filter(id -> id != self.clusterId() && RestoredClusterId.partial(id) == self.clusterId())
        .findFirst()
        .<StartDecision>map(id ->
            new Adopt(self, new MemberIdentity(id, self.member(), self.name(), self.origin())))
        .orElse(new Run(self));
  }

  private StartDecision checkFounder(MemberIdentity self, Answers answers) {
    for (MembersResponse list : answers.lists()) {
      boolean mayJoin = mayRefill() || config.joinsExisting() || isAwaitedBy(list);
      boolean isOtherCluster = list.getClusterId() != self.clusterId();
      Optional<Member> listed =
          findSelf(list).filter(found -> isOtherCluster || found.getID() != self.member().value());
      if (listed.isEmpty()) {
        continue;
      }
      if (mayJoin && !answers.isLinearizable()) {
        // The first query needs no leader, which a new cluster lacks, but its list may be outdated.
        return new Ask(others(), true, CHECK_TIMEOUT);
      } else if (MemberList.isStarted(listed.get()) && !mayRefill()) {
        Refuse refusal = alreadyBootstrapped(listed.get());
        return isOtherCluster && !config.joinsExisting() && isNewToken(list)
            ? new StartDecision.Replace(
                self,
                "the peers belong to another cluster than --initial-cluster-token names. This member waits to begin a new, empty cluster with them."
                    + " If that isn't intended, leave the peers as they are, and stop this member: "
                    + refusal.reason())
            : refusal;
      } else if (mayJoin) {
        return new Adopt(self, joining(list, listed.get()));
      }
    }
    return new Run(self);
  }

  // Both.

  /** Returns the member of a running cluster that has this member's place: its peer URLs, and its name or none. */
  private Optional<Member> findSelf(MembersResponse cluster) {
    return cluster.getMembersList().stream()
        .filter(_ -> cluster.getRaftClusterId() != 0)
        .filter(member -> isAt(member, config.urls().advertisePeer()) || hasMovedHere(member))
        .filter(member -> !MemberList.isStarted(member) || member.getName().equals(config.name()))
        .findFirst();
  }

  /** Returns whether another cluster than that of the flags waits for this member's first start, as a restored one does. */
  private boolean isAwaitedBy(MembersResponse cluster) {
    return cluster.getClusterId() != initial().clusterId()
        && cluster.getTokenHash() == initial().tokenHash()
        && findSelf(cluster).filter(self -> !MemberList.isStarted(self)).isPresent();
  }

  private static Optional<Member> findAt(MembersResponse cluster, List<URI> urls) {
    return cluster.getMembersList().stream().filter(member -> isAt(member, urls)).findFirst();
  }

  private static boolean isAt(Member member, List<URI> urls) {
    return Set.copyOf(MemberUrls.texts(urls)).equals(Set.copyOf(member.getPeerURLsList()));
  }

  private boolean hasMovedHere(Member member) {
    return member.getName().equals(config.name())
        && config.urls().hasMovedFrom(member.getPeerURLsList());
  }

  /**
   * Returns whether the operator has given this member another token than a running peer. As in etcd, this replaces a cluster by a
   * new one, member by member. The default token doesn't count, because members that join usually omit the flag.
   */
  private boolean isNewToken(MembersResponse peer) {
    long own = config.initialCluster().tokenHash();
    return own != 0 && peer.getTokenHash() != 0 && own != peer.getTokenHash();
  }

  private MemberIdentity joining(MembersResponse cluster, Member self) {
    return new MemberIdentity(
        cluster.getClusterId(),
        new MemberId(self.getID()),
        config.name(),
        BootstrapInfo.joined(cluster.getMembersList())
            .with(new DataOrigin(cluster.getDataOrigin())));
  }

  /** The reason begins with etcd's text, for which scripts search. */
  private Refuse alreadyBootstrapped(Member self) {
    return new Refuse(
        ("member %s has already been bootstrapped, but the data of %s isn't in %s. Mount its volume, or correct --data-dir. If the data is lost, add"
                + " --balsa-refill-empty-directory to copy it from the other members, or remove the member (etcdctl member remove) and add a new one")
            .formatted(new MemberId(self.getID()), config.name(), config.dataDir()));
  }

  private boolean mayRefill() {
    return config.raft().refillEmptyDirectory();
  }

  private InitialCluster initial() {
    return facts.discovered().orElse(config.initialCluster());
  }

  private List<URI> others() {
    return initial().peerUrlsExcept(config.name());
  }
}
