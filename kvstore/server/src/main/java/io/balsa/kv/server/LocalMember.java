package io.balsa.kv.server;

import io.balsa.kv.call.CallObserver;
import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.engine.EngineParts;
import io.balsa.kv.maintenance.FreeDiskSpace;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.metrics.DiskMetrics;
import io.balsa.kv.metrics.MemberMetrics;
import io.balsa.kv.metrics.PeerMetrics;
import io.balsa.kv.metrics.SlowApplyLog;
import io.balsa.kv.metrics.SlowRequestLog;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.request.PrefixTraffic;
import io.balsa.kv.request.Replica;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.server.config.CallTracer;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.KnownMembers;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.server.grpc.HealthService;
import io.balsa.kv.server.grpc.ReflectionService;
import io.balsa.kv.server.peer.PeerConnections;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.kv.server.tls.MemberTls;
import io.balsa.kv.state.ApplyHooks;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs an {@link Engine} on threads, a data directory and the peer port, and measures it. Thread-safe. */
final class LocalMember {
  private static final Logger log = LoggerFactory.getLogger(LocalMember.class);

  private final ThreadRuntime runtime = new ThreadRuntime();
  private final ServerConfig config;
  private final MemberComponents components;
  private final MemberIdentity self;
  private final DataDirectory directory;
  private final Engine engine;
  private final MemberMetrics metrics;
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
    this.components = components;
    this.self = self;
    this.directory = directory;
    resources.add("the runtime", runtime::close);
    ClientMemory memory = ClientMemory.of(config.memory());
    PrometheusRegistry registry = new PrometheusRegistry();
    DiskMetrics disk = new DiskMetrics(registry);
    SlowApplyLog slowApplies = new SlowApplyLog(config.slowLimits());
    KvStateMachine state =
        KvStateMachine.on(
            components.store(directory.state(), config.state()),
            config.state(),
            new ApplyHooks(
                memory.responses()::spare, runtime::nanoTime, disk::onStoreWritten, slowApplies));
    resources.add("the state", state::close);
    KnownMembers known = directory.knownMembers();
    resources.add("the file of known members", known::close);
    PeerConnections peers =
        new PeerConnections(
            self,
            known.list(),
            tls.peerPort(config),
            new PeerPortClient(tls.toPeers()),
            config.raft().electionTimeout());
    resources.add("the peer transport", peers.transport()::close);
    RaftNode<KvResult> node = createNode(state, peers, resources);

    EngineParts parts =
        new EngineParts(
            self.member(),
            self.clusterId(),
            known.list(),
            runtime,
            state,
            components.events(state),
            node,
            components.replica(Replica.of(node)),
            peers,
            memory,
            FreeDiskSpace.of(directory.state(), directory.log()),
            new PrefixTraffic(config.metrics().prefixes()),
            config.consistency().pause(),
            new PeerMetrics(peers.transport(), self.member(), registry)::onRoundTrip,
            List.of(new HealthService(), new ReflectionService()));
    this.engine = new Engine(config, parts, resources);
    peers.serveUnknownPeers(engine.membership().peerPort());
    this.metrics =
        new MemberMetrics(
            engine, registry, config.quotaBytes(), config.metrics().isExtensive(), slowApplies);

    node.setMetrics(raftMetrics(disk));
    node.addListener(known::update);
    if (config.consistency().atStart()) {
      engine.checkData();
    }
    engine.start();
    completeWhenStopped();
  }

  private RaftNode<KvResult> createNode(
      KvStateMachine state, PeerConnections peers, ResourceStack resources) {
    RaftHost host =
        RaftHost.builder(self.member().toNodeId())
            .runtime(runtime)
            .config(config.raft())
            .logStore(openLog(directory.log()))
            .snapshotStore(FileSnapshotStore.at(directory.snapshots()))
            .transport(peers.transport())
            .start();
    resources.add("the Raft host", host::close);
    directory.recordLogLocation();
    RaftNode<KvResult> node = host.createGroup(GroupId.DEFAULT, state, initialMembership());
    node.addListener(
        new InitialMembersLog(
            self.origin(), config.initialCluster(), config.raft().bootstrapQuorum()));
    return node;
  }

  private RaftMetrics raftMetrics(DiskMetrics disk) {
    return new RaftMetrics() {
      @Override
      public void onFlush(long nanos) {
        if (config.storage().flushesLog()) {
          disk.onLogWritten(nanos);
          engine.timers().logFlushes().onCompleted(nanos);
        }
      }

      @Override
      public void onCommitted(long nanos) {
        engine.context().scheduler().onWrite(nanos);
      }

      @Override
      public void onLeaderChange(long term, NodeId leader) {
        metrics.onLeaderChange();
      }
    };
  }

  private LogStore openLog(Path dir) {
    if (config.storage().flushesLog()) {
      return components.log(dir);
    }
    log.warn(
        "--unsafe-no-fsync: this member acknowledges writes that aren't on the disk yet. If the"
            + " machine or its power fails, the cluster can lose acknowledged writes or elect two"
            + " leaders. Never use this flag for data that matters");
    return MemberLogStore.withoutFlush(dir);
  }

  /** Returns the membership of a new cluster. Empty for members that learn it from the log or the leader. */
  private Membership initialMembership() {
    return self.origin().isFounder()
        ? MemberList.initial(self.origin().members())
        : Membership.NONE;
  }

  private void completeWhenStopped() {
    var unused =
        engine
            .membership()
            .removed()
            .thenRun(
                () -> {
                  directory.markRemoved();
                  stopped.completeExceptionally(new RemovedException(config.dataDir()));
                });
    var unusedEnd = engine.context().node().stopped().thenRun(() -> stopped.complete(null));
    engine.failures().forEach(this::stopIfFails);
  }

  private void stopIfFails(CompletableFuture<Void> component) {
    var unused = component.exceptionally(this::stopAfter);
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

  /** Returns the dispatcher with the observers for metrics, logs and traces. Must be called once. */
  Dispatcher dispatcher(ResourceStack resources) {
    Optional<CallTracer> tracing = config.tracing().map(Supplier::get);
    tracing.ifPresent(tracer -> resources.add("tracing", tracer::close));
    List<CallObserver> observers =
        new ArrayList<>(List.of(metrics.calls(), new SlowRequestLog(config.slowLimits())));
    tracing.ifPresent(tracer -> observers.add(tracer.observer()));
    return engine.dispatcher(observers);
  }

  Engine engine() {
    return engine;
  }

  /** Completes when the Raft node stops; fails if the node, the state or a feature fails, or the member is removed. */
  CompletableFuture<Void> stopped() {
    return stopped;
  }

  MemberMetrics metrics() {
    return metrics;
  }
}
