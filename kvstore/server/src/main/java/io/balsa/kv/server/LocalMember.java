package io.balsa.kv.server;

import io.balsa.kv.admin.AdminFeature;
import io.balsa.kv.admin.CallTimers;
import io.balsa.kv.auth.AuthFeature;
import io.balsa.kv.http.MemberMetrics;
import io.balsa.kv.http.latency.SlowApplyLog;
import io.balsa.kv.http.latency.SlowRequestLog;
import io.balsa.kv.http.metrics.PeerMetrics;
import io.balsa.kv.keys.KeyFeature;
import io.balsa.kv.keys.RequestValidator;
import io.balsa.kv.lease.LeaseFeature;
import io.balsa.kv.lock.LockFeature;
import io.balsa.kv.maintenance.AutoCompactor;
import io.balsa.kv.maintenance.FreeDiskSpace;
import io.balsa.kv.maintenance.InitialDataCheck;
import io.balsa.kv.maintenance.MaintenanceFeature;
import io.balsa.kv.maintenance.QuotaEnforcer;
import io.balsa.kv.members.ClusterMembers;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MembershipFeature;
import io.balsa.kv.proto.Member;
import io.balsa.kv.quota.PrefixQuotas;
import io.balsa.kv.quota.RateLimiter;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.NodeReplica;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PrefixTraffic;
import io.balsa.kv.request.ReadinessGate;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.request.RequireLeaderInterceptor;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.HeaderMemory;
import io.balsa.kv.rpc.LearnerInterceptor;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.server.config.CallTracer;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.KnownMembers;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.server.peer.PeerConnections;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.kv.server.tls.MemberTls;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.watch.WatchFeature;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftMetrics;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The state, the Raft node and the {@linkplain Feature features} of a member, without its client port. Thread-safe. */
final class LocalMember {
  private static final Logger log = LoggerFactory.getLogger(LocalMember.class);

  private final ThreadRuntime runtime = new ThreadRuntime();
  private final ServerConfig config;
  private final ClientMemory memory;
  private final MemberIdentity self;
  private final ClusterMembers members;
  private final MemberContext context;
  private final MembershipFeature membership;
  private final PeerConnections connections;
  private final PeerCalls peers;
  private final AuthFeature auth;
  private final PrefixQuotas prefixQuotas;
  private final RateLimiter rateLimiter;
  private final RequireLeaderInterceptor requireLeader;
  private final ReadinessGate gate = new ReadinessGate(() -> node().status());

  /** All features, in the order in which they are started. */
  private final List<Feature> features;

  private final CallTimers timers = new CallTimers();
  private final MemberMetrics metrics;
  private final Optional<CallTracer> tracing;
  private final RaftNode<KvResult> node;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  /**
   * @param resources receives everything that must be closed, even if this constructor throws
   * @throws io.balsa.raft.model.StorageException if the data directory is damaged or unusable
   * @throws io.balsa.raft.model.InvalidConfigException if the peer port can't be bound
   */
  LocalMember(
      ServerConfig config,
      MemberComponents components,
      MemberIdentity self,
      DataDirectory directory,
      MemberTls tls,
      ResourceStack resources) {
    this.config = config;
    this.memory = ClientMemory.of(config.memory());
    this.self = self;
    resources.add("the runtime", runtime::close);
    KvStateMachine state = components.state(directory.state(), config.state());
    resources.add("the state", state::close);
    NodeReplica replica = createReplica();
    KnownMembers known = directory.knownMembers();
    resources.add("the file of known members", known::close);
    replica.addListener(known::update);
    this.members = new ClusterMembers(self.member(), known.list(), replica);
    RequestRouter router =
        new RequestRouter(
            components.replica(replica), self.clusterId(), self.member(), config.requestLimits());
    this.requireLeader = requireLeader(replica);
    PrefixTraffic traffic = new PrefixTraffic(config.metrics().prefixes());
    QuotaEnforcer quota = quota(state, router, directory, traffic);
    Scheduler reads = openScheduler(resources);
    this.prefixQuotas = prefixQuotas(state, reads, resources);
    // The store's quota comes last, because it counts each command that it admits.
    RequestRouter admitting = router.withAdmission(prefixQuotas.and(quota::refusal));
    this.context = context(state, replica, admitting, traffic, reads);
    // Features are created before the Raft host and must be closed before it.
    ResourceStack raft = new ResourceStack();
    resources.add("Raft", raft::close);
    resources.add("the request router", router::close);

    // Features are created before the node, so that they observe every applied entry.
    this.connections =
        new PeerConnections(
            self,
            known.list(),
            tls.peerPort(config),
            new PeerPortClient(tls.toPeers()),
            config.raft().electionTimeout());
    this.membership = new MembershipFeature(context, members, connections, config.memberRules());
    connections.serveUnknownPeers(membership.peerPort());
    raft.add("the peer transport", connections.transport()::close);
    this.peers = new PeerCalls(connections);
    this.metrics = newMetrics();
    this.auth = new AuthFeature(context, config.auth());
    this.rateLimiter = new RateLimiter(config.quotas(), memory.rejections());
    LeaseFeature leases = new LeaseFeature(context, peers);
    WatchFeature watches =
        new WatchFeature(context, components.events(state), config.watch(), auth.interceptor());
    AdminFeature admin =
        new AdminFeature(context, timers, peers, watches, leases, config.quotaBytes());
    metrics.addDetails(admin::details);
    RequestValidator validator = new RequestValidator(config.txnOpsMax());
    this.features =
        List.of(
            membership,
            auth,
            leases,
            watches,
            maintenance(quota, components),
            new AutoCompactor(context, config.autoCompaction()),
            new KeyFeature(context, validator),
            new LockFeature(context, validator, leases, watches),
            admin);
    features.forEach(feature -> resources.add(feature.name(), feature::close));
    this.tracing = startTracing(resources);

    this.node = openNode(components, directory, raft);
    if (config.storage().flushesLog()) {
      node.setMetrics(logFlushTimer());
    }
    replica.attach(node);
    features.forEach(Feature::start);
    completeWhenStopped(directory);
  }

