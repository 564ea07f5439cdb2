package io.balsa.kv.server;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.engine.EngineParts;
import io.balsa.kv.load.FolderCounters;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MemberNames;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.members.PodNames;
import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.admin.Observations;
import io.balsa.kv.request.Replica;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.SharedSettings;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.server.directory.KeptData;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.MembersFile;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.kv.server.directory.VersionFile;
import io.balsa.kv.server.observe.Surroundings;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.RaftTransport;
import io.balsa.kv.server.peer.UnknownPeers;
import io.balsa.kv.server.pod.PodReconciler;
import io.balsa.kv.state.ApplyHooks;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftMetrics;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a member: repairs and opens its data directory, runs an {@link Engine} on it, and stops it. The same
 * code runs in production and in the simulator, with different {@linkplain MemberEnvironment environments}. Thread-safe.
 */
public final class LocalMember {
  private static final Logger log = LoggerFactory.getLogger(LocalMember.class);

  private final ServerConfig config;
  private final MemberEnvironment environment;
  private final ResourceStack resources;
  private final Frontend frontend;
  private final DataDirectory directory;
  private final RaftRuntime runtime;
  private final PeerAddresses addresses;
  private final Engine engine;
  private final Optional<PodReconciler> reconciler;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  /**
   * Starts a member that refuses clients until {@link #publish} is called. Blocks. Damaged data is repaired first, unless
   * self-repair is disabled.
   *
   * @param frontends binds the client ports, and adds everything that must be closed to the resources
   * @throws StartupException if the member can't start; all resources are then closed
   */
  public static LocalMember open(
      ServerConfig config,
      MemberEnvironment environment,
      Function<ResourceStack, Frontend> frontends) {
    try (ResourceStack starting = new ResourceStack()) {
      RaftRuntime runtime = environment.runtime(starting);
      Replacement.resume(environment.disk(), config.dataDir());
      MemberStart start = new MemberStart(config, environment, runtime);
      start.reuseOutdatedVolume();
      SelfRepair repair = new SelfRepair(config, environment, runtime, SelfRepair.TIMEOUT);
      repair.resume();
      try {
        return openOnce(config, environment, start, frontends);
      } catch (StartupException e) {
        repair.repairAfter(e);
        return openOnce(config, environment, start, frontends);
      }
    } catch (UnsupportedFormatException e) {
      throw new StartupException(String.valueOf(e.getMessage()), e);
    }
  }

  private static LocalMember openOnce(
      ServerConfig config,
      MemberEnvironment environment,
      MemberStart start,
      Function<ResourceStack, Frontend> frontends) {
    ResourceStack resources = new ResourceStack();
    try {
      LocalMember member = new LocalMember(config, environment, start, frontends, resources);
      member.directory.markRunning(true);
      return member;
    } catch (StorageException | InvalidConfigException | NodeStoppedException e) {
      resources.close();
      throw new StartupException(String.valueOf(e.getMessage()), e);
    } catch (RuntimeException | Error e) {
      resources.close();
      throw e;
    }
  }

  /** Validates the flags and binds the ports before it writes files, so that a rejected start changes nothing. */
  private LocalMember(
      ServerConfig config,
      MemberEnvironment environment,
      MemberStart start,
      Function<ResourceStack, Frontend> frontends,
      ResourceStack resources) {
    this.config = config;
    this.environment = environment;
    this.resources = resources;
    this.frontend = frontends.apply(resources);
    MemberStart.Prepared prepared = start.prepare(frontend::createFiles, resources);
    this.directory = prepared.directory();
    this.addresses = prepared.addresses();
    this.runtime = environment.runtime(resources);
    this.engine = createEngine(start.peerPort(), prepared);
    engine.context().node().setMetrics(raftMetrics(frontend.measure(engine)));
    if (config.consistency().atStart()) {
      engine.checkData();
    }
    if (!config.selfRepair()) {
      directory.forgetDamage(); // The operator vouches for the data, which could be opened.
    }
    engine.start();
    stopIfFails(start.review(engine.context(), directory));
    completeWhenStopped();
    this.reconciler = config.pods().map(this::reconcile);
    Runnable stopAccepting = frontend.serve(engine);
    // Closing the client port waits for open calls. Streams never end on their own, so they are
    // ended first.
    engine.addStreams(resources);
    resources.add("the acceptor of client connections", stopAccepting);
  }

