package io.balsa.kv.engine;

import io.balsa.kv.admin.AdminFeature;
import io.balsa.kv.admin.CallTimers;
import io.balsa.kv.admin.Diagnostics;
import io.balsa.kv.admin.LogLevelService;
import io.balsa.kv.admin.MemberObserver;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.auth.AuthFeature;
import io.balsa.kv.backup.BackupFeature;
import io.balsa.kv.backup.HistoryStart;
import io.balsa.kv.backup.StandbyService;
import io.balsa.kv.call.CallObserver;
import io.balsa.kv.call.CancelledCalls;
import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.call.Fitness;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.LeaderRequirement;
import io.balsa.kv.call.ReadinessGate;
import io.balsa.kv.call.RequestLimit;
import io.balsa.kv.keys.KvService;
import io.balsa.kv.keys.RequestValidator;
import io.balsa.kv.lease.LeaseFeature;
import io.balsa.kv.load.LoadMeter;
import io.balsa.kv.lock.LockFeature;
import io.balsa.kv.maintenance.AutoCompactor;
import io.balsa.kv.maintenance.DiskMonitor;
import io.balsa.kv.maintenance.InitialDataCheck;
import io.balsa.kv.maintenance.MaintenanceFeature;
import io.balsa.kv.maintenance.QuotaEnforcer;
import io.balsa.kv.members.ClusterMembers;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MembershipFeature;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.quota.LimitService;
import io.balsa.kv.quota.PrefixQuotas;
import io.balsa.kv.quota.RateLimiter;
import io.balsa.kv.request.AdmissionControl;
import io.balsa.kv.request.ClusterMemory;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.FitnessMonitor;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.state.BackgroundCompaction;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.watch.WatchFeature;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@linkplain Feature features} of a member, without its ports and files. Thread-safe. */
public final class Engine {
  private static final Logger log = LoggerFactory.getLogger(Engine.class);
  private static final Duration PUBLISH_RETRY = Duration.ofMillis(200);

  private final EngineConfig config;
  private final MemberList known;
  private final MemberContext context;
  private final PeerCalls peers;
  private final PrefixQuotas prefixQuotas;
  private final DiskMonitor disk;
  private final MembershipFeature membership;
  private final ClusterMemory smallest;
  private final AuthFeature auth;
  private final LeaseFeature leases;
  private final WatchFeature watches;
  private final AdminFeature admin;
  private final Diagnostics diagnostics;
  private final MaintenanceFeature maintenance;
  private final CallTimers timers = new CallTimers();

  /** All features, in the order in which they are started. */
  private final List<Feature> features;

  private final HistoryStart history;
  private final BackupFeature backup;
  private final Supplier<CompletableFuture<Void>> beforeReady;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();

