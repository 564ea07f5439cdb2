package io.balsa.kv.server.pod;

import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.PodNames;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.StatefulSetApi;
import io.balsa.kv.server.config.StatefulSetApi.Recorded;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which member a pod of a StatefulSet becomes (decision 87). Used by the thread that starts the member. The methods block, and
 * throw a {@link StartupException} if the pod must not start.
 */
public final class PodStart {
  private static final Logger log = LoggerFactory.getLogger(PodStart.class);

  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The timeout for asking the other pods whether this member was removed. Short, because every start with data waits for this
   * query, and can continue without an answer.
   */
  private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(2);

  /** How long a problem may block the pod's start. The process then exits, so that the pod's status shows the problem. */
  private static final Duration PROBLEM_MAX = Duration.ofMinutes(1);

  private final ServerConfig config;
  private final PodNames pods;
  private final StatefulSetApi api;
  private final BootstrapRecord record;
  private final RaftRuntime runtime;
  private final PeerPortClient peers;

  private String lastReason = "";

  /** When this pod last had no problem. */
  private long fineAt;

  public PodStart(ServerConfig config, StatefulSetApi api, RaftRuntime runtime, PeerPort port) {
    this.config = config;
    this.pods = config.pods().orElseThrow();
    this.api = api;
    this.record = new BootstrapRecord(pods, api);
    this.runtime = runtime;
    this.peers = new PeerPortClient(port);
    this.fineAt = runtime.nanoTime();
  }

  /** Returns the identity for an empty volume: a member of the recorded cluster, or the first member of a new one. */
  public MemberIdentity identify() {
    if (config.forceNewCluster()) {
      throw new StartupException(
          "--force-new-cluster: this pod has no data. Keep the flag until the pod with the data is ready, and then remove it");
    }
    return awaitIdentity(Optional.empty());
  }

  /**
   * If the volume belongs to a removed member, empties it for the pod's new member. Keeps the data until a quorum of the same
   * cluster lists that new member.
   */
  public void reuseIfRemoved(Disk disk) {
    Optional<MemberIdentity> former =
        DataDirectory.findOwner(disk, config.dataDir())
            .filter(owner ->
                DataDirectory.isRemoved(disk, config.dataDir()) || wasRemovedWhileDown(owner));
    if (former.isEmpty()) {
      return;
    }
    if (config.forceNewCluster()) {
      throw new StartupException(
          "--force-new-cluster: this volume's member was removed, and has no later writes. If no other data remains, copy the directory, and use 'balsactl snapshot restore DIR'. Nothing was changed");
    }
    try (DataDirectory directory =
        DataDirectory.open(disk, config.dataDir(), former.get(), config.storage().walDir())) {
      MemberIdentity successor = awaitIdentity(former);
      log.info(
          "member {} was removed; discarding its data, and joining as member {}",
          former.get().describe(),
          successor.describe());
      directory.reuseFor(successor);
    }
  }

  /**
   * Checks that the directory belongs to the recorded cluster, or records its cluster. This follows the creation of the directory, so
   * a failed first start leaves no record of a cluster that doesn't exist.
   */
  public void claim(DataDirectory directory) {
    MemberIdentity self = directory.identity();
    boolean hasServed = directory.membersFile().hasBeenReady();
    fineAt = runtime.nanoTime();
    while (true) {
      try {
        if (!record.namesCluster()) {
          rejectOtherRunningCluster(self);
        }
        record.claim(self.clusterId(), isRecovered(self) && !hasServed);
        return;
      } catch (IOException e) {
        if (hasServed) { // An outage of Kubernetes must not become one of the store.
          log.warn("starting without a check of the bootstrap record: {}", describe(e));
          return;
        }
        pauseOrFail(describe(e));
      }
    }
  }

  private static boolean isRecovered(MemberIdentity self) {
    return switch (self.origin().kind()) {
      case RESTORED, FORCED, SETTLED -> true;
      case FOUNDER, JOINED, FORCING -> false;
    };
  }

  /**
   * Refuses {@code --force-new-cluster} while the bootstrap record names a cluster, as when a Helm rollback brings the flag back.
   * {@link #claim} would refuse the new cluster id only after the flag has changed the data.
   */
  public void rejectForcingRecordedCluster(MemberIdentity self) {
    BootstrapInfo.Kind origin = self.origin().kind();
    if (!config.forceNewCluster()
        || origin == BootstrapInfo.Kind.FORCING
        || origin == BootstrapInfo.Kind.FORCED) {
      return;
    }
    try {
      if (record.namesCluster()) {
        throw new StartupException(
            "--force-new-cluster: the ConfigMap %s records a cluster. Remove the flag. If that cluster is lost, scale to 0 and set cluster-id to 'lost' in the ConfigMap first. Nothing was changed"
                .formatted(StatefulSetApi.recordName(pods.set())));
      }
    } catch (IOException e) {
      throw new StartupException("--force-new-cluster: " + describe(e), e);
    }
  }