  private PodReconciler reconcile(PodNames pods) {
    PodReconciler started =
        new PodReconciler(pods, environment.statefulSet(pods.set()), engine, resources);
    stopIfFails(started.replaced());
    return started;
  }

  private Engine createEngine(PeerPort peerPort, MemberStart.Prepared prepared) {
    MemberIdentity self = directory.identity();
    ClientMemory memory =
        config.tuning().clients(ClientMemory.of(config.memory(), runtime::nanoTime));
    KvStateMachine state =
        KvStateMachine.on(
            environment.store(directory.state(), config.state()),
            config.state(),
            new ApplyHooks(
                memory.responses()::spare,
                runtime::nanoTime,
                frontend.storeWrites(),
                frontend.applies(),
                config.memory()::requireRoomFor));
    resources.add("the state", state::close);
    MembersFile known = directory.membersFile();
    resources.add("the file of known members", known::close);
    UnknownPeers unknownPeers = new UnknownPeers();
    MemberNames names = namesAtStart(config, self, known.list());
    PeerPort.Connections peers =
        peerPort.open(self.member(), self.clusterId(), names, unknownPeers);
    resources.add("the peer transport", peers.transport()::close);
    addresses.connect(peers.transport(), known.list());
    known
        .list()
        .member(self.member())
        .ifPresent(member -> warnIfSchemesDiffer(self.member(), addresses.urlsOf(member)));
    RaftTransport transport = new RaftTransport(peers.transport(), addresses.overridesLog());
    RaftNode<KvResult> node = createNode(state, transport, prepared.etcd());
    CompletableFuture<OlderClusterSearch> search = new CompletableFuture<>();
    node.addListener(status -> names.learn(new MemberList(status.membership()).members()));
    EngineParts parts =
        new EngineParts(
            self.member(),
            self.clusterId(),
            self.origin().data(),
            known.list(),
            runtime,
            environment.processors(),
            state,
            state.events(),
            node,
            environment.replica(Replica.of(node)),
            peers,
            memory,
            List.of(environment.volume(directory.state()), environment.volume(directory.log())),
            new FolderCounters(config.metrics().prefixes()),
            environment.logControl(),
            config.consistency().pause(),
            frontend.measurePeers(self.member(), peers.transport()),
            observeSurroundings(peers),
            () -> search.join().beforeReady().thenCompose(_ -> known.follow(node)),
            frontend.features());
    Engine created = new Engine(config, parts, resources);
    var _ = created.membership().displacement().declared().thenRun(transport::mute);
    search.complete(new OlderClusterSearch(config, created, prepared, peerPort, peers));
    search.join().start(environment.reconnectPause());
    unknownPeers.serve(created.membership().peerPort(), search.join()::onCall);
    keepFilesUpToDate(node, known);
    addresses.follow(created, peers.transport(), known, resources);
    return created;
  }

  private void keepFilesUpToDate(RaftNode<KvResult> node, MembersFile known) {
    VersionFile version = directory.versionFile();
    node.addListener(status -> version.raise(status.committedMembership().version()));
    // Record the Raft cluster id no earlier than here, because an empty log that has replaced a
    // lost one may have joined another cluster.
    node.addListener(status -> known.recordCluster(node.identity().cluster()));
  }