  /** @param resources receives everything that must be closed before the node, even if this constructor throws */
  public Engine(EngineConfig config, EngineParts parts, ResourceStack resources) {
    this.config = config;
    this.known = parts.known();
    this.beforeReady = parts.beforeReady();
    this.peers = new PeerCalls(parts.network());
    RaftRuntime runtime = parts.runtime();
    KvStateMachine state = parts.state();

    Scheduler reads =
        Scheduler.ofMember(runtime, parts.processors(), config.listBytesPerSecondMin());
    resources.add("the read threads", reads::close);
    RequestRouter router =
        new RequestRouter(
            runtime, parts.replica(), parts::headerClusterId, parts.self(), config.requestLimits());
    this.prefixQuotas = new PrefixQuotas(runtime, state, router, reads, parts.memory());
    resources.add("the quotas of prefixes", prefixQuotas::close);
    resources.add("the request router", router::close);
    parts.node().addListener(router::onStatus);
    QuotaEnforcer quota = new QuotaEnforcer(state, router, parts.self(), config.quota());
    this.disk =
        new DiskMonitor(
            runtime, parts.node(), parts.self(), peers, parts.volumes(), quota.quotaBytes());
    RequestRouter admitting = withAdmission(router, quota);
    ClusterMembers members =
        new ClusterMembers(parts.self(), known, config.initialCluster(), parts.replica());
    this.context = newContext(parts, members, admitting, reads);
    resources.add("the timers", context.timers()::shutdown);
    context.timers().repeat(LoadMeter.INTERVAL, context.load()::nextInterval);

    long tokenHash = config.initialCluster().tokenHash();
    this.membership =
        new MembershipFeature(
            context, members, parts.network(), peers, config.memberRules(), tokenHash);
    this.smallest = new ClusterMemory(context, peers, config.memory());
    this.auth =
        new AuthFeature(context, config.auth(), config.memory(), smallest, parts.processors());
    this.leases = new LeaseFeature(context, peers, config.leases(), config.memory(), smallest);
    this.watches = new WatchFeature(context, parts.events(), config.watch(), auth.authenticator());
    this.history = new HistoryStart(context);
    this.backup = new BackupFeature(context, config.backup(), history);
    MemberObserver observer = newObserver(parts);
    this.admin =
        new AdminFeature(
            context, timers, peers, observer, watches, leases, backup, quota.quotaBytes());
    this.maintenance = new MaintenanceFeature(context, quota, disk, peers, parts.comparisonPause());
    this.diagnostics = new Diagnostics(context, peers);
    RequestValidator validator = new RequestValidator(config.txnOpsMax(), smallest::keyBytesMax);
    List<Feature> own =
        List.of(
            new FitnessMonitor(context, peers),
            membership,
            smallest,
            auth,
            leases,
            watches,
            maintenance,
            new KvService(context, validator),
            new LockFeature(context, validator, leases, watches),
            new StandbyService(context, smallest),
            diagnostics,
            new LimitService(context, prefixQuotas),
            new LogLevelService(context, peers, parts.logControl()),
            backup,
            observer,
            admin);
    this.features = Stream.concat(own.stream(), parts.portFeatures().stream()).toList();
    arrangeEnd(resources);
  }

  private void arrangeEnd(ResourceStack resources) {
    features.forEach(feature -> resources.add(feature.name(), feature::close));
    resources.add(
        "the wait for readiness",
        () -> ready.completeExceptionally(KvError.SERVER_STOPPED.exception()));
    var _ = membership.displacement().declared().thenRunAsync(this::onDisplaced, context.timers());
  }

  /** Also ends the streams of clients in this process, which an unfit member keeps. */
  private void onDisplaced() {
    ready.completeExceptionally(new StartupException(context.fitness().problem().orElseThrow()));
    features.forEach(Feature::endStreams);
  }

  private MemberObserver newObserver(EngineParts parts) {
    return new MemberObserver(
        context, parts.network(), peers, disk, parts.roundTrips(), parts.surroundings());
  }

  private RequestRouter withAdmission(RequestRouter router, QuotaEnforcer quota) {
    AdmissionControl byState =
        AdmissionControl.ofState(router::commandBarrier, quota::checkAlarms).and(prefixQuotas);
    // The disk and the store's quota come last, because they count each command that they admit.
    return router.withAdmission(quota.after(byState.and(AdmissionControl.of(disk::refusal))));
  }

  private MemberContext newContext(
      EngineParts parts, ClusterMembers members, RequestRouter router, Scheduler reads) {
    return new MemberContext(
        parts.self(),
        parts.clusterId(),
        parts.origin(),
        parts.runtime(),
        parts.runtime().lane("kv-timers"),
        parts.state(),
        members,
        parts.node(),
        new Fitness(() -> parts.node().problem().map(peers.names()::inText), parts.node()::status),
        router,
        reads,
        parts.memory(),
        new LoadMeter(
            parts.runtime()::nanoTime, parts.memory(), parts.folders(), prefixQuotas::usage),
        config.raft().electionTimeout());
  }

  /** Compares all data with the other members, before {@link #start}. Blocks and fails like {@link InitialDataCheck#run}. */
  public void checkData() {
    InitialDataCheck.run(context, known, peers);
  }

