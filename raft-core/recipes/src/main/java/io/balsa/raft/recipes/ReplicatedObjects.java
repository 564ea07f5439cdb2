package io.balsa.raft.recipes;

import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.SessionListener;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Java objects that are replicated by calling their methods on every node. This class is the state machine of a group.
 *
 * <pre>{@code
 * ReplicatedObjects objects = new ReplicatedObjects();
 * ReplicatedObject<JobQueue> jobs = objects.add("jobs", JobQueue.class, new Jobs());
 * ReplicatedMap<String, Long> prices = objects.addMap("prices", String.class, Long.class);
 *
 * RaftNode<?> node = objects.start(RaftNode.builder(self, objects).initialVoters(…)…);
 * long id = jobs.sync().add("report");
 * }</pre>
 *
 * <p>All nodes must add the same objects before the node starts. The objects must be deterministic, like any state
 * machine. New versions of an application can add objects, methods and fields; see {@link #setVersion}.
 *
 * <p>Thread-safe, except {@link #add}. The methods of {@link StateMachine} are for the node only.
 */
public final class ReplicatedObjects implements StateMachine<SessionResult<Bytes>>, AutoCloseable {
  private static final SessionLimits LIMITS =
      SessionLimits.DEFAULT.withCommandsMax(1024).withResultBytesMax(1 << 20);

  /** Results are already encoded. */
  private static final SessionStateMachine.ResultCodec<Bytes> ENCODED =
      new SessionStateMachine.ResultCodec<>() {
        @Override
        public Bytes encode(Bytes result) {
          return result;
        }

        @Override
        public Bytes decode(Bytes bytes) {
          return bytes;
        }
      };

  private final List<ReplicatedObject<?>> objects = new ArrayList<>();
  private final SortedMap<String, StateMachine<Bytes>> hosted = new TreeMap<>();
  private final List<ReplicatedLocks> locks = new ArrayList<>();

  private final Map<String, Integer> requiredVersions = new HashMap<>();
  private final CompletableFuture<Void> connected = new CompletableFuture<>();

  private volatile int version;
  private volatile Duration timeout = Duration.ofSeconds(30);
  private volatile SessionLimits limits = LIMITS;
  private volatile @Nullable Machines machines;
  private volatile @Nullable Connection connection;

  /** The state machine of the objects, and its wrapper with sessions. */
  private record Machines(ObjectsMachine objects, SessionStateMachine<Bytes> sessions) {}

  /** Like {@link #add(String, Class, Object, Codec)}, with {@link Codec#json()}. */
  public <T> ReplicatedObject<T> add(String name, Class<T> type, T object) {
    return add(name, type, object, Codec.json());
  }

  /**
   * Adds an object. All methods of the interface are commands, which run on every node, except those with the annotation
   * {@link Query}. The log identifies a method by its name and its number of parameters.
   *
   * @param name the name of the object in the log, which must never change
   * @param object the initial state, which must implement {@link Savable}
   * @throws InvalidConfigException if the name is in use, if the codec doesn't support a type of the interface or the state,
   *     or if a declared exception has no constructor with a message as its only parameter
   */
  public <T> ReplicatedObject<T> add(String name, Class<T> type, T object, Codec codec) {
    return addTyped(name, type, object, new ValueType.Factory(codec, Map.of()));
  }

  private <T> ReplicatedObject<T> addTyped(
      String name, Class<T> type, T object, ValueType.Factory types) {
    Operations<T> operations = new Operations<>(name, type, types);
    Channel channel = addMachine(name, new TypedMachine(operations, object, types, () -> version));
    ReplicatedObject<T> added = new ReplicatedObject<>(this, operations, channel);
    objects.add(added);
    return added;
  }

  /** Adds a state machine, which may be {@link StateMachine.Timed} and a {@link SessionListener}. */
  Channel addMachine(String name, StateMachine<Bytes> machine) {
    requireUnstarted();
    if (hosted.putIfAbsent(name, machine) != null) {
      throw new InvalidConfigException("there already is an object with the name " + name);
    }
    return new ObjectChannel(this, name, name);
  }

  private void requireUnstarted() {
    if (machines != null) {
      throw new IllegalStateException("objects and versions must be set before the node starts");
    }
  }

  /** Like {@link #addMap(String, Class, Class, Codec)}, with {@link Codec#json()}. */
  public <K, V> ReplicatedMap<K, V> addMap(String name, Class<K> key, Class<V> value) {
    return addMap(name, key, value, Codec.json());
  }

  /** Adds a map. Throws an {@link InvalidConfigException} if the name is in use, or the codec doesn't support a type. */
  @SuppressWarnings("unchecked") // A class literal has no type arguments.
  public <K, V> ReplicatedMap<K, V> addMap(String name, Class<K> key, Class<V> value, Codec codec) {
    ValueType.Factory types = new ValueType.Factory(codec, Map.of("K", key, "V", value));
    ValueType keys = types.of(key, "a key of " + name);
    ValueType values = types.of(value, "a value of " + name);
    MapState<K, V> state = new MapState<>();
    Class<MapOperations<K, V>> type = (Class<MapOperations<K, V>>) (Class<?>) MapOperations.class;
    return new ReplicatedMap<>(addTyped(name, type, state, types), state, keys, values);
  }

  /** Adds a counter, which starts at 0. */
  public ReplicatedCounter addCounter(String name) {
    return new ReplicatedCounter(add(name, CounterOperations.class, new CounterState()));
  }

  /** Adds locks, semaphores and elections with a TTL of 15 seconds. */
  public ReplicatedLocks addLocks(String name) {
    return addLocks(name, Duration.ofSeconds(15));
  }

  /**
   * Adds locks, semaphores and elections.
   *
   * @param ttl how long the locks of this process remain taken after it has crashed. A holder keeps its lock through an
   *     outage of half this time, at most 30 seconds
   * @throws InvalidConfigException unless the TTL is between 100 ms and a day
   */
  public ReplicatedLocks addLocks(String name, Duration ttl) {
    LockMachine replica = new LockMachine(LockMachine.BYTES_MAX);
    ReplicatedLocks added =
        new ReplicatedLocks(new LockClient(addMachine(name, replica)), replica, ttl);
    locks.add(added);
    return added;
  }

  /** Adds leases for scheduled jobs. */
  public JobLeases addJobLeases(String name) {
    return new JobLeases(addMachine(name, new JobLeaseMachine()), this::timeout);
  }

  /** Returns an object by its name. Throws an {@link IllegalArgumentException} if there is none with this type. */
  @SuppressWarnings("unchecked") // The type is checked.
  public <T> ReplicatedObject<T> get(String name, Class<T> type) {
    for (ReplicatedObject<?> object : objects) {
      if (object.is(name, type)) {
        return (ReplicatedObject<T>) object;
      }
    }
    throw new IllegalArgumentException("there is no object " + name + " of the type " + type);
  }

  /**
   * Sets the version of this application, before the node starts. Default: 0. Raise it with each release that adds objects,
   * commands or fields, and mark these with {@link Since} or {@link #requireVersion}. They are refused until all members run
   * the version; from then on, a member with a lower one stops. Clients need no version.
   */
  public void setVersion(int value) {
    requireUnstarted();
    if (value < 0) {
      throw new InvalidConfigException("the version must not be negative, but was " + value);
    }
    version = value;
  }

  /**
   * Refuses all commands of an object until all members run this {@linkplain #setVersion version}. Use it for a new object,
   * and for types that can't carry {@link Since}, such as protobuf's messages.
   *
   * @throws InvalidConfigException unless the object has been added
   */
  public void requireVersion(String name, int required) {
    requireUnstarted();
    if (!hosted.containsKey(name)) {
      throw new InvalidConfigException("there is no object " + name + ": add it first");
    }
    requiredVersions.merge(name, required, Math::max);
  }

  /**
   * Sets how long a call waits for its result, for example while there is no leader. Applies to commands and queries,
   * blocking or not, but not to {@link ReplicatedLocks}, {@link ReplicatedObject#during} and the tasks of
   * {@link ReplicatedObject#whenever}. Default: 30 seconds.
   */
  public void setTimeout(Duration value) {
    if (value.isNegative() || value.isZero() || value.compareTo(TimeLimit.NONE) > 0) {
      throw new InvalidConfigException("the timeout must be positive, but was " + value);
    }
    timeout = value;
  }

  Duration timeout() {
    return timeout;
  }

  /**
   * Sets how long a process may be silent until its session expires, which calls the objects that
   * implement {@link SessionListener}. If the process was only paused, its next commands use a new session. Default: one
   * minute. Each process renews its session eight times in this period, with an entry in the log. Clients use the
   * TTL of the members.
   *
   * @throws IllegalStateException if the objects are already connected with their node
   */
  public void setSessionTtl(Duration value) {
    if (connection != null) {
      throw new IllegalStateException("the TTL must be set before the objects are connected");
    }
    limits = LIMITS.withTtl(value);
  }

  /**
   * Starts the node and connects the objects with it. See {@link #connect(RaftNode)}.
   *
   * <p>If this version of the application can't read the existing data, this method throws an
   * {@link InvalidConfigException}, or the node stops shortly afterwards, when it reads the log.
   * {@link RaftNode#onFailure} then reports the reason.
   */
  public RaftNode<SessionResult<Bytes>> start(RaftNode.Builder<SessionResult<Bytes>> builder) {
    RaftNode<SessionResult<Bytes>> node = builder.start();
    var unused = connect(node);
    return node;
  }

  /** Like {@link #connect(RaftNode, SessionLimits)}, with limits that suit most applications. */
  public CompletableFuture<Void> connect(RaftNode<SessionResult<Bytes>> node) {
    return connect(node, limits);
  }

  /**
   * Connects the objects with their node, so that they can be called.
   *
   * <p>The future completes when the session is open, and this node has applied all earlier commands.
   * It fails with a {@link io.balsa.raft.model.NodeStoppedException} if the node stops, for example
   * because this version can't read the existing data. All calls then fail, too.
   *
   * @param limits the limits of the session. With {@link SessionLimits#DEFAULT}, only 256 commands are in flight at a time,
   *     and further ones wait
   */
  public CompletableFuture<Void> connect(
      RaftNode<SessionResult<Bytes>> node, SessionLimits limits) {
    this.limits = limits;
    MemberConnection opened = new MemberConnection(node, machine(), limits);
    open(opened);
    node.beforeClose(this::close);
    return opened.session().thenApply(session -> null);
  }

  /** Like {@link #connect(RaftClient, GroupId)}, for the default group. */
  public CompletableFuture<Void> connect(RaftClient client) {
    return connect(client, GroupId.DEFAULT);
  }

  /**
   * Connects the objects of a process that isn't a member. It adds the objects that it needs as the members do, which must
   * {@link #serve} them. Closing the client closes the objects.
   *
   * <p>The future completes when the session is open. A client may be newer than the members, which refuse
   * the calls that they don't support yet.
   */
  public CompletableFuture<Void> connect(RaftClient client, GroupId group) {
    var unused = machine(); // No more objects can be added.
    open(new ClientConnection(client.runtime(), client.group(group, ENCODED)));
    client.beforeClose(this::close);
    return connection().session().thenApply(session -> null);
  }

  /** Lets clients call the objects of this member, after its start: {@code objects.serve(ClientService.on(node.transport()))}. */
  public void serve(ClientService service) {
    MemberConnection member = member();
    service.add(
        member.node(),
        ENCODED,
        limits,
        (mode, query) -> machine().queries().answer(member, mode, query));
  }

  private void open(Connection opened) {
    connection = opened;
    opened.open();
    locks.forEach(each -> each.onConnected(opened));
    connected.complete(null);
  }

  /** Queries this member's replica. Called on the apply thread. */
  Bytes queryReplica(String name, Bytes query) {
    if (connection instanceof ClientConnection) {
      throw new UnsupportedOperationException("a client has no replica: use sync or async");
    }
    return machine().query(name, query);
  }

  MemberConnection member() {
    if (connection() instanceof MemberConnection member) {
      return member;
    }
    throw new IllegalStateException("these objects belong to a client, not to a member");
  }

  CompletableFuture<Void> connected() {
    return connected;
  }

  Connection connection() {
    Connection current = connection;
    if (current == null) {
      throw new IllegalStateException(
          "the node of these objects hasn't been started: call start, or connect");
    }
    return current;
  }

  ObjectsMachine machine() {
    return machines().objects();
  }

  private Machines machines() {
    Machines current = machines;
    return current == null ? createMachines() : current;
  }

  private synchronized Machines createMachines() {
    Machines current = machines;
    if (current == null) {
      ObjectsMachine created = new ObjectsMachine(hosted, requiredVersions, version);
      current = new Machines(created, new SessionStateMachine<>(created, ENCODED));
      machines = current;
    }
    return current;
  }

  @Override
  public void validate(Bytes command) {
    machines().sessions().validate(command);
  }

  @Override
  public int version() {
    return machines().sessions().version();
  }

  @Override
  public int requiredVersion(Bytes command) {
    return machines().sessions().requiredVersion(command);
  }

  @Override
  public SessionResult<Bytes> apply(EntryId id, Bytes command) {
    SessionResult<Bytes> result = machines().sessions().apply(id, command);
    machine().publishChanges();
    return result;
  }

  @Override
  public void applyAll(
      List<Entry> commands, EntryId through, Results<SessionResult<Bytes>> results) {
    machines().sessions().applyAll(commands, through, results);
    machine().publishChanges();
  }

  @Override
  public Snapshot capture() {
    return machines().sessions().capture();
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    machines().sessions().restore(meta, snapshot);
    machine().publishChanges();
  }

  @Override
  public String describeCommand(Bytes command) {
    return machines().sessions().describeCommand(command);
  }

  @Override
  public String describeResult(Bytes command, SessionResult<Bytes> result) {
    return machines().sessions().describeResult(command, result);
  }

  @Override
  public String describeState() {
    return machines().sessions().describeState();
  }

  /**
   * Ends the tasks of {@link ReplicatedObject#whenever}, releases the locks, and ends the session.
   * {@link RaftNode#close} calls this method. Blocks for at most nine seconds: six for running tasks, one more for tasks
   * that must be interrupted, and two for the session. Idempotent.
   *
   * <p>If the group has had no leader for two seconds, for example because the other nodes have already stopped, pending
   * calls fail, and the session isn't closed. It ends when it expires, or when this node starts again.
   */
  @Override
  public void close() {
    List<Worker<?>> workers = new ArrayList<>();
    objects.forEach(object -> workers.addAll(object.workers()));
    Connection open = connection;
    if (open != null) {
      try {
        new Shutdown(open).run(workers, locks);
      } catch (InterruptedException e) {
        var unused = open.close();
        Thread.currentThread().interrupt();
      }
      locks.forEach(each -> each.client.abandon());
      open.listenerLane().shutdown();
    }
  }
}
