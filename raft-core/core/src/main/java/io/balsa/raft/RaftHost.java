package io.balsa.raft;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.driver.GroupDriver;
import io.balsa.raft.driver.HostDriver;
import io.balsa.raft.driver.ProtocolLog;
import io.balsa.raft.driver.WitnessState;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.protocol.CoreObserver;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import java.util.Collection;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs any number of Raft groups, which share its threads, stores and transport. Thread-safe. If a store fails, all
 * groups stop. If a group's state machine fails, or a peer reveals that its log is outdated, only this group stops; see {@link RaftNode#stopped}.
 */
@SuppressWarnings("exports") // Applications don't need the annotations of Error Prone.
public final class RaftHost implements AutoCloseable {
  private final HostDriver driver;
  private final RaftRuntime runtime;

  private RaftHost(RaftRuntime runtime, HostDriver driver) {
    this.runtime = runtime;
    this.driver = driver;
  }

  /** Returns a builder for the host with this node id, which all its replicas share. */
  public static Builder builder(NodeId self) {
    return new Builder(self);
  }

  /**
   * Bootstraps a new cluster with a random id. Call this method once, on one of the first hosts, as a step of the installation.
   * <b>Don't call it at each start</b>: if these hosts lost their disks, they would bootstrap a second cluster.
   *
   * <p>The groups of a host do nothing until it belongs to a cluster. Later hosts, and hosts that have lost their disks, join the
   * cluster of their peers. A directory never changes its cluster.
   *
   * <p>The bootstrap waits for the {@link RaftConfig.BootstrapQuorum}, and continues after a crash. The call has no effect if one
   * of the hosts already belongs to a cluster. Doesn't block.
   *
   * @param firstHosts the hosts that may be initial voters without {@link Membership#directories}. The transport must know them
   * @return this host; see {@link #cluster} for the result
   * @throws IllegalArgumentException if this host belongs to no cluster, and isn't one of the first hosts
   */
  @CanIgnoreReturnValue
  public RaftHost bootstrap(Collection<NodeId> firstHosts) {
    driver.admission().bootstrap(firstHosts);
    return this;
  }

  /**
   * Returns a future that completes when this host belongs to a cluster, and fails if it stops first. Its result lists the hosts
   * and directories that took part in the bootstrap, as voters. Continuations must not block.
   */
  public CompletableFuture<Membership> cluster() {
    return driver
        .admission()
        .joined()
        .thenApply(cluster ->
            Membership.ofVoters(cluster.founders().keySet()).withDirectories(cluster.founders()));
  }

  /** Returns the ids of this host's directory and cluster. Doesn't block. */
  public HostIdentity identity() {
    return driver.admission().identity();
  }

  /**
   * Recovers this host's replica of a group and starts it.
   *
   * @param initialVoters the voters of a new group; see {@link RaftNode.Builder#initialVoters}. They don't include this
   *     host if it joins an existing group
   * @throws IllegalStateException if the replica was {@linkplain #deleteGroup deleted}, and this host is an initial voter
   * @throws io.balsa.raft.model.StorageException if the group can't be recovered; the group then isn't started
   * @throws io.balsa.raft.model.NodeStoppedException if the host has stopped
   */
  public <R> RaftNode<R> openGroup(
      GroupId group, StateMachine<R> stateMachine, Collection<NodeId> initialVoters) {
    return openGroup(group, stateMachine, Membership.ofVoters(initialVoters));
  }

  /**
   * Recovers this host's replica of a group and starts it.
   *
   * @param initial the membership of a new group, with witnesses or election priorities. Start every initial voter with
   *     the same membership
   * @throws io.balsa.raft.model.StorageException if the group can't be recovered; the group then isn't started
   * @throws io.balsa.raft.model.NodeStoppedException if the host has stopped
   */
  public <R> RaftNode<R> openGroup(
      GroupId group, StateMachine<R> stateMachine, Membership initial) {
    RaftNode<R> node = createGroup(group, stateMachine, initial);
    node.start();
    return node;
  }

  /**
   * Like {@link #openGroup(GroupId, StateMachine, Membership)}, but doesn't {@linkplain RaftNode#start start} the node.
   * In between, the application can add listeners and metrics, and pass the node to the objects that its state machine
   * calls. The recovery may restore a snapshot, but applies no entry.
   */
  public <R> RaftNode<R> createGroup(
      GroupId group, StateMachine<R> stateMachine, Membership initial) {
    return new RaftNode<>(
        driver.createGroup(group, stateMachine, initial), stateMachine, GroupDriver::close);
  }

  /**
   * Recovers this host's replica of a group as a witness, which votes but stores no data, and starts it.
   *
   * @param initial the membership of a new group, which must list this host as a witness, or {@link Membership#NONE} if
   *     this host joins an existing group
   * @throws io.balsa.raft.model.StorageException if the group can't be recovered; the group then isn't started
   * @throws io.balsa.raft.model.NodeStoppedException if the host has stopped
   */
  public RaftWitness openWitness(GroupId group, Membership initial) {
    return new RaftWitness(openGroup(group, new WitnessState(), initial));
  }

