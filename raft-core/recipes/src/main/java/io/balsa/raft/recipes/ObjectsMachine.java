package io.balsa.raft.recipes;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.recipes.format.Schema;
import io.balsa.raft.recipes.format.Shape;
import io.balsa.raft.recipes.format.ValueInput;
import io.balsa.raft.recipes.format.ValueOutput;
import io.balsa.raft.session.SessionStateMachine.SessionListener;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Applies the commands of all replicated objects. The result of a command is an encoded {@link Reply}. */
final class ObjectsMachine implements StateMachine.Timed<Bytes>, SessionListener {
  /*
   *   call:         0 | term or 0 | session | object | command | arguments
   *   declaration:  1 | session | node | whether it is the leader | members | schema
   *   command:      2 | state machine | command
   *
   *   snapshot:     schema table and session owners | number of objects | for each: name | changes | state
   */
  private static final int CALL = 0;
  private static final int DECLARATION = 1;
  private static final int COMMAND = 2;

  private final SortedMap<String, StateMachine<Bytes>> machines;
  private final SortedSet<String> changed = new TreeSet<>();
  private final SortedMap<String, ObjectState<?>> objects;
  private final SchemaTable schemas;
  private final SessionOwners sessions = new SessionOwners();
  private final ObjectQueries queries = new ObjectQueries();

  /** The thread that runs a method of an object; null between the methods. */
  private volatile @Nullable Thread running;

  ObjectsMachine(
      SortedMap<String, ObjectState<?>> objects,
      SortedMap<String, StateMachine<Bytes>> machines,
      Schema own) {
    this.machines = machines;
    this.objects = objects;
    this.schemas = new SchemaTable(own);
  }

  /**
   * Encodes a command. Thread-safe.
   *
   * @param term the only term in which the command may be appended to the log, or 0
   * @param session the session that proposes the command, or 0
   */
  Bytes encodeCall(
      long term,
      long session,
      ObjectState<?> object,
      Operation operation,
      @Nullable Object @Nullable [] arguments) {
    ValueOutput out = new ValueOutput(schemas.active());
    out.writeByte(CALL);
    out.writeUnsigned(term);
    out.writeUnsigned(session);
    out.writeText(object.name());
    out.writeText(operation.name());
    operation.writeArguments(arguments, out);
    return out.toBytes();
  }

  static Bytes encodeCommand(String machine, Bytes command) {
    ValueOutput out = new ValueOutput(Schema.EMPTY);
    out.writeByte(COMMAND);
    out.writeText(machine);
    out.writeBlock(command.toByteArray());
    return out.toBytes();
  }

  boolean hosts(String machine) {
    return machines.containsKey(machine);
  }

  private StateMachine<Bytes> machine(String name) {
    StateMachine<Bytes> machine = machines.get(name);
    if (machine == null) {
      throw new IllegalArgumentException("this member has no object " + name);
    }
    return machine;
  }

  Bytes query(String machine, Bytes query) {
    return machine(machine).query(query);
  }

  /** Answers the long polls of the state machines that may have changed. */
  void publishChanges() {
    for (String name : changed) {
      if (machine(name) instanceof Channel.SelectiveWakeUp selective) {
        queries.polls(name).of(selective.takeChangedQueries()).forEach(Runnable::run);
      } else {
        queries.onChange(name);
      }
    }
    changed.clear();
  }

  @Override
  public void validate(Bytes command) {
    ValueInput in = new ValueInput(command);
    if (in.readByte() == COMMAND) {
      machine(in.readText()).validate(Bytes.wrap(in.readBlock()));
    }
  }

  /** Encodes a value of a map, so that all nodes can read it. Thread-safe. */
  Bytes encodeValue(Shape shape, @Nullable Object value) {
    ValueOutput out = new ValueOutput(schemas.active());
    shape.write(value, out);
    return out.toBytes();
  }

  /** Encodes the declaration of this node's schema and session. Thread-safe. */
  Bytes encodeDeclaration(long session, String node, boolean isLeader, SortedSet<String> members) {
    ValueOutput out = new ValueOutput(Schema.EMPTY);
    out.writeByte(DECLARATION);
    out.writeUnsigned(session);
    out.writeText(node);
    out.writeByte(isLeader ? 1 : 0);
    out.writeUnsigned(members.size());
    members.forEach(out::writeText);
    schemas.own().writeTo(out);
    return out.toBytes();
  }

  Bytes encodeActiveSchema() {
    ValueOutput out = new ValueOutput(Schema.EMPTY);
    schemas.active().writeTo(out);
    return out.toBytes();
  }

