package io.balsa.raft.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.recipes.format.Shapes;
import io.balsa.raft.recipes.format.ValueFormat;
import io.balsa.raft.recipes.format.ValueInput;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Replicas with different versions of the application apply the same log. */
final class RollingUpgradeTest {
  private static final TreeSet<String> MEMBERS = new TreeSet<>(List.of("n1", "n2"));

  interface Notes {
    int add(String text);
  }

  /** The second version has another command. */
  interface NewNotes {
    int add(String text);

    int undo();
  }

  /** Another version, which has changed a parameter. */
  interface WrongNotes {
    int add(long text);
  }

  record Size(int notes) {}

  /** A version with a query, whose result has a type of its own. */
  interface SizedNotes {
    int add(String text);

    @Query
    Size size();
  }

  static final class State
      implements Notes, NewNotes, WrongNotes, SizedNotes, Savable<List<String>> {
    private List<String> notes = List.of();

    @Override
    public int add(String text) {
      notes = Stream.concat(notes.stream(), Stream.of(text)).toList();
      return notes.size();
    }

    @Override
    public int add(long text) {
      return add("" + text);
    }

    @Override
    public int undo() {
      notes = notes.subList(0, notes.size() - 1);
      return notes.size();
    }

    @Override
    public Size size() {
      return new Size(notes.size());
    }

    @Override
    public List<String> save() {
      return List.copyOf(notes);
    }

    @Override
    public void load(List<String> saved) {
      notes = List.copyOf(saved);
    }
  }

  /** One replica. */
  private static final class Replica<T> {
    final State state = new State();
    final ObjectState<T> object;
    final ObjectsMachine machine;
    final Class<T> type;

    Replica(Class<T> type) {
      Shapes shapes = new Shapes(ValueFormat.STANDARD);
      this.type = type;
      this.object = new ObjectState<>("notes", type, type.cast(state), shapes);
      this.machine =
          new ObjectsMachine(
              new TreeMap<>(Map.of("notes", object)), new TreeMap<>(), shapes.schema());
    }

    Bytes call(String method, @Nullable Object... arguments) throws NoSuchMethodException {
      Class<?>[] types = arguments.length == 0 ? new Class<?>[0] : new Class<?>[] {String.class};
      Operation operation = object.operation(type.getMethod(method, types));
      return machine.encodeCall(0, 0, object, operation, arguments);
    }

    byte[] snapshot() throws IOException {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      machine.capture().writeTo(new DataOutputStream(bytes));
      return bytes.toByteArray();
    }

    void restore(byte[] snapshot) throws IOException {
      EntryId last = new EntryId(1, 1);
      Membership voters = Membership.ofVoters(List.of(NodeId.of("n1")));
      machine.restore(
          new SnapshotMeta(last, new MembershipEntry(last, voters)),
          new DataInputStream(new ByteArrayInputStream(snapshot)));
    }
  }

  private long index;
  private long session;

  /** Applies a command on both replicas, which must agree, and returns the result or the reason of the refusal. */
  private Object apply(Replica<?> first, Replica<?> second, Bytes command) throws IOException {
    EntryId id = new EntryId(1, ++index);
    Object result = result(first, id, command);
    assertThat(result(second, id, command)).isEqualTo(result);
    assertThat(first.snapshot()).isEqualTo(second.snapshot());
    return result;
  }

  private static Object result(Replica<?> replica, EntryId id, Bytes command) {
    try {
      Bytes reply = replica.machine.apply(Entry.command(id, command));
      return reply.isEmpty() ? "declared" : new ValueInput(reply.slice(1)).readLong();
    } catch (CommandRefusedException e) {
      return e.reason();
    }
  }

  @Test
  void newCommandWaitsUntilAllMembersSupportIt() throws Exception {
    Replica<Notes> n1 = new Replica<>(Notes.class);
    Replica<Notes> n2 = new Replica<>(Notes.class);
    assertThat(apply(n1, n2, n1.machine.encodeDeclaration(++session, "n1", true, MEMBERS)))
        .isEqualTo("declared");
    assertThat(apply(n1, n2, n2.machine.encodeDeclaration(++session, "n2", true, MEMBERS)))
        .isEqualTo("declared");
    assertThat(apply(n1, n2, n1.call("add", "a"))).isEqualTo(1L);

    Replica<NewNotes> new1 = new Replica<>(NewNotes.class);
    new1.restore(n1.snapshot());
    apply(new1, n2, new1.machine.encodeDeclaration(++session, "n1", true, MEMBERS));
    assertThat(apply(new1, n2, new1.call("add", "b"))).isEqualTo(2L);
    assertThat(apply(new1, n2, new1.call("undo")))
        .isEqualTo(
            "the command notes.undo can't be used until all nodes run a version that has it;"
                + " missing: [n2]");

    Replica<NewNotes> new2 = new Replica<>(NewNotes.class);
    new2.restore(n2.snapshot());
    apply(new1, new2, new2.machine.encodeDeclaration(++session, "n2", true, MEMBERS));
    assertThat(apply(new1, new2, new1.call("undo"))).isEqualTo(1L);

    // The old version can't return.
    assertThatThrownBy(() -> n2.restore(new2.snapshot()))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("command notes.undo is missing");
    assertThat(apply(new1, new2, n1.machine.encodeDeclaration(++session, "n1", true, MEMBERS)))
        .asString()
        .contains("isn't compatible with the existing data: command notes.undo is missing");
  }