  /** Starts the node and the background work. Clients are refused until {@link #publish} is called. */
  public void start() {
    BackgroundCompaction.start(context.runtime(), context.state());
    context.node().start();
    features.forEach(Feature::start);
    AutoCompactor.start(context, config.autoCompaction());
  }

  /** Publishes this member's name, priority and URLs, and compares its state with the others', with retries. Afterwards, it is {@link #ready}. */
  public void publish(Member self, int priority, boolean hasMoved) {
    var _ =
        membership
            .publish(self, priority, hasMoved)
            .thenCompose(published -> maintenance.confirmState())
            .thenCompose(confirmed -> history.begin())
            .thenCompose(begun -> beforeReady.get())
            .whenComplete((done, failure) -> onPublished(self, priority, hasMoved, failure));
  }

  private void onPublished(
      Member self, int priority, boolean hasMoved, @Nullable Throwable failure) {
    if (ready.isDone() || membership.displacement().declared().isDone()) {
      return; // The member will never serve, so its features must not start.
    }
    if (failure == null) {
      features.forEach(Feature::onReady);
      ready.complete(null);
    } else if (membership.removed().isDone()
        || failures().anyMatch(CompletableFuture::isCompletedExceptionally)) {
      ready.completeExceptionally(failure);
    } else {
      log.warn(
          "can't become ready yet ({}), retrying; {}",
          KvException.unwrap(failure).getMessage(),
          context.fitness().problem().orElse("not ready"));
      context.timers().schedule(PUBLISH_RETRY, () -> publish(self, priority, hasMoved));
    }
  }

  /** Completes when this member has caught up with a leader. Fails if the member stops first. */
  public CompletableFuture<Void> ready() {
    return ready;
  }

  /** Returns a future for the node, the state and each feature. If one of them fails, the member must stop. */
  public Stream<CompletableFuture<Void>> failures() {
    return Stream.concat(
        features.stream().map(Feature::failure),
        Stream.of(context.state().damaged(), context.node().stopped()));
  }

  public Diagnostics diagnostics() {
    return diagnostics;
  }

  public BackupFeature backup() {
    return backup;
  }

  /** Returns the entrance for the calls of clients. Must be called once. */
  public Dispatcher dispatcher(List<CallObserver> observers) {
    Handlers handlers = new Handlers();
    features.forEach(feature -> feature.serve(handlers));
    LeaderRequirement leader =
        new LeaderRequirement(context::hasLeader, context.electionTimeout(), context.timers());
    context.node().addListener(status -> leader.onLeaderChange());

    return new Dispatcher(
        handlers,
        new ReadinessGate(context.fitness(), context.timers()),
        leader,
        new CancelledCalls(config.memory().callsMax(), context.router()::readBarrier),
        auth.authenticator(),
        auth.longCalls(),
        new RateLimiter(context.state()::limits, context.runtime()::nanoTime),
        context.load(),
        context.memory(),
        new RequestLimit(
            smallest::commandBytesMax, smallest::decodedCommandBytesMax, config.txnOpsMax()),
        Stream.concat(Stream.of(timers), observers.stream()).toList(),
        context.runtime());
  }

  /**
   * Registers the features' open gRPC streams as resources, so that closing the resources ends them with the error "server
   * stopped".
   */
  public void addStreams(ResourceStack resources) {
    features.forEach(
        feature -> resources.add("the streams of " + feature.name(), feature::endStreams));
  }

  public MemberContext context() {
    return context;
  }

  public MembershipFeature membership() {
    return membership;
  }

  public LeaseFeature leases() {
    return leases;
  }

  public WatchFeature watches() {
    return watches;
  }

  public PrefixQuotas prefixQuotas() {
    return prefixQuotas;
  }

  public DiskMonitor disk() {
    return disk;
  }

  public CallTimers timers() {
    return timers;
  }

  public CompletableFuture<HealthReport> health() {
    return admin.health();
  }

  public MemberDetails details() {
    return admin.details();
  }
}
