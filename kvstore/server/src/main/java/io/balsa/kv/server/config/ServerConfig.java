package io.balsa.kv.server.config;

import io.balsa.kv.auth.AuthConfig;
import io.balsa.kv.auth.JwtConfig;
import io.balsa.kv.backup.BackupConfig;
import io.balsa.kv.engine.EngineConfig;
import io.balsa.kv.http.HostNames;
import io.balsa.kv.lease.LeaseConfig;
import io.balsa.kv.maintenance.AutoCompactionConfig;
import io.balsa.kv.maintenance.QuotaConfig;
import io.balsa.kv.members.ClusterService;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.members.PodNames;
import io.balsa.kv.metrics.SlowLimits;
import io.balsa.kv.model.DiskPlan;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.server.grpc.ClientPort;
import io.balsa.kv.server.port.HttpEndpoint;
import io.balsa.kv.server.port.HttpEndpoint.Certificates;
import io.balsa.kv.server.port.HttpEndpoint.ConsoleLocation;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.watch.WatchConfig;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import io.balsa.raft.transport.netty.Compression;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The validated settings of a member. Immutable.
 *
 * @param joinsExisting whether the member joins a running cluster; only relevant at the first start, as in etcd
 * @param selfRepair whether a member with damaged data copies that of the others
 * @param shownFlags lists the flags for a bug report
 * @param discovery finds the initial members at the first start; {@code initialCluster} then contains only this member
 * @param pods present if the members follow a StatefulSet of Kubernetes; {@code initialCluster} then lists all possible pods
 * @param reusePort whether other processes may listen on the same ports (SO_REUSEPORT)
 */