  private RaftNode<KvResult> openNode(
      MemberComponents components, DataDirectory directory, ResourceStack raft) {
    RaftHost host = startHost(directory, openLog(components, directory.log()));
    raft.add("the Raft host", host::close);
    directory.recordLogLocation();
    if (config.consistency().atStart()) {
      InitialDataCheck.run(context, peers);
    }
    return host.openGroup(GroupId.DEFAULT, context.state(), initialMembership());
  }

  private NodeReplica createReplica() {
    NodeReplica replica = new NodeReplica();
    replica.addListener(
        new InitialMembersLog(
            self.origin(), config.initialCluster(), config.raft().bootstrapQuorum()));
    return replica;
  }

  private QuotaEnforcer quota(
      KvStateMachine state, RequestRouter router, DataDirectory directory, PrefixTraffic traffic) {
    return new QuotaEnforcer(
        state,
        router,
        self.member(),
        config.quota(),
        FreeDiskSpace.of(directory.state(), directory.log()),
        traffic);
  }

  private Scheduler openScheduler(ResourceStack resources) {
    Scheduler reads =
        Scheduler.ofMember(
            runtime,
            Runtime.getRuntime().availableProcessors(),
            config.quotas().listBytesPerSecondMin());
    resources.add("the read threads", reads::close);
    return reads;
  }

  private PrefixQuotas prefixQuotas(
      KvStateMachine state, Scheduler reads, ResourceStack resources) {
    PrefixQuotas quotas = new PrefixQuotas(config.quotas(), state, reads, memory.rejections());
    resources.add("the quotas of prefixes", quotas::close);
    return quotas;
  }

  private MaintenanceFeature maintenance(QuotaEnforcer quota, MemberComponents components) {
    PeerMetrics network = metrics.addPeers(connections.transport(), self.member());
    return new MaintenanceFeature(
        context, quota, peers, consistencyPause(config, components), network::onRoundTrip);
  }

  private RequireLeaderInterceptor requireLeader(NodeReplica replica) {
    RequireLeaderInterceptor interceptor =
        new RequireLeaderInterceptor(
            () -> replica.leader().isPresent(), config.raft().electionTimeout());
    replica.addListener(status -> interceptor.onLeaderChange());
    return interceptor;
  }

  private MemberMetrics newMetrics() {
    return new MemberMetrics(
        context,
        config.quotaBytes(),
        prefixQuotas,
        gate::isOpen,
        config.metrics().isExtensive(),
        timers,
        new SlowRequestLog(config.slowLimits()),
        new SlowApplyLog(config.slowLimits()));
  }

  private Optional<CallTracer> startTracing(ResourceStack resources) {
    Optional<CallTracer> started = config.tracing().map(Supplier::get);
    started.ifPresent(tracer -> resources.add("tracing", tracer::close));
    return started;
  }

  private static Duration consistencyPause(ServerConfig config, MemberComponents components) {
    Duration pause = components.consistencyCheckInterval();
    return pause.compareTo(config.consistency().pause()) < 0 ? pause : config.consistency().pause();
  }