  @Test
  void removedMemberNeedNotSupportTheNewCommand() throws Exception {
    Replica<NewNotes> n1 = new Replica<>(NewNotes.class);
    Replica<NewNotes> copy = new Replica<>(NewNotes.class);
    Replica<Notes> old = new Replica<>(Notes.class);
    apply(n1, copy, old.machine.encodeDeclaration(++session, "n2", true, MEMBERS));
    apply(n1, copy, n1.machine.encodeDeclaration(++session, "n1", true, MEMBERS));
    assertThat(apply(n1, copy, n1.call("undo"))).asString().contains("missing: [n2]");
    apply(
        n1,
        copy,
        n1.machine.encodeDeclaration(++session, "n1", true, new TreeSet<>(List.of("n1"))));
    apply(n1, copy, n1.call("add", "a"));
    assertThat(apply(n1, copy, n1.call("undo"))).isEqualTo(0L);
  }

  @Test
  void newCommandWaitsForMembersThatHaveNotStarted() throws Exception {
    Replica<NewNotes> n1 = new Replica<>(NewNotes.class);
    Replica<NewNotes> n2 = new Replica<>(NewNotes.class);
    TreeSet<String> three = new TreeSet<>(List.of("n1", "n2", "n3"));
    apply(
        n1, n2, new Replica<>(Notes.class).machine.encodeDeclaration(++session, "n1", true, three));
    apply(n1, n2, n1.machine.encodeDeclaration(++session, "n1", true, three));
    apply(n1, n2, n2.machine.encodeDeclaration(++session, "n2", false, three));
    assertThat(apply(n1, n2, n1.call("undo"))).asString().contains("missing: [n3]");
  }

  @Test
  void onlyTheLeaderChangesTheMemberList() throws Exception {
    Replica<Notes> n1 = new Replica<>(Notes.class);
    Replica<Notes> n2 = new Replica<>(Notes.class);
    TreeSet<String> outdated = new TreeSet<>(List.of("n0", "n2"));
    apply(n1, n2, n2.machine.encodeDeclaration(++session, "n2", false, outdated));
    assertThat(n1.machine.members()).isEqualTo(outdated);
    apply(n1, n2, n1.machine.encodeDeclaration(++session, "n1", true, MEMBERS));
    apply(n1, n2, n2.machine.encodeDeclaration(++session, "n2", false, outdated));
    assertThat(n1.machine.members()).isEqualTo(MEMBERS);
  }

  @Test
  void changedParameterIsRefused() throws Exception {
    Replica<Notes> n1 = new Replica<>(Notes.class);
    Replica<Notes> n2 = new Replica<>(Notes.class);
    apply(n1, n2, n1.machine.encodeDeclaration(++session, "n1", true, MEMBERS));
    Replica<WrongNotes> wrong = new Replica<>(WrongNotes.class);
    assertThat(apply(n1, n2, wrong.machine.encodeDeclaration(++session, "n2", true, MEMBERS)))
        .asString()
        .contains("command notes.add was [String], but is now [long]");
    assertThatThrownBy(() -> wrong.restore(n1.snapshot())).hasMessageContaining("was [String]");
  }

  @Test
  void queriesAndTheirResultsCanChange() throws Exception {
    Replica<SizedNotes> n1 = new Replica<>(SizedNotes.class);
    Replica<SizedNotes> n2 = new Replica<>(SizedNotes.class);
    apply(n1, n2, n1.machine.encodeDeclaration(++session, "n1", true, MEMBERS));
    Replica<Notes> withoutQuery = new Replica<>(Notes.class);
    assertThat(
            apply(n1, n2, withoutQuery.machine.encodeDeclaration(++session, "n2", true, MEMBERS)))
        .isEqualTo("declared");
    withoutQuery.restore(n1.snapshot());
    assertThat(withoutQuery.state.size()).isEqualTo(new Size(0));
  }

  @Test
  void incompatibleVersionStopsAndReportsTheReason() throws Exception {
    MemoryLogStore log = new MemoryLogStore();
    try (RaftNode<SessionResult<Bytes>> node = start(Notes.class, log)) {
      assertThat(node.stopped()).isNotDone();
    }
    try (RaftNode<SessionResult<Bytes>> node = start(WrongNotes.class, log.reopen())) {
      assertThatThrownBy(() -> node.stopped().get(60, TimeUnit.SECONDS))
          .cause()
          .hasMessage(
              "the node stopped: g0: this version of the application isn't compatible with the"
                  + " existing data: command notes.add was [String], but is now [long]. Start the"
                  + " node with the version of the other nodes");
    }
  }

  /** Starts the only node of a group, and waits until it has declared its version or has stopped. */
  private static <T> RaftNode<SessionResult<Bytes>> start(Class<T> type, MemoryLogStore log) {
    NodeId self = NodeId.of("n1");
    ReplicatedObjects objects = new ReplicatedObjects();
    objects.add("notes", type, type.cast(new State()));
    RaftNode<SessionResult<Bytes>> node =
        RaftNode.builder(self, objects)
            .initialVoters(List.of(self))
            .transport(new MemoryNetwork().transport(self))
            .logStore(log)
            .snapshotStore(new MemorySnapshotStore())
            .start();
    CompletableFuture.anyOf(objects.connect(node), node.stopped()).exceptionally(e -> null).join();
    return node;
  }

  @Test
  void malformedCommandsAreRefused() throws Exception {
    Replica<Notes> n1 = new Replica<>(Notes.class);
    Replica<Notes> n2 = new Replica<>(Notes.class);
    Bytes call = n1.call("add", "text");
    for (int size = 0; size < call.size(); size++) {
      assertThat(apply(n1, n2, call.slice(0, size))).asString().contains("malformed");
    }
    assertThat(apply(n1, n2, Bytes.utf8("other"))).asString().contains("wasn't created by");
  }
}
