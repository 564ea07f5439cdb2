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
import io.balsa.kv.server.config.StatefulSetApi.Cluster;
import io.balsa.kv.server.config.StatefulSetApi.Content;
import io.balsa.kv.server.config.StatefulSetApi.Unfounded;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.FileOwner;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.MembersFile;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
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
   * The timeout for asking the other pods whether this member was removed or replaced. Short, because a start with data waits for
   * this query, and can continue without an answer.
   */
  private static final Duration OPTIONAL_QUERY_TIMEOUT = Duration.ofSeconds(2);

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
   * If the volume belongs to a removed member, or to a cluster that a restore has replaced, gives it to the pod's new member. Changes
   * nothing until a quorum of the recorded cluster lists that member.
   */
  public void reuseIfOutdated(Disk disk) {
    Optional<MemberIdentity> former =
        DataDirectory.findOwner(disk, config.dataDir()).filter(owner -> isOutdated(disk, owner));
    if (former.isEmpty()) {
      return;
    }
    if (config.forceNewCluster()) {
      throw new StartupException(
          "--force-new-cluster: this volume's member was removed or replaced, and has no later writes. Remove the flag. If no other data remains, set backup.restore to this pod's name. Nothing was changed");
    }
    MemberIdentity successor = awaitIdentity(former);
    if (successor.clusterId() == former.get().clusterId()) {
      discardData(disk, former.get(), successor);
    } else {
      setDataAside(disk, former.get(), successor);
    }
  }

  private boolean isOutdated(Disk disk, MemberIdentity owner) {
    return DataDirectory.isRemoved(disk, config.dataDir())
        || wasReplaced(owner)
        || wasRemovedWhileDown(owner);
  }

  private boolean wasReplaced(MemberIdentity owner) {
    try {
      return record.hasReplaced(owner.clusterId());
    } catch (IOException e) {
      return false; // The claim tries again, and reports the error.
    }
  }

  /** The quorum that lists the successor has all writes that the removed member had. */
  private void discardData(Disk disk, MemberIdentity former, MemberIdentity successor) {
    try (DataDirectory directory =
        DataDirectory.open(disk, config.dataDir(), former, config.storage().walDir())) {
      log.info(
          "member {} was removed; discarding its data, and joining as member {}",
          former.describe(),
          successor.describe());
      directory.reuseFor(successor);
    }
  }

  /** A replaced cluster may have had writes that the restore lacks. */
  private void setDataAside(Disk disk, MemberIdentity former, MemberIdentity successor) {
    Path dir = config.dataDir();
    try (MembersFile known = new MembersFile(disk, DataDirectory.filesIn(dir), former)) {
      if (!known.list().member(former.member()).map(this::isHereOrHasMoved).orElse(true)) {
        record.requireSame(successor.clusterId(), former.clusterId()); // It was never this pod's.
      }
    }
    try (Replacement replacement = new Replacement(disk, dir, FileOwner.WRITER)) {
      DataDirectory.open(disk, replacement.stage(), successor, Optional.empty()).close();
      Optional<Path> kept =
          replacement.decide(config.storage().walDir(), runtime.currentTimeMillis());
      log.info(
          "a restore has replaced cluster {}; moving its data to {}, and joining as member {}",
          Long.toHexString(former.clusterId()),
          kept.orElseThrow(),
          successor.describe());
    } catch (IOException e) {
      throw DataDirectory.unusable(dir, e);
    }
    Replacement.resume(disk, dir);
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
          rejectOtherRunningCluster(self, QUERY_TIMEOUT);
        }
        record.claim(self.clusterId(), isRecovered(self) && !hasServed);
        return;
      } catch (IOException e) {
        if (hasServed) { // An outage of Kubernetes must not become one of the store.
          rejectOtherRunningCluster(self, OPTIONAL_QUERY_TIMEOUT);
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
  private void rejectOtherRunningCluster(MemberIdentity self, Duration timeout) {
    for (MembersResponse answer : query(false, timeout)) {
      if (answer.getClusterId() != self.clusterId()) {
        throw new StartupException(
            "this pod's volume belongs to cluster %x, but other pods run cluster %x. To replace that cluster, stop all pods first"
                .formatted(self.clusterId(), answer.getClusterId()));
      }
    }
  }

  private boolean wasRemovedWhileDown(MemberIdentity owner) {
    return query(false, OPTIONAL_QUERY_TIMEOUT).stream()
        .anyMatch(answer ->
            answer.getClusterId() == owner.clusterId()
                && answer.getRemovedIdsList().contains(owner.member().value()));
  }

  private MemberIdentity awaitIdentity(Optional<MemberIdentity> former) {
    Optional<MemberIdentity> found = Optional.empty();
    while (found.isEmpty()) {
      try {
        Content recorded = record.read();
        if (recorded instanceof Cluster cluster) {
          if (!cluster.isReplacement()) {
            former.ifPresent(owner -> record.requireSame(cluster.id(), owner.clusterId()));
          }
          found = tryToJoin(cluster.id());
        } else if (recorded instanceof Unfounded(Set<Integer> empty)) {
          Optional<String> obstacle = findObstacleToNewCluster(former, empty);
          obstacle.ifPresent(this::pause);
          found = obstacle.isEmpty() ? tryToBootstrap() : Optional.empty();
        } else if (pods.self() == 0 && former.isEmpty()) {
          pauseOrFail(record.describeMark());
        } else {
          pause("the cluster is marked as lost, and no pod has replaced it yet");
        }
      } catch (IOException e) {
        pauseOrFail(describe(e));
      }
    }
    return found.get();
  }

  /**
   * Returns why this pod must wait instead of starting an empty store. A missing record proves nothing, and neither does a silent pod,
   * whose volume may hold the store. So the first pod waits until each other has reported that it has no data.
   */
  private Optional<String> findObstacleToNewCluster(
      Optional<MemberIdentity> former, Set<Integer> emptyPods) throws IOException {
    if (former.isPresent()) {
      return Optional.of(
          "no cluster is recorded, but this volume has outdated data of cluster %x. Bring that cluster's volumes back, or restore it. To begin with an empty store, delete this claim and pod"
              .formatted(former.get().clusterId()));
    } else if (!query(false, QUERY_TIMEOUT).isEmpty()) {
      return Optional.of("other pods run a cluster, and will restore its bootstrap record");
    } else if (pods.self() != 0) {
      if (!emptyPods.contains(pods.self())) {
        record.reportEmpty(pods.self());
      }
      return Optional.of("no pod has started the cluster yet; see the log of " + pods.name(0));
    }
    List<String> silent =
        IntStream.range(1, Math.min(api.replicas(), PodNames.REPLICAS_MAX))
            .filter(ordinal -> !emptyPods.contains(ordinal))
            .mapToObj(pods::name)
            .toList();
    return silent.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "a new cluster starts when all pods have found their volumes empty, and %s haven't yet. Check that they run, and see their logs"
                .formatted(silent));
  }

  /** Returns why the archive forbids an empty store. It is all that remains of a store whose namespace was lost. */
  private Optional<String> findArchivedCluster() {
    Optional<Archive> archive = config.backup().archive();
    try {
      return archive.isEmpty() || archive.get().timelineIds().isEmpty()
          ? Optional.empty()
          : Optional.of(
              "no pod has data, but the archive holds an earlier cluster. To continue with its data, set backup.restore (docs/store/helm.md#restoring). To begin with an empty store, give the archive another location");
    } catch (IOException e) {
      return Optional.of(
          "can't tell whether the archive holds an earlier cluster (%s). Check its URL and the credentials"
              .formatted(e.getMessage()));
    }
  }

  private Optional<MemberIdentity> tryToBootstrap() {
    Optional<String> refusal =
        config.joinsExisting()
            ? Optional.of(
                "no cluster is recorded, and --initial-cluster-state=existing forbids a new one")
            : findArchivedCluster();
    if (refusal.isPresent()) {
      pauseOrFail(refusal.get());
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