  private RaftMetrics logFlushTimer() {
    return new RaftMetrics() {
      @Override
      public void onFlush(long nanos) {
        metrics.disk().onLogWritten(nanos);
        timers.logFlushes().onCompleted(nanos);
      }
    };
  }

  private LogStore openLog(MemberComponents components, Path dir) {
    if (config.storage().flushesLog()) {
      return components.log(dir);
    }
    log.warn(
        "--unsafe-no-fsync: this member acknowledges writes that aren't on the disk yet. If the"
            + " machine or its power fails, the cluster can lose acknowledged writes or elect two"
            + " leaders. Never use this flag for data that matters");
    return MemberLogStore.withoutFlush(dir);
  }

  private MemberContext context(
      KvStateMachine state,
      NodeReplica replica,
      RequestRouter router,
      PrefixTraffic traffic,
      Scheduler reads) {
    replica.addListener(router::onStatus);
    state.limitResponses(memory.responses()::spare);
    if (traffic.isEnabled()) {
      state.addListener(traffic);
    }
    router.proposals().onLatency(reads::onWrite);
    return new MemberContext(
        self.member(),
        self.clusterId(),
        runtime,
        state,
        members,
        replica,
        router,
        reads,
        memory,
        traffic,
        config.raft().electionTimeout());
  }

  private RaftHost startHost(DataDirectory directory, LogStore logStore) {
    return RaftHost.builder(self.member().toNodeId())
        .config(config.raft())
        .logStore(logStore)
        .snapshotStore(FileSnapshotStore.at(directory.snapshots()))
        .transport(connections.transport())
        .start();
  }

  /** Returns the membership of a new cluster. Empty for members that learn it from the log or the leader. */
  private Membership initialMembership() {
    return self.origin().isFounder()
        ? MemberList.initial(self.origin().members())
        : Membership.NONE;
  }

  private void completeWhenStopped(DataDirectory directory) {
    var unused =
        membership
            .removed()
            .thenRun(
                () -> {
                  directory.markRemoved();
                  stopped.completeExceptionally(new RemovedException(config.dataDir()));
                });
    features.forEach(feature -> stopIfFails(feature.failure(), directory));
    stopIfFails(context.state().damaged(), directory);
    stopIfFails(node.stopped().thenRun(() -> stopped.complete(null)), directory);
  }

  private void stopIfFails(CompletableFuture<Void> component, DataDirectory directory) {
    var unused = component.exceptionally(failure -> stopAfter(failure, directory));
  }

  /**
   * Stops the member after a failure. If data is damaged, records this in the data directory, so that the next start
   * repairs the data even without reading the damaged part.
   */
  private @Nullable Void stopAfter(Throwable failure, DataDirectory directory) {
    DataCorruptionException.findIn(failure).ifPresent(directory::recordDamage);
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    stopped.completeExceptionally(cause == null ? failure : cause);
    return null;
  }

  /** Returns the client services with their interceptors. */
  List<ServerServiceDefinition> services() {
    // A call passes the interceptors in this order.
    List<ServerInterceptor> interceptors = new ArrayList<>();
    interceptors.add(metrics.calls());
    tracing.ifPresent(enabled -> interceptors.add(enabled.interceptor()));
    interceptors.add(new HeaderMemory(context.memory().requests()));
    interceptors.add(gate);
    interceptors.add(requireLeader);
    interceptors.add(new LearnerInterceptor(context::isLearner));
    interceptors.add(auth.interceptor());
    interceptors.add(rateLimiter);
    return features.stream()
        .flatMap(feature -> feature.services().stream())
        .map(service -> ServerInterceptors.interceptForward(service, interceptors))
        .toList();
  }

  /** A local query waits until the state is as new as any that this member has shown. */
  void serveAfterReplay() {
    var unused = node.query(ReadMode.LOCAL, () -> true).thenRun(gate::open);
  }

  void onReady() {
    gate.open();
    features.forEach(Feature::onReady);
  }

  /** Adds the features' open streams. Closing the resources ends these streams with the error "server stopped". */
  void addStreams(ResourceStack resources) {
    features.forEach(
        feature -> resources.add("the streams of " + feature.name(), feature::endStreams));
  }

  RaftNode<KvResult> node() {
    return node;
  }

  /** Completes when the Raft node stops; fails if the node, the state or a feature fails, or the member is removed. */
  CompletableFuture<Void> stopped() {
    return stopped;
  }

  MemberMetrics metrics() {
    return metrics;
  }

  Scheduler scheduler() {
    return context.scheduler();
  }

  ClientMemory memory() {
    return context.memory();
  }

  MemberHealth health() {
    return new MemberHealth(context, gate);
  }

  CompletableFuture<Void> publish(Member published) {
    return membership.publish(published);
  }
}
