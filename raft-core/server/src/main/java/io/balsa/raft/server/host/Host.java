package io.balsa.raft.server.host;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.server.controller.Controller;
import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.divergence.DivergenceChecks;
import io.balsa.raft.server.events.EventBuffer;
import io.balsa.raft.server.events.EventFeed;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.server.locks.LeaseMachine;
import io.balsa.raft.server.metadata.MetadataMachine;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.LocalServer;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The parts of a server that use its directory, from their start to their end. Thread-safe. */
public final class Host implements AutoCloseable {
  private static final Duration ARCHIVE_PATIENCE = Duration.ofSeconds(5);

  private final HostDirectory directory;
  private final ServerContext context;
  private final RaftRuntime.Lane lane;
  private final RaftRuntime.Lane timers;
  private final RaftRuntime.Lane eventLane;
  private final Archives archives;
  private final Replicas replicas;
  private final ReplicaHealth health;
  private final Imports imports;
  private final HostAgent agent;
  private final ClientService service;
  private final HolderService holders;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private volatile boolean isClosing;

  /** The application's callbacks for each opened replica. After the start, only {@link #lane} uses this field. */
  private BiConsumer<String, RaftNode<?>> onOpen;

  private Host(HostDirectory directory, ServerContext context, Transport.Dialer dialer) {
    this.directory = directory;
    this.context = context;
    onOpen = context.settings().onOpen();
    lane = context.runtime().lane("balsa-agent");
    timers = context.runtime().lane("balsa-server-timer");
    eventLane = context.runtime().lane("balsa-events");
    archives = new Archives(context);
    replicas = new Replicas(context, archives, lane, timers, new ReplicaListener());
    Controller controller =
        new Controller(context.settings(), context.runtime(), archives::allowsNewGroup);
    ReplicaRepairs repairs = new ReplicaRepairs(context, replicas);
    health = new ReplicaHealth(context, replicas);
    imports = new Imports(context, replicas, lane, stopped);
    agent = new HostAgent(context, replicas, repairs, health, controller, archives, lane);
    holders = new HolderService(context);
    AdminService admin =
        new AdminService(context, replicas, repairs, archives, holders, lane, timers);
    service =
        new ClientService(
            context, new Relays(context, admin, dialer), archives.finalUploads::isEnding, timers);
  }

  /** Starts a host, and blocks until it has opened its replicas. Closes everything on failure. */
  public static Host open(ServerSettings settings, RaftRuntime runtime, Transport.Dialer dialer) {
    return Startup.run(startup -> {
      HostDirectory directory = startup.add(new HostDirectory(settings, runtime));
      return directory.openRepaired(
          () -> Startup.run(attempt -> open(settings, runtime, dialer, directory, attempt)));
    });
  }

  private static Host open(
      ServerSettings settings,
      RaftRuntime runtime,
      Transport.Dialer dialer,
      HostDirectory directory,
      Startup startup) {
    Host host = new Host(directory, openStores(settings, runtime, directory, startup), dialer);
    startup.<AutoCloseable>add(host::closeParts);
    host.start();
    return host;
  }

  private static ServerContext openStores(
      ServerSettings settings, RaftRuntime runtime, HostDirectory directory, Startup startup) {
    Transport transport =
        startup.add(settings.network().transport(settings.self(), settings.endpoint()));
    LogStore log = startup.add(settings.logStores().apply(directory.log()));
    SnapshotStore snapshots =
        startup.add(FileSnapshotStore.on(settings.disk(), directory.snapshots()));
    directory.requireOwnLog(log);
    directory.requireLogOfReplicas(log, snapshots);
    HostTransport peers =
        new HostTransport(
            transport,
            new AddressBook(settings, transport, log),
            new ConcurrentHashMap<>(),
            new Abstentions(settings.self()),
            startup.add(new DivergenceChecks(settings, runtime)),
            new GroupLabels(),
            new ClusterSecrets(settings));
    RaftHost.Builder host =
        RaftHost.builder(settings.self())
            .runtime(runtime)
            .config(settings.config())
            .transport(peers)
            .logStore(log)
            .snapshotStore(snapshots);
    startup.handOver(); // The host closes them, even if it fails.
    return new ServerContext(settings, startup.add(host.start()), peers, new MetadataMachine());
  }