  /**
   * Fails if other pods run a different cluster. A missing bootstrap record doesn't rule that out, because running members
   * restore a deleted one only after a while.
   */
  private void rejectOtherRunningCluster(MemberIdentity self) {
    for (MembersResponse answer : query(false, QUERY_TIMEOUT)) {
      if (answer.getClusterId() != self.clusterId()) {
        throw new StartupException(
            "this pod's volume belongs to cluster %x, but other pods run cluster %x. To replace that cluster, stop all pods first"
                .formatted(self.clusterId(), answer.getClusterId()));
      }
    }
  }

  private boolean wasRemovedWhileDown(MemberIdentity owner) {
    return query(false, REMOVAL_TIMEOUT).stream()
        .anyMatch(answer ->
            answer.getClusterId() == owner.clusterId()
                && answer.getRemovedIdsList().contains(owner.member().value()));
  }

  private MemberIdentity awaitIdentity(Optional<MemberIdentity> former) {
    Optional<MemberIdentity> found = Optional.empty();
    while (found.isEmpty()) {
      try {
        Optional<Recorded> recorded = api.readRecord();
        Optional<Long> cluster = recorded.flatMap(Recorded::cluster);
        if (cluster.isPresent()) {
          former.ifPresent(owner -> record.requireSame(cluster.get(), owner.clusterId()));
          found = tryToJoin(cluster.get());
        } else if (pods.self() != 0 || former.isPresent()) {
          pause("no pod has started the cluster yet; see the log of " + pods.name(0));
        } else if (recorded.isPresent()) {
          pauseOrFail(record.describeMark());
        } else {
          found = tryToBootstrap();
        }
      } catch (IOException e) {
        pauseOrFail(describe(e));
      }
    }
    return found.get();
  }

  private Optional<MemberIdentity> tryToBootstrap() {
    if (config.joinsExisting()) {
      pauseOrFail("no cluster is recorded, and --initial-cluster-state=existing forbids a new one");
      return Optional.empty();
    }
    if (!query(false, QUERY_TIMEOUT).isEmpty()) {
      pause("other pods run a cluster, and will restore its bootstrap record");
      return Optional.empty();
    }
    // Add a random part to the token, so that the ids differ from those of any earlier cluster at
    // these addresses.
    String token = config.initialCluster().token() + runtime.secureRandom().nextLong();
    InitialCluster alone = InitialCluster.parse(config.name() + "=" + pods.ownUrl(), token);
    return Optional.of(
        new MemberIdentity(
            alone.clusterId(),
            alone.memberId(config.name()),
            config.name(),
            BootstrapInfo.initial(alone)));
  }

  private Optional<MemberIdentity> tryToJoin(long cluster) {
    Optional<List<Member>> members =
        query(true, QUERY_TIMEOUT).stream()
            .filter(answer -> answer.getClusterId() == cluster)
            .findFirst()
            .map(MembersResponse::getMembersList);
    if (members.isEmpty()) {
      pauseOrFail(record.describeLoss(cluster));
      return Optional.empty();
    }
    Optional<Member> self =
        members.get().stream()
            .filter(member -> pods.ordinal(member).equals(Optional.of(pods.self())))
            .findFirst();
    if (self.isEmpty()) {
      pause("the leader hasn't added this pod yet; it adds one at a time");
    } else if (!isHereOrHasMoved(self.get())) {
      pauseOrFail(
          "the cluster expects it at %s. If it has moved, add this URL to --balsa-moved-from"
              .formatted(self.get().getPeerURLsList()));
      return Optional.empty();
    }
    return self.map(member ->
        new MemberIdentity(
            cluster,
            new MemberId(member.getID()),
            config.name(),
            BootstrapInfo.joined(members.get())));
  }

  private boolean isHereOrHasMoved(Member self) {
    return self.getPeerURLsList().stream()
        .map(URI::create)
        .anyMatch(url -> url.equals(pods.ownUrl()) || config.urls().movedFrom().contains(url));
  }

  /** Asks all other possible pods for their member lists, and returns the responses. */
  private List<MembersResponse> query(boolean linearizable, Duration timeout) {
    List<CompletableFuture<MembersResponse>> queries =
        config.initialCluster().peerUrlsExcept(config.name()).stream()
            .map(url -> peers.requestMembers(url, linearizable, timeout))
            .toList();
    List<MembersResponse> answers = new ArrayList<>();
    for (CompletableFuture<MembersResponse> query : queries) {
      try {
        answers.add(runtime.join(query));
      } catch (CompletionException e) {
        log.debug("can't query the member list of a pod", e);
      }
    }
    return answers;
  }

  static String describe(IOException failure) {
    return "can't use the API of Kubernetes ("
        + failure
        + "). Check the pod's service account, its role and the network policies";
  }

  /**
   * Pauses without counting towards {@link #PROBLEM_MAX}, for a wait that may rightly last hours, such as while another pod
   * copies the data.
   */
  private void pause(String reason) {
    fineAt = runtime.nanoTime();
    pauseOrFail(reason);
  }

  private void pauseOrFail(String reason) {
    if (runtime.nanoTime() - fineAt > PROBLEM_MAX.toNanos()
        || Thread.currentThread().isInterrupted()) {
      throw new StartupException(config.name() + " can't start: " + reason);
    }
    if (!reason.equals(lastReason)) {
      lastReason = reason;
      log.info("{} is waiting: {}", config.name(), reason);
    }
    runtime.awaitQuietly(new CompletableFuture<>(), RETRY_PAUSE);
  }
}
