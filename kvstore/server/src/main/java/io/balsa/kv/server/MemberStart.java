package io.balsa.kv.server;

import com.google.common.base.Throwables;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.server.config.ClusterDiscovery;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.MembersFile;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.kv.server.pod.PodStart;
import io.balsa.kv.server.start.StartDecision;
import io.balsa.kv.server.start.StartDecision.Adopt;
import io.balsa.kv.server.start.StartDecision.Ask;
import io.balsa.kv.server.start.StartDecision.Convert;
import io.balsa.kv.server.start.StartDecision.Discover;
import io.balsa.kv.server.start.StartDecision.FollowRecord;
import io.balsa.kv.server.start.StartDecision.Refuse;
import io.balsa.kv.server.start.StartDecision.Replace;
import io.balsa.kv.server.start.StartDecision.Retry;
import io.balsa.kv.server.start.StartDecision.Run;
import io.balsa.kv.server.start.StartFacts;
import io.balsa.kv.server.start.StartFacts.Answers;
import io.balsa.kv.server.start.StartRules;
import io.balsa.kv.state.StateFiles;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the data directory of a starting member: gathers {@link StartFacts}, lets {@link StartRules} decide, and acts. Used by the
 * thread that starts the member. Blocks for about a minute at most, unless it waits for discovery or for other pods.
 */
final class MemberStart {
  private static final Logger log = LoggerFactory.getLogger(MemberStart.class);

  private final ServerConfig config;
  private final MemberEnvironment environment;
  private final RaftRuntime runtime;
  private final PeerPort peerPort;
  private final Optional<PodStart> pod;
  private final long begunAt;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /** A locked directory, on which a member may run. */
  record Prepared(DataDirectory directory, EtcdFiles etcd, PeerAddresses addresses) {}

  MemberStart(ServerConfig config, MemberEnvironment environment, RaftRuntime runtime) {
    this.config = config;
    this.environment = environment;
    this.runtime = runtime;
    this.peerPort = environment.peerPort(config);
    this.pod =
        config
            .pods()
            .map(pods ->
                new PodStart(config, environment.statefulSet(pods.set()), runtime, peerPort));
    this.begunAt = runtime.nanoTime();
  }

  PeerPort peerPort() {
    return peerPort;
  }

  /** Lets a pod whose member was removed or replaced join as a new one. Precedes any repair, which the cluster wouldn't confirm. */
  void reuseOutdatedVolume() {
    pod.ifPresent(start -> start.reuseIfOutdated(environment.disk()));
  }

  /**
   * @param onLocked runs when the directory is locked, before its member is changed
   * @throws StartupException if the member must not start
   */
  Prepared prepare(Runnable onLocked, ResourceStack resources) {
    EtcdFiles etcd = new EtcdFiles(environment.disk(), config.dataDir(), config.storage().walDir());
    StartDecision decision = decide(StartFacts.of(inspect(etcd)));
    MemberIdentity identity =
        switch (decision) {
          case Run run -> run.identity();
          case Replace replace -> replace.identity();
          case Adopt adopt -> adopt.former();
          case Convert() -> new EtcdConversion(config, environment, etcd).run().orElseThrow();
          case FollowRecord() -> pod.orElseThrow().identify();
          case Refuse refuse -> throw new StartupException(refuse.reason());
          case Discover _, Ask _, Retry _ -> throw new AssertionError(decision);
        };
    // The peer port is bound before any file is written, but only after the queries. Otherwise,
    // those of other initial members would time out instead of failing immediately.
    Runnable releasePeerPort = peerPort.reserve();
    resources.add("the socket for peers", releasePeerPort);
    DataDirectory directory =
        DataDirectory.open(
            environment.disk(), config.dataDir(), identity, config.storage().walDir());
    resources.add("the data directory", directory::close);
    pod.ifPresent(start -> start.rejectForcingRecordedCluster(directory.identity()));
    if (config.forceNewCluster() || !etcd.areCurrent()) {
      etcd.markOutdated();
    }
    onLocked.run();
    ForceNewCluster.apply(config, directory, environment);
    releasePeerPort.run(); // The transport binds the same port again.
    if (decision instanceof Adopt adopt) {
      adopt(adopt.right(), directory);
    }
    PeerAddresses addresses = new MemberLocation(config, directory, runtime, peerPort).arrive();
    pod.ifPresent(start -> start.claim(directory));
    return new Prepared(directory, etcd, addresses);
  }

  /** Gathers the facts that the rules ask for, until they need no more. */
  private StartDecision decide(StartFacts first) {
    for (StartFacts facts = first; ; ) {
      StartDecision decision = StartRules.decide(config, facts);
      switch (decision) {
        case Discover() -> facts = facts.with(discover());
        case Ask query -> facts = facts.with(awaitAnswers(query));
        case Retry(Ask query) -> {
          log.info("waiting for a majority of the members at {}", query.peers());
          await(new CompletableFuture<>(), config.raft().electionTimeout().multipliedBy(2));
          facts = facts.with(awaitAnswers(query));
        }
        default -> {
          return decision;
        }
      }
    }
  }