  ObjectQueries queries() {
    return queries;
  }

  ObjectState<?> object(String name) {
    ObjectState<?> object = objects.get(name);
    if (object == null) {
      throw new IllegalArgumentException("this member has no object " + name);
    }
    return object;
  }

  /** Returns the members of the group that this replica knows. Thread-safe. */
  SortedSet<String> members() {
    return schemas.members();
  }

  /** Returns the node of each open session. Thread-safe. */
  SortedMap<Long, String> sessions() {
    return sessions.nodes();
  }

  /** Whether the current thread runs a command or a query. These must not call replicated objects. */
  boolean isRunningOnThisThread() {
    return Thread.currentThread() == running;
  }

  @Override
  public Bytes apply(Entry entry) {
    running = Thread.currentThread();
    try {
      return applyCommand(entry);
    } finally {
      running = null;
    }
  }

  private Bytes applyCommand(Entry entry) {
    ValueInput in = new ValueInput(entry.payload());
    int kind = decode(in::readByte);
    if (kind == CALL) {
      return call(entry.id(), in);
    }
    if (kind == COMMAND) {
      String name = decode(in::readText);
      Bytes command = Bytes.wrap(decode(in::readBlock));
      StateMachine<Bytes> machine = machine(name);
      changed.add(name);
      return machine instanceof Timed<Bytes> timed
          ? timed.apply(entry.withPayload(command))
          : machine.apply(entry.id(), command);
    }
    if (kind == DECLARATION) {
      declare(in);
      return Bytes.EMPTY;
    }
    throw new CommandRefusedException("the command wasn't created by ReplicatedObjects");
  }

  private Bytes call(EntryId id, ValueInput in) {
    long term = decode(in::readUnsigned);
    long session = decode(in::readUnsigned);
    String objectName = decode(in::readText);
    String command = decode(in::readText);
    if (term != 0 && term != id.term()) {
      throw new CommandRefusedException("the leadership of term " + term + " has ended");
    }
    // The schema is the same on all replicas, whereas their versions of the objects may differ.
    String definition = Operation.definition(objectName, command);
    if (!schemas.active().defines(definition)) {
      throw new CommandRefusedException(schemas.explainInactive(definition));
    }
    ObjectState<?> object = objects.get(objectName);
    Operation operation = object == null ? null : object.command(command);
    if (object == null || operation == null) {
      throw new IllegalStateException("this version of the application has no " + definition);
    }
    @Nullable Object[] arguments = decode(() -> operation.readArguments(in, session));
    Reply reply = object.execute(operation, arguments);
    try {
      return encode(operation, reply);
    } catch (IllegalArgumentException e) { // for example, null instead of an Optional
      return encode(operation, Reply.ofFailure(e));
    }
  }

  private Bytes encode(Operation operation, Reply reply) {
    ValueOutput out = new ValueOutput(schemas.active());
    operation.writeReply(reply, out);
    return out.toBytes();
  }

  /** Runs a query on this replica. Its result is encoded, so that the caller can't change the state. */
  Bytes query(ObjectState<?> object, Operation operation, @Nullable Object[] arguments) {
    ValueOutput out = new ValueOutput(Schema.EMPTY);
    running = Thread.currentThread();
    try {
      operation.writeReply(object.query(operation, arguments), out);
    } finally {
      running = null;
    }
    return out.toBytes();
  }

  private void declare(ValueInput in) {
    long session = decode(in::readUnsigned);
    String node = decode(in::readText);
    boolean isLeader = decode(in::readByte) != 0;
    SortedSet<String> members = new TreeSet<>();
    for (int i = decode(in::readSize); i > 0; i--) {
      members.add(decode(in::readText));
    }
    schemas.declare(node, isLeader, members, decode(() -> Schema.readFrom(in)));
    sessions.add(session, node);
  }

  /** Refuses a malformed command, which is malformed on all replicas. */
  private static <V> V decode(Supplier<V> read) {
    try {
      return read.get();
    } catch (IllegalArgumentException e) {
      throw new CommandRefusedException("the command is malformed: " + e.getMessage());
    }
  }

