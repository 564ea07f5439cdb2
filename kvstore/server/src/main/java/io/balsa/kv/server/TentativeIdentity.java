package io.balsa.kv.server;

import io.balsa.kv.api.KvException;
import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.RestoredClusterId;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Corrects ids that a member has chosen without its peers, as long as it belongs to no Raft cluster. The peers would otherwise refuse it
 * forever. Thread-safe. There are two cases:
 *
 * <ul>
 *   <li>An emptied member that reaches no peer derives an initial member's ids from its flags. The cluster may know it under other ids.
 *   <li>An unused restore of etcd gets a {@linkplain RestoredClusterId partial id}, but the members on which etcd has run keep etcd's.
 * </ul>
 */
final class TentativeIdentity {
  private static final Logger log = LoggerFactory.getLogger(TentativeIdentity.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final ServerConfig config;
  private final MemberIdentity self;
  private final PeerPortClient peers;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  TentativeIdentity(ServerConfig config, MemberIdentity self, PeerPort port) {
    this.config = config;
    this.self = self;
    this.peers = new PeerPortClient(port);
  }

  private boolean mayBeWrong() {
    boolean isPartial =
        self.origin().kind() == BootstrapInfo.Kind.JOINED
            && self.clusterId() == RestoredClusterId.partial(self.clusterId());
    return (self.origin().isFounder() || isPartial) && !config.forceNewCluster();
  }

  /**
   * Replaces the identity if a peer knows this member under other ids. The log and the state must be closed. Blocks.
   *
   * @throws StartupException if the member has lost its data, and mustn't be refilled
   */
  void correct(DataDirectory directory, MemberEnvironment environment, RaftRuntime runtime) {
    try {
      if (!mayBeWrong()
          || new DirectoryRepair(environment.disk(), DataDirectory.filesIn(directory.path()))
                  .cluster()
              != 0) {
        return;
      }
      CompletableFuture<MemberIdentity> found = new CompletableFuture<>();
      runtime.awaitQuietly(CompletableFuture.anyOf(found, ask(found)), TIMEOUT);
      // Keep the identity of an initial member that has ever been ready. It may have data, even
      // though its record of the Raft cluster id is lost.
      if (!found.isDone()
          || (self.origin().isFounder() && directory.membersFile().hasBeenReady())) {
        return;
      }
      MemberIdentity right = found.join();
      log.warn("{}; taking these ids", describe(right));
      if (self.origin().isFounder()) {
        // Clear the directory, because the log contains the old node id. No cluster is recorded, so
        // any data is only moved aside. After a crash, the next start repeats this.
        directory.clear();
        List<String> listed = right.origin().peerUrls().getOrDefault(right.member(), List.of());
        if (MemberLocation.isDeclared(config, listed)) {
          // Record the former URLs as the directory's location, so that the move that
          // --balsa-moved-from declares is carried out under the new id.
          directory.location().settle(new MemberLocation.Place(listed, "", "").endpoint());
        }
      }
      directory.changeIdentity(right);
    } catch (IOException e) {
      throw DataDirectory.unusable(directory.path(), e);
    } catch (CompletionException e) {
      throw new StartupException(String.valueOf(KvException.unwrap(e).getMessage()), e);
    }
  }

  /**
   * Keeps querying the peers while the member runs without a cluster. The result fails if a peer knows this member under other
   * ids, because only a restart can change them.
   */
  CompletableFuture<Void> watch(MemberContext member) {
    CompletableFuture<MemberIdentity> found = new CompletableFuture<>();
    if (mayBeWrong()) {
      askLater(member, found);
    }
    return found.thenAccept(right -> {
      throw new StartupException(describe(right) + ". Start it again, so that it takes these ids");
    });
  }

  private void askLater(MemberContext member, CompletableFuture<MemberIdentity> found) {
    member
        .timers()
        .schedule(
            TIMEOUT,
            () -> {
              if (member.node().identity().cluster() == 0) {
                var _ = ask(found);
                askLater(member, found);
              }
            });
  }

  /**
   * Queries all peers, and completes {@code found} if one knows this member under other ids. The result completes when all
   * queries have ended.
   */
  private CompletableFuture<Void> ask(CompletableFuture<MemberIdentity> found) {

    return CompletableFuture.allOf(
        config.initialCluster().peerUrlsExcept(config.name()).stream()
            .map(url ->
                self.origin().isFounder() ? askAsFounder(url, found) : askAsConverted(url, found))
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<Void> askAsConverted(URI url, CompletableFuture<MemberIdentity> found) {
    return peers
        .requestMembers(url, false, TIMEOUT)
        .thenAccept(list -> {
          long id = list.getClusterId();
          if (id != self.clusterId() && RestoredClusterId.partial(id) == self.clusterId()) {
            found.complete(new MemberIdentity(id, self.member(), self.name(), self.origin()));
          }
        });
  }

  /**
   * Asks a peer whether it knows this initial member under other ids. The first query needs no leader, which a new cluster lacks.
   * Before the ids are adopted, a linearizable query confirms them, because the first list may be outdated.
   */
  private CompletableFuture<Void> askAsFounder(URI url, CompletableFuture<MemberIdentity> found) {
    return peers
        .requestMembers(url, false, TIMEOUT)
        .thenCompose(list ->
            mayJoin() && findUnderOtherIds(list).isPresent()
                ? peers.requestMembers(url, true, TIMEOUT)
                : CompletableFuture.completedFuture(list))
        .thenAccept(
            list -> findUnderOtherIds(list).ifPresent(listed -> decide(list, listed, found)));
  }

  private Optional<Member> findUnderOtherIds(MembersResponse list) {
    return MemberBootstrap.findSelf(config, list)
        .filter(listed ->
            list.getClusterId() != self.clusterId() || listed.getID() != self.member().value());
  }

  /**
   * Adopts the listed ids if the flags let an empty directory join the cluster. Fails if the member has run before and mustn't be
   * refilled, unless it may be meant for a new cluster.
   */
  private void decide(
      MembersResponse list, Member listed, CompletableFuture<MemberIdentity> found) {
    if (MemberList.isStarted(listed) && !config.raft().refillEmptyDirectory()) {
      StartupException refusal = MemberBootstrap.alreadyBootstrapped(config, listed);
      if (!mayReplace(list)) {
        found.completeExceptionally(refusal);
      } else if (!hasWarned.getAndSet(true)) {
        log.warn(
            "the peers belong to another cluster than --initial-cluster-token names. Waiting for them to restart with empty directories,"
                + " which creates a new, empty cluster. If that isn't intended, stop this member: {}",
            refusal.getMessage());
      }
    } else if (mayJoin()) {
      found.complete(
          new MemberIdentity(
              list.getClusterId(),
              new MemberId(listed.getID()),
              config.name(),
              BootstrapInfo.joined(list.getMembersList())));
    }
  }

  private boolean mayJoin() {
    return config.raft().refillEmptyDirectory() || config.joinsExisting();
  }

  /** Returns whether the flags ask for a new cluster in place of the running one. */
  private boolean mayReplace(MembersResponse running) {
    return running.getClusterId() != self.clusterId()
        && !config.joinsExisting()
        && MemberBootstrap.hasNewToken(config, running);
  }

  private static String describe(MemberIdentity right) {
    return "this member chose its ids without its peers, which know it as member %s of cluster %x"
        .formatted(right.describe(), right.clusterId());
  }
}
