package io.balsa.raft.driver;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.identity.DirectoryStateCodec;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message.Introduction;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.RefillAdvice;
import io.balsa.raft.protocol.bootstrap.Bootstrap;
import io.balsa.raft.protocol.bootstrap.Cluster;
import io.balsa.raft.protocol.bootstrap.DirectoryState;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Owns the identity of a host: stores it, runs the {@link Bootstrap}, and keeps out the messages of other clusters. Thread-safe.
 * All writes and decisions run on a serial executor of their own.
 */
public final class HostAdmission {
  private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final NodeLog log;
  private final HostContext host;
  private final Consumer<Input.Identified> listener;
  private final RaftRuntime.Lane lane;
  private final Bootstrap bootstrap;
  private final CompletableFuture<Cluster> joined = new CompletableFuture<>();

  /** The latest unhandled message of each peer, which bounds the work that peers can queue. */
  private final Map<NodeId, GroupMessage> received = new ConcurrentHashMap<>();

  private volatile long cluster;
  private volatile Bytes secret = Bytes.EMPTY;

  // After the start, the following fields are used only by the tasks of this class's serial
  // executor.
  private final Map<NodeId, Long> warnedAt = new HashMap<>();
  private DirectoryState state;
  private Optional<Input.Identified> reported = Optional.empty();
  private RaftRuntime.Timer ticks = () -> {};

  /** The first hosts of a bootstrap that the application has requested, until the request is stored durably. */
  private Optional<SortedSet<NodeId>> requested = Optional.empty();

  HostAdmission(HostContext host, Consumer<Input.Identified> listener) {
    this.log = host.names().log(HostAdmission.class);
    this.host = host;
    this.listener = listener;
    this.lane = host.runtime().lane("balsa-bootstrap");
    this.bootstrap =
        new Bootstrap(
            host.config(),
            host.runtime().secureRandom(),
            host.runtime()::currentTimeMillis,
            host.now());
    this.state = DirectoryState.unused(host.self(), 0, 0);
  }

  /**
   * Reads the identity, or creates it. Blocks.
   *
   * @throws InvalidConfigException if the directory belongs to another node
   */
  void recover() {
    Optional<Bytes> stored = host.logStore().readIdentity();
    state = stored.map(DirectoryStateCodec::decodeStored).orElseGet(this::firstState);
    if (!state.node().equals(host.self())) {
      throw new InvalidConfigException(
          ("the log belongs to node %1$s (%3$s), so %2$s can't use it: it may contain votes of %1$s."
                  + " Start %2$s with its own directory, or with an empty one if %2$s is new")
              .formatted(state.node(), host.self(), state.identity()));
    }
    if (stored.isEmpty()) {
      host.logStore().writeIdentity(DirectoryStateCodec.encode(state));
    }
    log.debug("{}: using {}", host.self(), state.identity());
    if (state.hosts().isEmpty()) {
      log.info(
          "{}: the log is blank; waiting for a bootstrap, or for the members of a running cluster",
          host.self());
    }
    publish();
  }

  /**
   * Creates the identity of a directory at its first start. If the log already has data, it was restored, and this host begins to
   * bootstrap a new cluster with the other restored voters.
   */
  private DirectoryState firstState() {
    CRC32C origin = new CRC32C();
    SortedSet<NodeId> voters = new TreeSet<>();
    for (GroupId group : host.logStore().groups().keySet()) {
      RestoredState restored = host.logStore().open(group);
      if (restored.lastIndex() > 0) {
        Membership membership = restored.membershipAt(restored.lastIndex()).membership();
        origin.update(
            Bytes.utf8(group + " " + describe(restored.base().membership())).toByteArray());
        voters.addAll(membership.voters());
      }
    }
    long directory = Bootstrap.newId(host.runtime().secureRandom());
    DirectoryState first =
        DirectoryState.unused(host.self(), directory, voters.isEmpty() ? 0 : origin.getValue() + 1);
    return voters.contains(host.self()) ? Bootstrap.begin(first, voters) : first;
  }

  /**
   * Returns a text that is equal for all logs of one restore: the id and the voters of the base's membership entry. Empty for
   * logs from another Raft implementation, which have no such entry, and can begin and end anywhere in their common history.
   */
  private static String describe(MembershipEntry first) {
    return first.id().equals(EntryId.ZERO) ? "" : first.id() + " " + first.membership().voters();
  }

  /** Continues an interrupted bootstrap. Called once the transport runs. */
  void start() {
    lane.execute(this::resume);
  }

  public HostIdentity identity() {
    return host.peerSender().identity();
  }

  /** Returns the secret of the cluster, which is empty until this host belongs to one. */
  Bytes clusterSecret() {
    return secret;
  }

  /** Returns a future that completes when this host belongs to a cluster. */
  public CompletableFuture<Cluster> joined() {
    return joined.copy();
  }

  /** Requests the creation of a new cluster from these hosts; see {@link io.balsa.raft.RaftHost#bootstrap}. */
  public void bootstrap(Collection<NodeId> hosts) {
    SortedSet<NodeId> first = new TreeSet<>(hosts);
    if (cluster == NO_CLUSTER && !first.contains(host.self())) {
      throw new IllegalArgumentException(
          host.self() + " isn't one of the first hosts " + first + ". Bootstrap on one of them");
    }
    lane.execute(() -> {
      requested = Optional.of(first);
      resume();
    });
  }

