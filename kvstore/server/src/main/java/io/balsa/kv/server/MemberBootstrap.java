package io.balsa.kv.server;

import com.google.common.base.Throwables;
import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.server.config.ClusterDiscovery;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.peer.PeerHttp;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.raft.spi.RaftRuntime;
import java.net.ProtocolException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the identity of a member that has no data yet and either bootstraps a cluster or joins an existing one.
 * Compares the flags with the member lists of the other members, and uses the same rules and error texts as etcd.
 * Blocks for about a minute at most, or until discovery has found all initial members.
 */
final class MemberBootstrap {
  private static final Logger log = LoggerFactory.getLogger(MemberBootstrap.class);

  /**
   * The timeout for queries to the cluster that this member joins, as in etcd. On a busy machine, the first connection of a new
   * process alone can take seconds.
   */
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);

  /** How many election timeouts a new member waits for its cluster, which may start later after a power failure. */
  private static final int JOIN_ELECTIONS = 60;

  /** The timeout for queries to the members of a new cluster; short, because most of them aren't running yet. */
  private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(1);

  private final RaftRuntime runtime;
  private final ServerConfig config;
  private final InitialCluster initialCluster;
  private final PeerPortClient peerPorts;

  private MemberBootstrap(ServerConfig config, RaftRuntime runtime, PeerPort peerPort) {
    this.runtime = runtime;
    this.config = config;
    this.initialCluster = initialCluster(config);
    this.peerPorts = new PeerPortClient(peerPort);
  }

  /** Returns the initial members from the flags or, if they name a discovery service, from this service. */
  private static InitialCluster initialCluster(ServerConfig config) {
    if (config.discovery().isEmpty()) {
      return config.initialCluster();
    }
    ClusterDiscovery.Self self =
        new ClusterDiscovery.Self(
            config.name(), config.urls().advertisePeer(), config.initialCluster().token());
    try {
      return config.discovery().get().discover(self);
    } catch (UsageException e) {
      throw new StartupException("the discovered member list is invalid: " + e.getMessage(), e);
    }
  }

  /**
   * @throws StartupException if the member has run before and mustn't be refilled, or if the cluster to join doesn't respond or doesn't contain
   *     the member
   */
  static MemberIdentity identify(
      ServerConfig config, MemberEnvironment environment, PeerPort peerPort) {
    ForceNewCluster.rejectFlag(config);
    try (ResourceStack resources = new ResourceStack()) {
      MemberBootstrap bootstrap =
          new MemberBootstrap(config, environment.runtime(resources), peerPort);
      return config.joinsExisting() ? bootstrap.join() : bootstrap.bootstrap();
    }
  }

  private MemberIdentity bootstrap() {
    if (config.raft().refillEmptyDirectory() && others().isEmpty()) {
      // Don't bootstrap an empty cluster by mistake: the flags of the first member of a grown
      // cluster may still list only that member.
      throw new StartupException(
          "--balsa-refill-empty-directory: --initial-cluster lists no other member to copy the data from."
              + " List all members, and set --initial-cluster-state=existing. To create a new, empty cluster instead, remove the flag");
    }
    MemberId self = initialCluster.memberId(config.name());
    for (MembersResponse answer : queryOthers(false, BOOTSTRAP_TIMEOUT)) {
      if (findForRefill(answer).isPresent()) {
        return join();
      }
      answer.getMembersList().stream()
          .filter(member -> member.getID() == self.value())
          .findFirst()
          .ifPresent(this::rejectIfStarted);
      if (!hasNewToken(config, answer)) {
        // After a restore or a replacement, the cluster knows this member under another id.
        findSelf(config, answer).ifPresent(this::rejectIfStarted);
      }
    }
    return new MemberIdentity(
        initialCluster.clusterId(), self, config.name(), BootstrapInfo.initial(initialCluster));
  }

  private MemberIdentity join() {
    long deadline = runtime.nanoTime() + JOIN_ELECTIONS * config.raft().electionTimeoutNanos();
    List<MembersResponse> answers = queryOthers(true, JOIN_TIMEOUT);
    while (answers.isEmpty() && !others().isEmpty() && runtime.nanoTime() < deadline) {
      log.info(
          "waiting for a majority of the members at {}. If none can return, see docs/store/lost-majority.md",
          others());
      pause(runtime, config.raft().electionTimeout().multipliedBy(2));
      answers = queryOthers(true, JOIN_TIMEOUT);
    }
    if (answers.isEmpty()) {
      throw new StartupException(
          "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs "
              + others()
              + ". This member has no data, so it needs a majority of the others: start them, and check that all volumes are mounted."
              + " If no majority can return, make a new cluster from a remaining data directory or a backup with 'balsactl snapshot restore'");
    }
    MembersResponse cluster = answers.get(0);
    for (MembersResponse other : answers) {
      if (other.getClusterId() != cluster.getClusterId()) {
        throw new StartupException(
            "the URLs in --initial-cluster belong to members of different clusters: "
                + Long.toHexString(cluster.getClusterId())
                + " and "
                + Long.toHexString(other.getClusterId()));
      }
    }
    Optional<Member> refilled = findForRefill(cluster);
    if (refilled.isPresent()) {
      return joining(cluster, refilled.get());
    }
    Member self = match(cluster.getMembersList());
    rejectIfStarted(self);
    return joining(cluster, self);
  }

  /**
   * Returns the member of a running cluster whose place this empty directory may take. The other members may have changed since
   * the flags were written, so only this member's name and peer URLs are compared.
   */
  private Optional<Member> findForRefill(MembersResponse cluster) {
    return config.raft().refillEmptyDirectory() ? findSelf(config, cluster) : Optional.empty();
  }

  static Optional<Member> findSelf(ServerConfig config, MembersResponse cluster) {
    if (cluster.getRaftClusterId() == 0) {
      return Optional.empty();
    }
    Set<String> urls = Set.copyOf(MemberUrls.texts(config.urls().advertisePeer()));
    return cluster.getMembersList().stream()
        .filter(member ->
            urls.equals(Set.copyOf(member.getPeerURLsList())) || hasMovedHere(config, member))
        .filter(member -> !MemberList.isStarted(member) || member.getName().equals(config.name()))
        .findFirst();
  }

  /**
   * Returns whether the operator has given this member another token than a running peer. As in etcd, this replaces a cluster by a
   * new one, member by member. The default token doesn't count, because members that join usually omit the flag.
   */
  static boolean hasNewToken(ServerConfig config, MembersResponse peer) {
    long own = config.initialCluster().tokenHash();
    return own != 0 && peer.getTokenHash() != 0 && own != peer.getTokenHash();
  }

  private static boolean hasMovedHere(ServerConfig config, Member member) {
    return member.getName().equals(config.name())
        && MemberLocation.isDeclared(config, member.getPeerURLsList());
  }

  private MemberIdentity joining(MembersResponse cluster, Member self) {
    return new MemberIdentity(
        cluster.getClusterId(),
        new MemberId(self.getID()),
        config.name(),
        BootstrapInfo.joined(cluster.getMembersList()));
  }

  /** Checks that the flags and the cluster list the same members, compared by peer URLs, and returns this member. */
  private Member match(List<Member> existing) {
    if (existing.size() != initialCluster.peerUrls().size()) {
      throw mismatch(existing, "member count is unequal");
    }
    Optional<Member> self = Optional.empty();
    for (String name : initialCluster.peerUrls().keySet()) {
      List<String> urls =
          MemberUrls.texts(initialCluster.peerUrlsOf(name)).stream().sorted().toList();
      Optional<Member> match =
          existing.stream()
              .filter(member -> member.getPeerURLsList().stream().sorted().toList().equals(urls))
              .findFirst();
      if (match.isEmpty()) {
        throw mismatch(
            existing, "PeerURLs: no match found for member (" + name + ", " + urls + ")");
      }
      if (name.equals(config.name())) {
        self = match;
      }
    }
    return self.orElseThrow(() -> mismatch(existing, "this member isn't one of them"));
  }

  private StartupException mismatch(List<Member> existing, String reason) {
    List<String> own = MemberUrls.texts(config.urls().advertisePeer());
    boolean isListed =
        existing.stream().anyMatch(member -> member.getPeerURLsList().containsAll(own));
    String advice =
        isListed
            ? "Correct --initial-cluster"
            : "Correct --initial-cluster, or add this member first with 'etcdctl member add'";
    String members =
        existing.stream()
            .map(member ->
                new MemberId(member.getID())
                    + (member.getName().isEmpty() ? "" : " " + member.getName())
                    + " "
                    + member.getPeerURLsList())
            .collect(Collectors.joining(", "));
    return new StartupException(
        "error validating peerURLs {" + members + "}: " + reason + ". " + advice);
  }

  private void rejectIfStarted(Member self) {
    if (MemberList.isStarted(self)) {
      throw alreadyBootstrapped(config, self);
    }
  }

  /** Returns the error for a member that has run before, but has no data. It begins with etcd's text, for which scripts search. */
  static StartupException alreadyBootstrapped(ServerConfig config, Member self) {
    return new StartupException(
        "member "
            + new MemberId(self.getID())
            + " has already been bootstrapped, but the data of "
            + config.name()
            + " isn't in "
            + config.dataDir()
            + ". Mount its volume, or correct --data-dir. If the data is lost, add --balsa-refill-empty-directory to"
            + " copy it from the other members, or remove the member (etcdctl member remove) and add a new one");
  }

  private List<URI> others() {
    return initialCluster.peerUrlsExcept(config.name());
  }

  /**
   * Queries all other members in parallel and returns the successful responses.
   *
   * @throws StartupException if only etcd responds
   */
  private List<MembersResponse> queryOthers(boolean linearizable, Duration timeout) {
    List<CompletableFuture<MembersResponse>> queries =
        others().stream().map(url -> peerPorts.requestMembers(url, linearizable, timeout)).toList();
    List<MembersResponse> answers = new ArrayList<>();
    boolean hasMetEtcd = false;
    for (CompletableFuture<MembersResponse> answer : queries) {
      await(runtime, answer, timeout); // Unlike join, this reacts to an interrupt.
      try {
        answers.add(runtime.join(answer));
      } catch (CompletionException e) {
        log.debug("can't query the member list of a peer", e);
        hasMetEtcd |= Throwables.getRootCause(e) instanceof ProtocolException;
      }
    }
    if (hasMetEtcd && answers.isEmpty()) {
      throw new StartupException(
          "a peer at " + others() + " runs etcd or another HTTP server. " + PeerHttp.ETCD_ADVICE);
    }
    return answers;
  }

  /** Blocks between two queries. Throws a {@link StartupException} if the thread is interrupted. */
  static void pause(RaftRuntime runtime, Duration duration) {
    await(runtime, new CompletableFuture<>(), duration);
  }

  private static void await(RaftRuntime runtime, CompletableFuture<?> event, Duration timeout) {
    try {
      var _ = runtime.await(event, timeout);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while querying the other members", e);
    }
  }
}