  private StartFacts.Directory inspect(EtcdFiles etcd) {
    Disk disk = environment.disk();
    Optional<MemberIdentity> owner =
        DataDirectory.findIdentity(disk, config.dataDir()).filter(_ -> !etcd.areNewer());
    if (owner.isEmpty()) {
      return etcd.findUnconverted().isEmpty() ? new StartFacts.Empty() : new StartFacts.OfEtcd();
    }
    Path files = DataDirectory.filesIn(config.dataDir());
    try {
      return new StartFacts.OfMember(
          owner.get(),
          new DirectoryRepair(disk, files).cluster() != 0,
          new MembersFile(disk, files, owner.get()).hasBeenReady());
    } catch (IOException e) {
      throw DataDirectory.unusable(config.dataDir(), e);
    }
  }

  private InitialCluster discover() {
    ClusterDiscovery.Self self =
        new ClusterDiscovery.Self(
            config.name(), config.urls().advertisePeer(), config.initialCluster().token());
    try {
      return config.discovery().orElseThrow().discover(self);
    } catch (UsageException e) {
      throw new StartupException("the discovered member list is invalid: " + e.getMessage(), e);
    }
  }

  private Answers awaitAnswers(Ask query) {
    CompletableFuture<Answers> answers = ask(query, runtime);
    await(answers, query.timeout());
    return runtime.join(answers);
  }

  /** Queries the peers in parallel. The result completes when all queries have ended, and never fails. */
  private CompletableFuture<Answers> ask(Ask query, RaftRuntime clock) {
    PeerPortClient client = new PeerPortClient(peerPort);
    List<CompletableFuture<MembersResponse>> calls =
        query.peers().stream()
            .map(url -> client.requestMembers(url, query.linearizable(), query.timeout()))
            .toList();
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
        .handle((_, _) ->
            new Answers(
                query.linearizable(),
                calls.stream()
                    .filter(call -> !call.isCompletedExceptionally())
                    .map(CompletableFuture::resultNow)
                    .filter(list -> !list.getIsDisplaced())
                    .toList(),
                calls.stream()
                    .filter(CompletableFuture::isCompletedExceptionally)
                    .map(call -> Throwables.getRootCause(call.exceptionNow()))
                    .anyMatch(ProtocolException.class::isInstance),
                Duration.ofNanos(clock.nanoTime() - begunAt)));
  }

  /** Unlike {@link RaftRuntime#join}, this reacts to an interrupt. */
  private void await(CompletableFuture<?> event, Duration timeout) {
    try {
      var _ = runtime.await(event, timeout);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while querying the other members", e);
    }
  }

  private void adopt(MemberIdentity right, DataDirectory directory) {
    log.warn("{}; taking these ids", describe(right));
    try {
      if (directory.identity().origin().isFounder()) {
        // Clear the directory, because the log contains the old node id. No cluster is recorded, so
        // any data is only moved aside. After a crash, the next start repeats this.
        directory.clear();
        List<String> listed = right.origin().peerUrls().getOrDefault(right.member(), List.of());
        if (config.urls().hasMovedFrom(listed)) {
          // Record the former URLs as the directory's location, so that the move that
          // --balsa-moved-from declares is carried out under the new id.
          directory.location().settle(new MemberLocation.Place(listed, "", "").endpoint());
        }
      } else {
        // etcd has run on the other members of this restore, so their revisions haven't jumped.
        StateFiles.continueHistory(directory.state(), config.state());
      }
      directory.changeIdentity(right);
    } catch (IOException e) {
      throw DataDirectory.unusable(directory.path(), e);
    }
  }

  /**
   * Repeats the decision while the member runs without a Raft cluster, because its peers may start later. Doesn't block. The result fails
   * if the member must stop.
   */
  CompletableFuture<Void> review(MemberContext member, DataDirectory directory) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    boolean hasBeenReady = directory.membersFile().hasBeenReady();
    StartFacts facts =
        StartFacts.of(new StartFacts.OfMember(directory.identity(), false, hasBeenReady));
    reviewLater(member, facts, result);
    return result;
  }

  private void reviewLater(MemberContext member, StartFacts facts, CompletableFuture<Void> result) {
    member
        .timers()
        .schedule(
            StartRules.CHECK_TIMEOUT,
            () -> {
              if (member.node().identity().cluster() == 0) {
                reviewNow(member, facts, result);
                reviewLater(member, facts, result);
              }
            });
  }

  private void reviewNow(MemberContext member, StartFacts facts, CompletableFuture<Void> result) {
    switch (StartRules.decide(config, facts)) {
      case Ask query -> {
        var _ =
            ask(query, member.runtime())
                .thenAccept(answers -> reviewNow(member, facts.with(answers), result));
      }
      case Adopt adopt ->
          result.completeExceptionally(
              new StartupException(
                  describe(adopt.right()) + ". Start it again, so that it takes these ids"));
      case Refuse refuse -> result.completeExceptionally(new StartupException(refuse.reason()));
      case Replace replace when !hasWarned.getAndSet(true) -> log.warn(replace.warning());
      default -> {}
    }
  }

  private static String describe(MemberIdentity right) {
    return "this member chose its ids without its peers, which know it as member %s of cluster %x"
        .formatted(right.describe(), right.clusterId());
  }
}