public record ServerConfig(
    String name,
    Path dataDir,
    Urls urls,
    TlsFlags clientTls,
    TlsFlags peerTls,
    InitialCluster initialCluster,
    boolean joinsExisting,
    boolean forceNewCluster,
    MemoryPlan memory,
    DescriptorPlan descriptors,
    RaftConfig raft,
    ClientPort.Settings clientPort,
    HttpEndpoint.Settings http,
    int txnOpsMax,
    QuotaConfig quota,
    boolean selfRepair,
    int leaderPriority,
    Supplier<String> shownFlags,
    ClusterService.Rules memberRules,
    WatchConfig watch,
    CompactionConfig compaction,
    AutoCompactionConfig autoCompaction,
    MetricsSettings metrics,
    AuthConfig auth,
    Optional<ClusterDiscovery> discovery,
    Optional<PodNames> pods,
    boolean reusePort,
    Compression peerCompression,
    StorageSettings storage,
    ConsistencySettings consistency,
    SlowLimits slowLimits,
    long listBytesPerSecondMin,
    BackupConfig backup,
    Optional<Supplier<CallTracer>> tracing,
    Tuning tuning)
    implements EngineConfig {

  /**
   * The URLs on which a member listens, and those that it advertises.
   *
   * @param listenHttp separate URLs for clients' HTTP requests; if there are any, the client URLs serve only gRPC
   * @param listenMetrics URLs for metrics and health checks only
   * @param isPeerAdvertised whether a flag has set {@code advertisePeer}, which only the first start needs
   * @param movedFrom the former peer URLs of members that have moved
   */
  public record Urls(
      List<URI> listenClient,
      List<URI> listenHttp,
      List<URI> listenMetrics,
      List<URI> advertiseClient,
      List<URI> listenPeer,
      List<URI> advertisePeer,
      boolean isPeerAdvertised,
      List<URI> movedFrom) {
    /** Returns whether the flags declare a move from these peer URLs. */
    public boolean hasMovedFrom(List<String> formerUrls) {
      return MemberUrls.texts(movedFrom).stream().anyMatch(formerUrls::contains);
    }

    /** Returns all URLs to which the TLS settings of the client port apply. */
    public List<URI> listenWithClientTls() {
      return Stream.of(listenClient, listenHttp, listenMetrics).flatMap(List::stream).toList();
    }
  }

  private static final long DEFAULT_QUOTA_BYTES = 2L << 30;
  private static final int ELECTION_MILLIS_MAX = 50_000;
  private static final int LEARNERS_MAX = 1000;
  private static final int RETENTION_HOURS_MAX = 1_000_000;

  private static final String MEMORY = "balsa-memory";

  /** The upper bound of {@code --max-request-bytes}. A request must fit into one frame between members, which has 64 MiB. */
  private static final int REQUEST_BYTES_MAX = 60 << 20;

  /**
   * The number of chunks into which the memory for snapshots is divided. A member holds this many while it receives one snapshot
   * or sends two, besides those in flight.
   */
  private static final int SNAPSHOT_CHUNKS = 8;

  private static final Duration NEVER = Duration.ofNanos(Long.MAX_VALUE);

  /** The maximum difference in size between an encoded command and the client request that it contains. */
  private static final int COMMAND_ENVELOPE_BYTES = 64 * 1024;

  /** @throws UsageException if a flag has an invalid value */
  public static ServerConfig of(Flags flags) {
    return of(flags, Disk.ofSystem(), Tuning.NONE);
  }

  /** Like {@link #of(Flags)}, for a data directory on the given disk. */
  public static ServerConfig of(Flags flags, Disk disk, Tuning tuning) {
    try {
      return read(flags, disk, tuning);
    } catch (UsageException e) {
      throw flags.withSource(e);
    }
  }

  private static ServerConfig read(Flags flags, Disk disk, Tuning tuning) {
    String name = flags.get("name");
    Path dataDir = Path.of(flags.given("data-dir").orElse(name + ".etcd"));
    Urls urls = urls(flags);
    TlsFlags clientTls = TlsFlags.clientPort(flags);
    TlsFlags peerTls = TlsFlags.peerPort(flags);
    requireCertificate("", urls.listenWithClientTls(), clientTls);
    requireCertificate("peer-", urls.listenPeer(), peerTls);
    int requestBytesMax = (int) flags.number("max-request-bytes", 1, REQUEST_BYTES_MAX);
    MemoryPlan memory = memory(flags, requestBytesMax);
    ClientPort.Settings clientPort = clientPort(flags, requestBytesMax);
    return new ServerConfig(
        name,
        dataDir,
        urls,
        clientTls,
        peerTls,
        initialCluster(flags, name, urls, hasStarted(flags, disk, dataDir)),
        flags.oneOf("initial-cluster-state", "new", "existing").equals("existing"),
        flags.isOn("force-new-cluster"),
        memory,
        DescriptorPlan.ofProcess(),
        raft(flags, memory, tuning),
        clientPort,
        http(flags, clientPort.messageBytesMax(), urls, clientTls),
        (int) flags.number("max-txn-ops", 1, Integer.MAX_VALUE),
        new QuotaConfig(quota(flags), flags.isOn("balsa-manual-nospace-disarm")),
        flags.isOn("balsa-self-repair"),
        (int) flags.number("balsa-leader-priority", 0, Membership.PRIORITY_MAX),
        () -> ShownFlags.of(flags),
        new ClusterService.Rules(
            flags.isOn("strict-reconfig-check"),
            (int) flags.number("max-learners", 1, LEARNERS_MAX)),
        tuning.watch(WatchConfig.of(memory, requestBytesMax, watchProgressInterval(flags))),
        new CompactionConfig(
            (int) flags.numberOrDefault("compaction-batch-limit", 1, 1 << 24),
            flags.duration("compaction-sleep-interval")),
        autoCompaction(flags),
        MetricsSettings.of(flags),
        tuning.auth(auth(flags)),
        discovery(flags),
        pods(flags, urls),
        flags.isOn("socket-reuse-port"),
        Compression.valueOf(
            flags
                .oneOf("balsa-peer-compression", "auto", "always", "never")
                .toUpperCase(Locale.ROOT)),
        StorageSettings.of(flags, dataDir),
        ConsistencySettings.of(flags),
        SlowLimits.of(
            flags.duration("warning-unary-request-duration"),
            flags.duration("warning-apply-duration")),
        SizeFlags.listBandwidth(flags),
        BackupFlags.parse(flags, memory, tuning),
        tracing(flags),
        tuning);
  }

  private static Optional<ClusterDiscovery> discovery(Flags flags) {
    return Stream.of("discovery-srv", "discovery-endpoints", "discovery-token")
        .filter(name -> !flags.isDefault(name))
        .findFirst()
        .map(name -> ProgramFeatures.neededBy(name).discovery(flags));
  }

  private static Optional<PodNames> pods(Flags flags, Urls urls) {
    Optional<String> set = flags.given("balsa-stateful-set");
    if (set.isPresent()
        && (flags.given("initial-cluster").isPresent() || discovery(flags).isPresent())) {
      throw new UsageException(
          "--balsa-stateful-set finds the members itself: remove --initial-cluster and the flags for discovery");
    }
    return set.map(name -> PodNames.of(name, flags.get("name"), urls.advertisePeer()));
  }

  private static Optional<Supplier<CallTracer>> tracing(Flags flags) {
    return Optional.of("enable-distributed-tracing")
        .filter(flags::isOn)
        .map(name -> ProgramFeatures.neededBy(name).tracing(flags));
  }

  private static void requireCertificate(String prefix, List<URI> urls, TlsFlags tls) {
    if (!tls.isEnabled() && urls.stream().anyMatch(MemberUrls::isTls)) {
      throw new UsageException(
          "an https or unixs URL to listen on needs a certificate: set --%scert-file and --%skey-file, or --%sauto-tls"
              .formatted(prefix, prefix, prefix));
    }
  }

  /** Returns the address of the web console; empty if it is off, or if no URL suits a browser. */
  public Optional<String> consoleUrl() {
    List<URI> client = urls.listenHttp().isEmpty() ? urls.advertiseClient() : urls.listenHttp();
    List<URI> addresses =
        switch (http.console()) {
          case CLIENT -> client;
          case METRICS -> urls.listenMetrics();
          case OFF -> List.of();
        };
    return addresses.stream()
        .filter(MemberUrls::hasFixedPort)
        .findFirst()
        .map(url -> url + "/console/");
  }

  /** Returns warnings about settings that are valid but probably a mistake. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    warnings.addAll(plaintextWarnings("client", urls.listenClient(), clientTls));
    warnings.addAll(plaintextWarnings("client", urls.listenHttp(), clientTls));
    warnings.addAll(plaintextWarnings("peer", urls.listenPeer(), peerTls));
    warnings.addAll(unreachableUrlWarnings());
    if (autoCompaction.revisions() >= Duration.ofSeconds(1).toNanos()) {
      warnings.add(
          "--auto-compaction-retention keeps "
              + autoCompaction.revisions()
              + " revisions, which disables compaction in effect: for a duration, set --auto-compaction-mode=periodic");
    }
    return warnings;
  }

  /** Returns a warning for each URL without TLS if certificates are configured. */
  private static List<String> plaintextWarnings(String port, List<URI> urls, TlsFlags tls) {
    if (!tls.isEnabled() && !tls.requiresClientCertificate()) {
      return List.of();
    }
    return urls.stream()
        .filter(url -> !MemberUrls.isTls(url))
        .map(url ->
            ("connections to the %s URL %s are neither encrypted nor authenticated, because the"
                    + " certificate flags apply only to https and unixs URLs")
                .formatted(port, url))
        .toList();
  }

  private List<String> unreachableUrlWarnings() {
    boolean hasRemoteMembers =
        initialCluster.peerUrls().keySet().stream()
            .flatMap(member -> initialCluster.peerUrlsOf(member).stream())
            .anyMatch(url -> !MemberUrls.isLoopback(url));
    if (hasRemoteMembers && urls.advertiseClient().stream().anyMatch(MemberUrls::isLoopback)) {
      return List.of(
          "--advertise-client-urls is "
              + urls.advertiseClient()
              + ", which members on other hosts can't reach: set it to an address of this host");
    }
    return List.of();
  }

  /**
   * Returns how long a peer connection may be silent before it is replaced. The minimum tolerates pauses if the election timeout
   * is short.
   */
  public Duration peerLivenessTimeout() {
    return Duration.ofMillis(Math.max(2_000, 3 * raft.electionTimeout().toMillis()));
  }

  public KvStateConfig state() {
    return tuning.state(
        KvStateConfig.of(memory, descriptors.stateFiles(memory)).withCompaction(compaction));
  }

  @Override
  public RequestRouter.Limits requestLimits() {
    Duration timeout = Duration.ofNanos(raft.proposalTimeoutNanos());
    return tuning.requests(
        new RequestRouter.Limits(clientPort.requestBytesMax(), timeout)
            .withProposalsMax(2L * memory.callsMax()));
  }

  @Override
  public LeaseConfig leases() {
    return tuning.leases(LeaseConfig.of(raft.electionTimeout()));
  }

  private static Urls urls(Flags flags) {
    List<URI> listenClient =
        MemberUrls.parse("listen-client-urls", flags.get("listen-client-urls"));
    List<URI> advertiseClient =
        flags
            .given("advertise-client-urls")
            .map(given -> MemberUrls.parse("advertise-client-urls", given))
            .orElse(listenClient);
    if (advertiseClient.equals(listenClient)
        && flags.given("advertise-client-urls").isEmpty()
        && listenClient.stream().anyMatch(MemberUrls::isWildcard)) {
      throw new UsageException(
          "--advertise-client-urls is required when --listen-client-urls is a wildcard address");
    }
    List<URI> listenPeer = MemberUrls.parse("listen-peer-urls", flags.get("listen-peer-urls"));
    return new Urls(
        listenClient,
        optionalUrls(flags, "listen-client-http-urls"),
        optionalUrls(flags, "listen-metrics-urls"),
        advertiseClient,
        listenPeer,
        MemberUrls.parse("initial-advertise-peer-urls", flags.get("initial-advertise-peer-urls")),
        flags.given("initial-advertise-peer-urls").isPresent(),
        optionalUrls(flags, "balsa-moved-from"));
  }

  private static List<URI> optionalUrls(Flags flags, String name) {
    return flags.given(name).map(given -> MemberUrls.parse(name, given)).orElse(List.of());
  }

  /** Validates the initial cluster before the first start only, because later starts don't need it. */
  private static InitialCluster initialCluster(
      Flags flags, String name, Urls urls, boolean hasStarted) {
    String alone =
        String.join(",", urls.advertisePeer().stream().map(url -> name + "=" + url).toList());
    InitialCluster cluster =
        InitialCluster.parse(
            flags
                .given("initial-cluster")
                .or(() -> pods(flags, urls).map(PodNames::all))
                .orElse(alone),
            flags.get("initial-cluster-token"));
    if (hasStarted) {
      return cluster;
    }
    List<URI> own = cluster.peerUrlsOf(name);
    if (own.isEmpty()) {
      throw new UsageException(
          "--initial-cluster doesn't contain this member, '" + name + "': correct it or --name");
    }
    if (!own.stream().sorted().toList().equals(urls.advertisePeer().stream().sorted().toList())) {
      throw new UsageException(
          "--initial-cluster names "
              + name
              + " with the peer URLs "
              + own
              + ", but --initial-advertise-peer-urls is "
              + urls.advertisePeer());
    }
    return cluster;
  }

  private static boolean hasStarted(Flags flags, Disk disk, Path dataDir) {
    return DataDirectory.hasIdentity(disk, dataDir)
        || new EtcdFiles(disk, dataDir, StorageSettings.of(flags, dataDir).walDir()).hasLog();
  }

  private static MemoryPlan memory(Flags flags, int requestBytesMax) {
    long heap = heapBytes(flags);
    return new MemoryPlan(
        heap,
        flags.given(MEMORY).isPresent() ? heap : JvmHeap.baseBytes(),
        requestBytesMax + COMMAND_ENVELOPE_BYTES,
        BackupFlags.hasArchive(flags));
  }

  private static long heapBytes(Flags flags) {
    long jvm = JvmHeap.bytesMax();
    long bytes = flags.given(MEMORY).map(size -> SizeFlags.bytes(MEMORY, size)).orElse(jvm);
    // Allow an eighth of slack: the JVM reports a little less than -Xmx, because its collector
    // keeps some space empty.
    if (bytes - bytes / 8 > jvm) {
      throw new UsageException(
          "--%s is %d MiB, but the JVM's heap has only %d MiB: reduce it, or increase the heap"
              .formatted(MEMORY, bytes >> 20, jvm >> 20));
    }
    return Math.min(bytes, jvm);
  }

  private static RaftConfig raft(Flags flags, MemoryPlan memory, Tuning tuning) {
    Duration election = Duration.ofMillis(flags.number("election-timeout", 1, ELECTION_MILLIS_MAX));
    // As in etcd, a request gets 5 s for disk and network, plus the time to elect a new leader.
    Duration request = Duration.ofSeconds(5).plus(election.multipliedBy(2));
    // Give each follower at most half of the send queues' memory, because two may be catching up
    // with different entries.
    long inflightBytes =
        Math.min(RaftConfig.DEFAULT.inflightBytesMax(), memory.bytes(Part.SEND_QUEUES) / 2);
    try {
      RaftConfig.Builder raft =
          RaftConfig.builder()
              .heartbeatInterval(
                  Duration.ofMillis(flags.number("heartbeat-interval", 1, ELECTION_MILLIS_MAX)))
              .electionTimeout(election)
              .proposalTimeout(request)
              .readTimeout(request)
              .commandBytesMax(memory.commandBytes())
              .uncommittedBytesMax(memory.bytes(Part.LOG_ENTRIES))
              .inboxBytesMax(memory.bytes(Part.RAFT_INBOX))
              .entryCacheBytesMax(memory.bytes(Part.LOG_ENTRIES))
              .inflightBytesMax(inflightBytes)
              .appendBytesMax(Math.min(RaftConfig.DEFAULT.appendBytesMax(), inflightBytes / 2))
              .snapshotChunkBytes((int) (memory.snapshotBytes() / SNAPSHOT_CHUNKS))
              .snapshotEveryEntries(flags.numberOrDefault("snapshot-count", 1, Long.MAX_VALUE))
              .keepEntries(flags.number("snapshot-catchup-entries", 0, Long.MAX_VALUE))
              .logEntriesMax(logEntriesMax(flags, memory))
              .logBytesMax(new DiskPlan(quota(flags), Long.MAX_VALUE).logBytes(false))
              .keepBytes(memory.archiveLogBytes())
              .snapshotBytesPerSecond(SizeFlags.snapshotBandwidth(flags))
              .refillEmptyDirectory(flags.isOn("balsa-refill-empty-directory"))
              .bootstrapQuorum(bootstrapQuorum(flags))
              .quiesceAfter(Duration.ZERO); // Quiescence only helps hosts with many groups.
      return tuning.raft(raft).build();
    } catch (InvalidConfigException e) {
      throw new UsageException(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns how many initial members must take part in creating a cluster. By default, this is a majority, as in etcd. A member that may
   * be refilled waits for all, because a silent member may be the one that still has the data. The pods of a StatefulSet don't have to,
   * because their bootstrap record tells them whether the cluster exists.
   */
  private static BootstrapQuorum bootstrapQuorum(Flags flags) {
    boolean waitsForAll =
        flags.given("balsa-bootstrap-quorum").isPresent()
            ? flags.oneOf("balsa-bootstrap-quorum", "majority", "all").equals("all")
            : flags.isOn("balsa-refill-empty-directory")
                && flags.given("balsa-stateful-set").isEmpty();
    return waitsForAll ? BootstrapQuorum.ALL : BootstrapQuorum.MAJORITY;
  }

  /** Returns the maximum number of log entries: that of the memory plan, or more if etcd's snapshot flags ask for more. */
  private static int logEntriesMax(Flags flags, MemoryPlan memory) {
    long chosen =
        Math.max(
            flags.number("snapshot-catchup-entries", 0, Long.MAX_VALUE),
            flags.numberOrDefault("snapshot-count", 1, Long.MAX_VALUE));
    return (int) Math.min(Integer.MAX_VALUE, Math.max(chosen, memory.logEntriesMax()));
  }

  private static ClientPort.Settings clientPort(Flags flags, int requestBytesMax) {
    long streams = flags.numberOrDefault("max-concurrent-streams", 1, 0xffff_ffffL);
    Duration interval = flags.duration("grpc-keepalive-interval");
    Duration timeout = flags.duration("grpc-keepalive-timeout");
    // As in etcd, 0 in either flag disables pings. Java's gRPC rejects 0, but disables pings if the
    // interval is longer than 1000 days.
    boolean hasPings = !interval.isZero() && !timeout.isZero();
    return new ClientPort.Settings(
        requestBytesMax,
        (int) Math.min(streams, Integer.MAX_VALUE),
        flags.duration("grpc-keepalive-min-time"),
        hasPings ? interval : NEVER,
        hasPings ? timeout : NEVER);
  }

  /** As in etcd, 0 means the default interval. */
  private static Duration watchProgressInterval(Flags flags) {
    Duration given = flags.duration("watch-progress-notify-interval");
    return given.isZero() ? WatchConfig.DEFAULT.progressInterval() : given;
  }

  private static HttpEndpoint.Settings http(
      Flags flags, int messageBytesMax, Urls urls, TlsFlags tls) {
    return new HttpEndpoint.Settings(
        flags.isOn("enable-grpc-gateway"),
        Set.copyOf(flags.list("cors")),
        Set.copyOf(flags.list("host-whitelist")),
        hostNames(flags, urls),
        certificates(urls.listenClient(), tls),
        messageBytesMax,
        flags.isOn("enable-pprof"),
        console(flags, urls));
  }

  private static HostNames hostNames(Flags flags, Urls urls) {
    List<String> names = new ArrayList<>(flags.list("host-whitelist"));
    flags.list("cors").forEach(origin -> names.add(HostNames.ofOrigin(origin)));
    Stream.of(
            urls.listenWithClientTls(),
            urls.advertiseClient(),
            urls.listenPeer(),
            urls.advertisePeer())
        .flatMap(List::stream)
        .forEach(url -> names.add(MemberUrls.host(url)));
    return new HostNames(names);
  }

  private static Certificates certificates(List<URI> urls, TlsFlags tls) {
    if (!tls.requiresClientCertificate() || urls.stream().noneMatch(MemberUrls::isTls)) {
      return Certificates.NONE;
    }
    return urls.stream().allMatch(MemberUrls::isTls)
        ? Certificates.ON_ALL_URLS
        : Certificates.ON_SOME_URLS;
  }

  private static ConsoleLocation console(Flags flags, Urls urls) {
    boolean hasGateway = flags.isOn("enable-grpc-gateway");
    return switch (flags.oneOf("balsa-console", "client", "metrics", "off")) {
      case "client" -> {
        if (!hasGateway && flags.given("balsa-console").isPresent()) {
          throw new UsageException(
              "--balsa-console=client needs the JSON API, which --enable-grpc-gateway=false"
                  + " disables");
        }
        yield hasGateway ? ConsoleLocation.CLIENT : ConsoleLocation.OFF;
      }
      case "metrics" -> {
        if (urls.listenMetrics().isEmpty()) {
          throw new UsageException("--balsa-console=metrics requires --listen-metrics-urls");
        }
        yield ConsoleLocation.METRICS;
      }
      default -> ConsoleLocation.OFF;
    };
  }

  /**
   * Returns the storage quota in bytes. As in etcd, 0 in the flag means the default quota, and a negative value means
   * no limit.
   */
  private static long quota(Flags flags) {
    long given = flags.number("quota-backend-bytes", Long.MIN_VALUE, Long.MAX_VALUE);
    return given == 0 ? DEFAULT_QUOTA_BYTES : given;
  }

  /**
   * Parses the auto-compaction flags as etcd does. In periodic mode, a retention without a unit is in hours. In revision mode, a
   * duration counts as one revision per nanosecond.
   */
  private static AutoCompactionConfig autoCompaction(Flags flags) {
    String name = "auto-compaction-retention";
    boolean isNumber = flags.get(name).matches("[0-9]+");
    if (flags.oneOf("auto-compaction-mode", "periodic", "revision").equals("revision")) {
      return new AutoCompactionConfig(
          Duration.ZERO,
          isNumber ? flags.number(name, 0, Long.MAX_VALUE) : flags.duration(name).toNanos());
    }
    return new AutoCompactionConfig(
        isNumber
            ? Duration.ofHours(flags.number(name, 0, RETENTION_HOURS_MAX))
            : flags.duration(name),
        0);
  }

  private static AuthConfig auth(Flags flags) {
    return new AuthConfig(
        jwt(flags.get("auth-token")),
        Duration.ofSeconds(flags.numberOrDefault("auth-token-ttl", 1, 1 << 30)),
        (int) flags.numberOrDefault("bcrypt-cost", 4, 31),
        flags.isOn("client-cert-auth"));
  }

  private static Optional<JwtConfig> jwt(String token) {
    if (token.equals("simple")) {
      return Optional.empty();
    }
    String prefix = "jwt,";
    if (!token.startsWith(prefix)) {
      throw new UsageException("--auth-token must be simple or jwt,OPTIONS, not '" + token + "'");
    }
    try {
      return Optional.of(JwtFlag.parse(token.substring(prefix.length())));
    } catch (IllegalArgumentException e) {
      throw new UsageException("--auth-token=jwt: " + e.getMessage());
    }
  }
}
