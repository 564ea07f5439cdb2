package io.balsa.raft.recipes;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.recipes.wire.ObjectsWire.GroupCommand;
import io.balsa.raft.recipes.wire.ObjectsWire.SessionOwner;
import io.balsa.raft.session.SessionStateMachine.SessionListener;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Hosts named state machines in one group. */
final class ObjectsMachine implements StateMachine.Timed<Bytes>, SessionListener {
  /*
   *   snapshot:  session owners | number of used machines | for each: name | size | its snapshot
   */
  private final SortedMap<String, StateMachine<Bytes>> machines;
  private final Map<String, Integer> requiredVersions;
  private final int version;
  private final SessionOwners sessions = new SessionOwners();
  private final ObjectQueries queries = new ObjectQueries();

  /**
   * The machines that have applied a command. The others have their initial state, and older replicas may not know them,
   * so they are neither in snapshots nor told about ended sessions.
   */
  private final SortedSet<String> used = new TreeSet<>();

  /** The machines that may have changed since {@link #publishChanges}. */
  private final SortedSet<String> changed = new TreeSet<>();

  /** The thread that runs a command or a query; null in between. */
  private volatile @Nullable Thread running;

  /** @param requiredVersions the version that all commands of a machine require, if any */
  ObjectsMachine(
      SortedMap<String, StateMachine<Bytes>> machines,
      Map<String, Integer> requiredVersions,
      int version) {
    this.machines = machines;
    this.requiredVersions = requiredVersions;
    this.version = version;
  }

  static Bytes encodeCommand(String machine, Bytes command) {
    return Envelopes.encode(
        GroupCommand.newBuilder().setObject(machine).setCommand(Envelopes.field(command)));
  }

  static Bytes encodeOwner(long session, String node) {
    return Envelopes.encode(
        GroupCommand.newBuilder()
            .setOwner(SessionOwner.newBuilder().setSession(session).setNode(node)));
  }

  private static GroupCommand decode(Bytes command) {
    return Envelopes.decode(GroupCommand.parser(), command);
  }

  private static Bytes body(GroupCommand command) {
    return Envelopes.bytes(command.getCommand());
  }

  private StateMachine<Bytes> machine(String name) {
    StateMachine<Bytes> machine = machines.get(name);
    if (machine == null) {
      throw new IllegalArgumentException("there is no object " + name);
    }
    return machine;
  }

  ObjectQueries queries() {
    return queries;
  }

  /** Returns the node of each open session of a member. Thread-safe. */
  SortedMap<Long, String> sessions() {
    return sessions.nodes();
  }

  /** Whether the current thread runs a command or a query. These must not call replicated objects. */
  boolean isRunningOnThisThread() {
    return Thread.currentThread() == running;
  }

  @Override
  public void validate(Bytes encoded) {
    try {
      GroupCommand command = decode(encoded);
      if (command.hasOwner()) {
        var unused = NodeId.of(command.getOwner().getNode()); // limits the length
      } else {
        machine(command.getObject()).validate(body(command));
        TypedMachine.requireSupport(requiredVersions.getOrDefault(command.getObject(), 0), version);
      }
    } catch (IllegalArgumentException e) {
      throw new CommandRefusedException(
          e.getMessage() + ". If the caller is newer, upgrade the members first");
    }
  }

  @Override
  public int version() {
    return version;
  }

  @Override
  public int requiredVersion(Bytes encoded) {
    GroupCommand command = decode(encoded);
    return command.hasOwner()
        ? 0
        : Math.max(
            requiredVersions.getOrDefault(command.getObject(), 0),
            machine(command.getObject()).requiredVersion(body(command)));
  }