  /**
   * Returns the members' names from the flags and the member list. Until the initial members have published their names, only the
   * flags contain them.
   */
  static MemberNames namesAtStart(ServerConfig config, MemberIdentity self, MemberList known) {
    MemberNames names = new MemberNames();
    for (String name : config.initialCluster().peerUrls().keySet()) {
      names.learn(config.initialCluster().memberId(name), name);
    }
    names.learn(known.members());
    names.learn(self.member(), config.name());
    return names;
  }

  private Surroundings observeSurroundings(PeerPort.Connections peers) {
    Surroundings surroundings =
        new Surroundings(
            Observations.newBuilder()
                .putAllSettings(SharedSettings.of(config))
                .setProcess(directory.history())
                .build());
    surroundings.start(
        runtime,
        resources,
        new KeptData(directory, environment.processProbe(config)),
        () ->
            Stream.concat(frontend.certificates().stream(), peers.certificates().stream())
                .toList());
    return surroundings;
  }

  /**
   * Warns if this member's peer port and its URLs in the member list disagree about TLS. That isn't an error, because a single
   * member needs no peers, and a proxy may add or remove TLS.
   */
  private void warnIfSchemesDiffer(MemberId self, List<URI> listed) {
    List<URI> listen = config.urls().listenPeer();
    boolean acceptsPlaintext = !listen.stream().allMatch(MemberUrls::isTls);
    if (!listed.isEmpty()
        && listed.stream()
            .noneMatch(
                url -> MemberUrls.isTls(url) ? config.peerTls().isEnabled() : acceptsPlaintext)) {
      log.warn(
          "the other members can't connect to this member: --listen-peer-urls is {}, but its peer URLs in the member list"
              + " are {}. Use TLS in both or in neither: correct the flag, or run etcdctl member update {} --peer-urls=URL",
          listen,
          listed,
          self);
    }
  }

  private RaftNode<KvResult> createNode(KvStateMachine state, Transport transport, EtcdFiles etcd) {
    MemberIdentity self = directory.identity();
    boolean isUnchanged = etcd.areCurrent();
    LogStore raftLog = openCheckedLog();
    RaftHost host =
        RaftHost.builder(self.member().toNodeId())
            .runtime(runtime)
            .config(config.raft())
            .logStore(isUnchanged ? new ConvertedLog(raftLog, etcd::markOutdated) : raftLog)
            .snapshotStore(FileSnapshotStore.on(environment.disk(), directory.snapshots()))
            .transport(transport)
            .start();
    resources.add("the Raft host", host::close);
    directory.recordLogLocation();
    RaftNode<KvResult> node = host.createGroup(GroupId.DEFAULT, state, initialMembership(self));
    InitialMembersLog initialMembers =
        new InitialMembersLog(
            self.origin(), config.initialCluster(), config.raft().bootstrapQuorum());
    node.addListener(initialMembers);
    // An initial member without a cluster bootstraps one, as etcd's flags ask. StartRules has
    // checked that no peer's member list contradicts this.
    if (self.origin().isFounder() && node.identity().cluster() == 0) {
      var _ =
          host.cluster()
              .thenAccept(
                  cluster -> initialMembers.onBootstrapped(self.member().toNodeId(), cluster));
      node.bootstrap();
    }
    return node;
  }

  private RaftMetrics raftMetrics(RaftMetrics measured) {
    return new RaftMetrics() {
      @Override
      public void onFlush(long nanos) {
        if (config.storage().flushesLog()) {
          measured.onFlush(nanos);
          engine.timers().logFlushes().onCompleted(nanos);
        }
      }

      @Override
      public void onCommitted(long nanos) {
        engine.context().scheduler().onWrite(nanos);
      }

      @Override
      public void onLeaderChange(long term, NodeId leader) {
        measured.onLeaderChange(term, leader);
      }
    };
  }

  /** Opens the log, and checks that it hasn't lost its identity. */
  private LogStore openCheckedLog() {
    LogStore raftLog = openLog(directory.log());
    try {
      directory.requireIdentityOf(raftLog);
      return raftLog;
    } catch (RuntimeException e) {
      raftLog.close();
      throw e;
    }
  }