  /** Returns whether the message is for this host's groups. Handles all others. Called on the transport's threads. */
  boolean admits(NodeId from, GroupMessage message) {
    if (cluster != NO_CLUSTER
        && message.sender().cluster() == cluster
        && !(message.message() instanceof Introduction)) {
      return true;
    }
    boolean isIntroduction = message.message() instanceof Introduction;
    if ((isIntroduction ? received.put(from, message) : received.putIfAbsent(from, message))
        == null) {
      lane.execute(() -> handle(from, Objects.requireNonNull(received.remove(from))));
    }
    return false;
  }

  private void handle(NodeId from, GroupMessage message) {
    if (HostIdentity.areForeign(cluster, message.sender().cluster())) {
      warn(from, "it uses " + message.sender());
    } else if (state.isDecided()) {
      if (message.sender().cluster() == NO_CLUSTER) {
        // The peer belongs to no cluster yet, so tells it which cluster was bootstrapped.
        introduceTo(from);
      }
    } else if (message.message() instanceof Introduction introduction) {
      onIntroduction(from, introduction);
    } else if (message.sender().cluster() != NO_CLUSTER) {
      // This host belongs to no cluster yet, but the peer does. Sends this host's state, to which
      // the peer responds with the cluster's identity.
      introduceTo(from);
    }
  }

  private void onIntroduction(NodeId from, Introduction introduction) {
    DirectoryState peer;
    try {
      peer = DirectoryStateCodec.decode(introduction.state());
    } catch (IllegalArgumentException e) {
      warn(from, String.valueOf(e.getMessage()));
      return;
    }
    if (!Bootstrap.isCompatible(state, peer)) {
      warn(from, "it uses " + peer.identity() + ", which didn't begin with the same restored data");
    } else if (peer.node().equals(from)) {
      bootstrap.onIntroduction(peer, host.now());
      advance();
    }
  }

  private void resume() {
    if (!advance()) {
      introduce();
    }
  }

  /** Takes the next step of the bootstrap, and tells the other hosts. Returns whether this host's state has changed. */
  private boolean advance() {
    if (state.isDecided()) {
      return false;
    }
    DirectoryState before = state;
    try {
      requested.ifPresent(hosts -> store(Bootstrap.begin(state, hosts)));
      requested = Optional.empty();
      store(bootstrap.next(state, host.now()));
    } catch (StorageException e) {
      if (!StorageException.isShortage(e)) {
        host.failStop().fail("can't store the identity", e);
        return false;
      }
      log.debug("{}: no space for the identity; retrying", host.self(), e);
    }
    publish();
    boolean hasChanged = !state.equals(before);
    if (hasChanged) {
      introduce();
    }
    return hasChanged;
  }

  private void store(DirectoryState next) {
    if (!next.equals(state)) {
      host.logStore().writeIdentity(DirectoryStateCodec.encode(next));
      state = next;
      next.cluster().ifPresent(decided -> log.debug("{}: now a part of {}", host.self(), decided));
    }
  }

  /** Sends this host's state to the other first hosts, now and repeatedly until this host belongs to a cluster. */
  private void introduce() {
    state.hosts().stream().filter(peer -> !peer.equals(host.self())).forEach(this::introduceTo);
    ticks.cancel();
    if (!state.isDecided() && (requested.isPresent() || !state.hosts().isEmpty())) {
      ticks = lane.schedule(Duration.ofNanos(host.config().heartbeatIntervalNanos()), this::resume);
    }
  }

  private void introduceTo(NodeId peer) {
    host.peerSender().send(peer, GroupId.HOST, new Introduction(DirectoryStateCodec.encode(state)));
  }

  /**
   * Passes this host's identity to the sender of messages and to the groups. Sets {@code cluster}, which admits messages, only
   * afterwards, because the groups must know the cluster's founders before their first message.
   */
  private void publish() {
    secret = state.cluster().map(Cluster::secret).orElse(Bytes.EMPTY);
    host.peerSender().setIdentity(state.identity());
    Input.Identified now =
        new Input.Identified(
            state.directory(),
            state.cluster().map(Cluster::founders).orElseGet(TreeMap::new),
            state.isDecided() ? new TreeSet<>() : bootstrap.missing(state, host.now()));
    if (!reported.equals(Optional.of(now))) {
      reported = Optional.of(now);
      listener.accept(now);
    }
    cluster = state.identity().cluster();
    state.cluster().ifPresent(joined::complete);
  }

  private void warn(NodeId peer, String reason) {
    long now = host.now();
    warnedAt.values().removeIf(at -> now - at >= WARNING_PAUSE_NANOS);
    if (warnedAt.putIfAbsent(peer, now) == null) {
      log.warn(
          "{}: ignoring {}, because {}; this host uses {}. Correct the address. If the hosts should be one cluster, either may have the only copy of its data: keep both directories, and start the wrong host with an empty directory and {}",
          host.self(),
          peer,
          reason,
          state.identity(),
          RefillAdvice.SETTING);
    }
  }

  /** Stops the bootstrap. The future completes when the last write of the identity has ended. */
  CompletableFuture<Void> stop(NodeStoppedException reason) {
    joined.completeExceptionally(reason);
    return lane.shutdown();
  }
}