  @Override
  public Bytes apply(Entry entry) {
    GroupCommand command;
    StateMachine<Bytes> machine;
    try {
      command = decode(entry.payload());
      if (command.hasOwner()) {
        sessions.add(command.getOwner().getSession(), command.getOwner().getNode());
        return Bytes.EMPTY;
      }
      machine = machine(command.getObject());
    } catch (IllegalArgumentException e) {
      throw TypedMachine.unreadable("entry " + entry.id(), e);
    }
    running = Thread.currentThread();
    try {
      Bytes result =
          machine instanceof Timed<Bytes> timed
              ? timed.apply(entry.withPayload(body(command)))
              : machine.apply(entry.id(), body(command));
      used.add(command.getObject());
      changed.add(command.getObject());
      return result;
    } finally {
      running = null;
    }
  }

  Bytes query(String machine, Bytes query) {
    Thread outer = running;
    running = Thread.currentThread();
    try {
      return machine(machine).query(query);
    } finally {
      running = outer;
    }
  }

  @Override
  public void onSessionEnded(long session) {
    sessions.remove(session);
    for (String name : used) {
      if (machine(name) instanceof SessionListener listener) {
        listener.onSessionEnded(session);
        changed.add(name);
      }
    }
  }

  /** Answers the long polls of the machines that may have changed. Called after a batch of commands. */
  void publishChanges() {
    for (String name : changed) {
      if (machine(name) instanceof Channel.SelectiveWakeUp selective) {
        queries.polls(name).of(selective.takeChangedQueries()).forEach(Runnable::run);
      } else {
        queries.polls(name).all().forEach(Runnable::run);
      }
    }
    changed.clear();
  }

  @Override
  public Snapshot capture() {
    Snapshot owners = sessions.capture();
    SortedMap<String, Snapshot> states = new TreeMap<>();
    used.forEach(name -> states.put(name, machine(name).capture()));
    return new Snapshot() {
      @Override
      public void writeTo(DataOutputStream sink) throws IOException {
        owners.writeTo(sink);
        sink.writeInt(states.size());
        for (Map.Entry<String, Snapshot> state : states.entrySet()) {
          ByteArrayOutputStream block = new ByteArrayOutputStream();
          state.getValue().writeTo(new DataOutputStream(block));
          sink.writeUTF(state.getKey());
          sink.writeInt(block.size());
          block.writeTo(sink);
        }
      }

      @Override
      public void close() {
        states.values().forEach(Snapshot::close);
      }
    };
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    sessions.restore(snapshot);
    int count = snapshot.readInt();
    for (int i = 0; i < count; i++) {
      String name = snapshot.readUTF();
      int size = snapshot.readInt();
      byte[] block = snapshot.readNBytes(size);
      if (block.length < size) {
        throw new IOException("the snapshot of the replicated objects is too short");
      }
      if (!machines.containsKey(name)) {
        throw TypedMachine.unreadable(
            "the snapshot", new IllegalArgumentException("there is no object " + name));
      }
      machine(name).restore(meta, new DataInputStream(new ByteArrayInputStream(block)));
      used.add(name);
      changed.add(name);
    }
    Invariant.check(used.size() == count, "the snapshot lacks one of the used objects %s", used);
  }

  /** Describes a call like {@code jobs.finish(7, Caller[session=2])}. */
  @Override
  public String describeCommand(Bytes encoded) {
    try {
      GroupCommand command = decode(encoded);
      return command.hasOwner()
          ? "the session of " + command.getOwner().getNode()
          : command.getObject() + "." + machine(command.getObject()).describeCommand(body(command));
    } catch (IllegalArgumentException e) {
      return encoded + ", which is malformed: " + e.getMessage();
    }
  }

  @Override
  public String describeResult(Bytes encoded, Bytes result) {
    GroupCommand command = decode(encoded);
    return command.hasOwner()
        ? ""
        : machine(command.getObject()).describeResult(body(command), result);
  }

  @Override
  public String describeState() {
    return machines.entrySet().stream()
        .map(each -> each.getKey() + " = " + each.getValue().describeState())
        .collect(Collectors.joining("; "));
  }
}