  /** Returns the groups whose replicas were {@linkplain #deleteGroup deleted}, and haven't been opened again. Doesn't block. */
  public SortedSet<GroupId> deletedGroups() {
    return driver.storedGroups().deleted();
  }

  /**
   * Closes this host's replica of a group, and deletes its log and its snapshots. Blocks until the deletion is durable.
   * Idempotent. After a crash or an exception, the replica is either complete or one of the {@link #deletedGroups}.
   *
   * <p>Remove the replica from its group first: to the other members, a deletion is a lost disk. To delete a whole
   * group, first remove all voters but one, so that hosts that miss the deletion can't elect a leader. Delete the files of
   * a durable state machine after this call, and at each start for all {@link #deletedGroups}.
   *
   * <p>A tombstone remains, even if the group is unknown, so this host never creates the group again. The replica can
   * return: open it with {@link Membership#NONE} and an empty state machine, and add it to the group.
   *
   * @throws io.balsa.raft.model.StorageException if the log can't be written
   * @throws io.balsa.raft.model.NodeStoppedException if the host has stopped
   * @throws IllegalStateException on the host's own threads, for example in a callback
   */
  public void deleteGroup(GroupId group) {
    driver.deleteGroup(group);
  }

  /**
   * Lends the stores to a task that recovers or restores a closed group with {@link OfflineLog}, while the other groups continue.
   * Blocks. The task must use only this group, must not open or delete it, and must not close the stores.
   *
   * @throws IllegalArgumentException if the group is open
   */
  public void useStores(GroupId group, BiConsumer<LogStore, SnapshotStore> task) {
    driver.useStores(group, task);
  }

  /** Adds a handler for a failure of the whole host, even a past one. It runs on a thread of its own, and may block. */
  public void onFailure(Consumer<NodeStoppedException> handler) {
    driver.onFailure(handler);
  }

  /** Returns the host's source of time, randomness and threads; see {@link RaftNode#runtime}. */
  public RaftRuntime runtime() {
    return runtime;
  }

  HostDriver driver() {
    return driver;
  }

  /**
   * Transfers the leadership of all groups to other hosts, which takes at most an election timeout. Then stops all
   * groups, completes every pending future, and closes the transport and the stores. Idempotent. This method blocks, and
   * throws an {@link IllegalStateException} on the host's own threads, for example in a callback.
   */
  @Override
  public void close() {
    driver.close();
  }

  /** Configures a host. {@code transport}, {@code logStore} and {@code snapshotStore} are required. */
  public static final class Builder {
    private final NodeId self;
    private @Nullable Transport transport;
    private @Nullable LogStore logStore;
    private @Nullable SnapshotStore snapshotStore;
    private @Nullable RaftRuntime runtime;
    private RaftConfig config = RaftConfig.DEFAULT;
    private CoreObserver observer;

    private Builder(NodeId self) {
      this.self = self;
      this.observer = new ProtocolLog(self);
    }

    /** Sets how the hosts are connected. The host starts and closes the transport. */
    public Builder transport(Transport transport) {
      this.transport = transport;
      return this;
    }

    /** Sets where the logs of all groups are stored. The host closes the store. */
    public Builder logStore(LogStore logStore) {
      this.logStore = logStore;
      return this;
    }

    /** Sets where the snapshots of all groups are stored. The host closes the store. */
    public Builder snapshotStore(SnapshotStore snapshotStore) {
      this.snapshotStore = snapshotStore;
      return this;
    }

    /** Sets timeouts and limits. Default: {@link RaftConfig#DEFAULT}. */
    public Builder config(RaftConfig config) {
      this.config = config;
      return this;
    }

    /**
     * Sets the source of time, randomness and threads. It must outlive the host, which doesn't close it. Default: a
     * {@link ThreadRuntime} of the host's own.
     */
    public Builder runtime(RaftRuntime runtime) {
      this.runtime = runtime;
      return this;
    }

    /** Replaces the protocol's trace log. Only for Balsa's test kit, because {@code CoreObserver} isn't exported. */
    @Internal
    public Builder observer(CoreObserver observer) {
      this.observer = observer;
      return this;
    }

    /**
     * Starts the host. If the transport can't start, the transport and the stores are closed.
     *
     * @throws io.balsa.raft.model.InvalidConfigException if the transport or a store wasn't set, if the log belongs
     *     to a node with another id, or if the transport can't listen
     */
    public RaftHost start() {
      if (runtime != null) {
        return start(runtime, () -> {});
      }
      ThreadRuntime own = new ThreadRuntime();
      return start(own, own::close);
    }

    private RaftHost start(RaftRuntime on, Runnable onEnd) {
      return new RaftHost(
          on,
          HostDriver.start(
              self,
              config,
              required(transport, "transport"),
              required(logStore, "logStore"),
              required(snapshotStore, "snapshotStore"),
              on,
              observer,
              onEnd));
    }

    private static <T> T required(@Nullable T value, String name) {
      if (value == null) {
        throw new InvalidConfigException(name + " is required");
      }
      return value;
    }
  }
}