  private LogStore openLog(Path dir) {
    if (config.storage().flushesLog()) {
      return environment.log(dir);
    }
    log.warn(
        "--unsafe-no-fsync: this member acknowledges writes that aren't on the disk yet. If the"
            + " machine or its power fails, the cluster can lose acknowledged writes or elect two"
            + " leaders. Never use this flag for data that matters");
    return MemberEnvironment.TEMPORARY.log(dir);
  }

  /** Returns the membership of a new cluster. Empty for members that learn it from the log or the leader. */
  private static Membership initialMembership(MemberIdentity self) {
    return self.origin().isFounder()
        ? MemberList.initial(self.origin().members())
        : Membership.NONE;
  }

  private void completeWhenStopped() {
    var _ =
        engine
            .membership()
            .removed()
            .thenRun(() -> {
              // Mark the directory as removed, except for an initial member that has joined no
              // cluster. After losing its data, it may have wrongly derived the removed id from
              // its flags; see StartRules.
              if (!directory.identity().origin().isFounder()
                  || engine.context().node().identity().cluster() != 0) {
                directory.markRemoved();
              }
              stopped.completeExceptionally(new RemovedException(config.dataDir()));
            });
    var _ = engine.context().node().stopped().thenRun(() -> stopped.complete(null));
    engine.failures().forEach(this::stopIfFails);
    stopIfFails(ForceNewCluster.failWithoutMajority(config, engine.context()));
  }

  private void stopIfFails(CompletableFuture<Void> component) {
    var _ = component.exceptionally(this::stopAfter);
  }

  /**
   * Stops the member after a failure. If data is damaged, records this in the data directory, so that the next start
   * repairs the data even without reading the damaged part.
   */
  private @Nullable Void stopAfter(Throwable failure) {
    DataCorruptionException.findIn(failure).ifPresent(directory::recordDamage);
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    stopped.completeExceptionally(cause == null ? failure : cause);
    return null;
  }

  /** Publishes this member's name and URLs, with retries. Afterwards, the member has caught up and is ready. */
  public void publish() {
    Member published =
        Member.newBuilder()
            .setID(engine.context().self().value())
            .setName(config.name())
            .addAllPeerURLs(addresses.ownUrls())
            .addAllClientURLs(MemberUrls.texts(config.urls().advertiseClient()))
            .build();
    engine.publish(published, config.leaderPriority(), addresses.hasMoved());
  }

  public Engine engine() {
    return engine;
  }

  /** Completes when the Raft node stops; fails if the node, the state or a feature fails, or the member is removed. */
  public CompletableFuture<Void> stopped() {
    return stopped;
  }

  /** Transfers leadership, stops accepting connections and closes all resources. Blocks. Must be called once. */
  public void close() {
    reconciler.ifPresent(pods -> pods.awaitScaleDown(stopped));
    transferLeadership();
    if (!stopped.isCompletedExceptionally()) {
      directory.markRunning(false);
    }
    resources.close();
  }

  /** Transfers leadership while this member still serves requests, because the other members forward some to it. */
  private void transferLeadership() {
    RaftNode<KvResult> node = engine.context().node();
    if (!node.status().isLeader()) {
      return;
    }
    Failpoints.at(KvFailpoint.STOP_BEFORE_TRANSFER);
    CompletableFuture<String> problem =
        node.transferLeadership().handle((done, failure) -> Objects.toString(failure, ""));
    try {
      // The transfer ends by itself after one election timeout, unless the disks are slow.
      if (!runtime.await(problem, config.raft().electionTimeout().multipliedBy(5))
          || !problem.join().isEmpty()) {
        log.info(
            "stopping without a leadership transfer; the other members will elect a leader: {}",
            problem.getNow("timed out"));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