  /** Describes a call like {@code jobs.finish(7, Caller[session=2])}. */
  @Override
  public String describeCommand(Bytes command) {
    try {
      ValueInput in = new ValueInput(command);
      int kind = in.readByte();
      if (kind == COMMAND) {
        String name = in.readText();
        return name + "." + machine(name).describeCommand(Bytes.wrap(in.readBlock()));
      }
      if (kind == DECLARATION) {
        in.readUnsigned(); // the session
        return "the version of the application on " + in.readText();
      }
      in.readUnsigned(); // the term
      long session = in.readUnsigned();
      String objectName = in.readText();
      String name = in.readText();
      ObjectState<?> object = objects.get(objectName);
      Operation operation = object == null ? null : object.command(name);
      if (operation != null) {
        return objectName + "." + name + operation.describeArguments(in, session);
      }
    } catch (IllegalArgumentException e) {
      return command + ", which is malformed: " + e.getMessage();
    }
    return command.toString();
  }

  /** Describes the returned value or the exception. Returns "" if the method returns nothing. */
  @Override
  public String describeResult(Bytes command, Bytes result) {
    ValueInput in = new ValueInput(command);
    int kind = in.readByte();
    if (kind == COMMAND) {
      return machine(in.readText()).describeResult(Bytes.wrap(in.readBlock()), result);
    }
    if (kind == DECLARATION) {
      return "";
    }
    in.readUnsigned(); // the term
    in.readUnsigned(); // the session
    ObjectState<?> object = objects.get(in.readText());
    Operation operation = object == null ? null : object.command(in.readText());
    return operation == null ? result.toString() : operation.describeReply(new ValueInput(result));
  }

  @Override
  public String describeState() {
    return Stream.concat(
            objects.values().stream().map(ObjectState::describe),
            machines.entrySet().stream()
                .map(each -> each.getKey() + ": " + each.getValue().describeState()))
        .collect(Collectors.joining("; "));
  }

  @Override
  public void onSessionEnded(long session) {
    sessions.remove(session);
    machines.forEach(
        (name, machine) -> {
          if (machine instanceof SessionListener listener) {
            listener.onSessionEnded(session);
            changed.add(name);
          }
        });
    for (ObjectState<?> object : objects.values()) {
      if (object.object() instanceof SessionListener listener
          && schemas.active().defines("state " + object.name())) {
        listener.onSessionEnded(session);
        object.markChanged();
      }
    }
  }

  @Override
  public Snapshot capture() {
    Schema schema = schemas.active();
    ValueOutput table = new ValueOutput(Schema.EMPTY);
    schemas.writeTo(table);
    sessions.writeTo(table);
    SortedMap<String, Supplier<Bytes>> states = new TreeMap<>();
    objects.forEach(
        (name, object) -> {
          // Objects of a newer version have no state yet, and older versions don't know them.
          if (schema.defines("state " + name)) {
            states.put(name, object.capture(schema));
          }
        });
    SortedMap<String, Snapshot> captured = new TreeMap<>();
    machines.forEach((name, machine) -> captured.put(name, machine.capture()));
    return sink -> {
      sink.writeInt(captured.size());
      for (Map.Entry<String, Snapshot> state : captured.entrySet()) {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        state.getValue().writeTo(new DataOutputStream(block));
        sink.writeUTF(state.getKey());
        writeBlock(sink, Bytes.wrap(block.toByteArray()));
      }
      writeBlock(sink, table.toBytes());
      sink.writeInt(states.size());
      for (Map.Entry<String, Supplier<Bytes>> state : states.entrySet()) {
        sink.writeUTF(state.getKey());
        writeBlock(sink, state.getValue().get());
      }
    };
  }

  private static void writeBlock(DataOutputStream sink, Bytes block) throws IOException {
    sink.writeInt(block.size());
    block.writeTo((OutputStream) sink);
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    for (int i = snapshot.readInt(); i > 0; i--) {
      String name = snapshot.readUTF();
      byte[] block = readBlock(snapshot).toByteArray();
      machine(name).restore(meta, new DataInputStream(new ByteArrayInputStream(block)));
      changed.add(name);
    }
    ValueInput table = new ValueInput(readBlock(snapshot));
    schemas.readFrom(table);
    sessions.readFrom(table);
    for (int i = snapshot.readInt(); i > 0; i--) {
      String name = snapshot.readUTF();
      Bytes state = readBlock(snapshot);
      ObjectState<?> object = objects.get(name);
      if (object == null) {
        throw new IOException("this version of the application has no object " + name);
      }
      object.restore(state);
    }
  }

  private static Bytes readBlock(DataInputStream snapshot) throws IOException {
    int size = snapshot.readInt();
    byte[] block = snapshot.readNBytes(size);
    if (block.length < size) {
      throw new IOException("the snapshot of the replicated objects is too short");
    }
    return Bytes.wrap(block);
  }
}