  private void start() {
    context.metadata().onChange(agent::wake);
    replicas.openStored();
    CompletableFuture<Void> opened = context.host().cluster().thenAcceptAsync(this::onJoined, lane);
    if (identity().cluster() != NO_CLUSTER) {
      try {
        context.runtime().join(opened);
      } catch (CompletionException e) {
        throw e.getCause() instanceof RaftException failure ? failure : e;
      }
    }
    var _ = opened.exceptionally(this::fail);
    context.host().onFailure(this::onHostFailure);
    // Serves clients only after the replicas are open, because an administrator must not act on an
    // incomplete list of replicas.
    context.transport().serveClients(service);
    timers.repeat(context.electionTimeouts(1).dividedBy(2), agent::tick);
    SecretRotation rotation = new SecretRotation(context, lane);
    lane.repeat(
        context.electionTimeouts(1), () -> replicas.metadataNode().ifPresent(rotation::advance));
    if (context.settings().archives().isPresent()) {
      timers.repeat(context.electionTimeouts(1), archives::holdUnarchivedEntries);
    }
  }

  private void onJoined(Membership founders) {
    replicas.openMetadata(founders);
    directory.recordCluster(identity().cluster());
  }

  private void onHostFailure(NodeStoppedException failure) {
    if (!isClosing) {
      DataCorruptionException.findIn(failure).ifPresent(directory::recordDamage);
    }
    var _ = fail(failure);
  }

  private @Nullable Void fail(Throwable failure) {
    if (!isClosing) {
      stopped.completeExceptionally(Failures.unwrap(failure));
    }
    return null;
  }

  public LocalServer service() {
    return service;
  }

  public HostIdentity identity() {
    return context.host().identity();
  }

  /** Calls back with the present replica of a group, and with each later one. */
  public void onOpen(String group, Consumer<RaftNode<?>> callback) {
    lane.execute(() -> {
      onOpen =
          onOpen.andThen((name, node) -> {
            if (name.equals(group)) {
              callback.accept(node);
            }
          });
      service.node(group).ifPresent(callback);
    });
  }

  /**
   * Returns whether this host contacts only its seeds, because its directory has moved or forked, and the cluster has yet to
   * record the new endpoints.
   */
  public boolean isConfined() {
    return context.addresses().isConfined();
  }

  public Optional<Problem> whyNotReady() {
    return health.whyNotReady();
  }

  public SortedMap<String, Problem> groupProblems() {
    return health.groupProblems();
  }

  public List<FormerData> formerData() {
    return replicas.files.superseded.list();
  }

  public Imports imports() {
    return imports;
  }

  public SortedMap<String, Archiver> archivers() {
    return archives.archivers();
  }

  /** Returns a future that completes when the host is closed, and fails if a disk or the metadata group has failed. */
  public CompletableFuture<Void> stopped() {
    return stopped;
  }

  /** Closes the host. Blocks. If it throws an exception, it can be repeated. */
  @Override
  public void close() {
    closeParts();
    directory.close();
    stopped.complete(null);
  }

  private void closeParts() {
    isClosing = true;
    archives.reads.close();
    flushArchives();
    context.checks().recordAnswers();
    lane.shutdown();
    context.host().close();
    lane.close();
    replicas.closeAll();
    eventLane.close();
    timers.close();
  }

  /**
   * Waits a limited time for the archivers to upload the last commands. If the whole cluster stops, no later leader would upload
   * them.
   */
  private void flushArchives() {
    var flushes =
        archives.archivers().values().stream()
            .map(Archiver::flush)
            .toArray(CompletableFuture<?>[]::new);
    context.runtime().awaitQuietly(CompletableFuture.allOf(flushes), ARCHIVE_PATIENCE);
  }

  private final class ReplicaListener implements Replicas.Listener {
    @Override
    public void onOpen(
        String name,
        RaftNode<SessionResult<Bytes>> node,
        StateMachine<Bytes> machine,
        EventBuffer events,
        DivergenceCheck check) {
      Predicate<Bytes> isReserved =
          machine instanceof LeaseMachine leases ? leases::isReserved : command -> false;
      holders.add(name, check.guardedNode(), machine);
      onOpen.accept(name, check.guardedNode());
      service.add(
          name,
          node,
          machine,
          check,
          EventFeed.start(node, events, check::disputedAt, eventLane),
          isReserved);
    }

    @Override
    public void onStatusChange(long group) {
      agent.wakeFor(group);
    }

    @Override
    public void onFailure(NodeStoppedException failure) {
      var _ = fail(failure);
    }
  }
}
