package io.balsa.raft.testkit.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("slow")
final class RestoreTest {
  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MapStore store = new MapStore();
  private final Archive archive = new Archive(store, Optional.empty());
  private final ArchivedGroup group =
      new ArchivedGroup(runtime, 3, archive, Timeline.first("t1"), ArchivedGroup.CONFIG);

  /** Records only the ids of commands, and loses all that wasn't flushed when it is opened. */
  private static final class DurableHash extends ArchivedGroup.Hash
      implements DurableStateMachine<Long> {
    private EntryId applied = EntryId.ZERO;
    private EntryId flushed = EntryId.ZERO;
    private long flushedValue;
    private boolean isOpen;

    @Override
    public EntryId lastApplied() {
      isOpen = true;
      value = flushedValue;
      applied = flushed;
      return applied;
    }

    @Override
    public Long apply(EntryId id, Bytes command) {
      applied = id;
      return super.apply(id, command);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      assertThat(isOpen).as("lastApplied precedes all other calls").isTrue();
      super.restore(meta, in);
      applied = meta.last();
    }

    @Override
    public EntryId flush() {
      flushedValue = value;
      flushed = applied;
      return flushed;
    }
  }

  @Test
  void durableStateStartsNewGroupAfterCommandOrOtherEntry(@TempDir Path dir) throws IOException {
    long command = group.write(5);
    runtime.join(group.leader().node().transferLeadership());
    group.write(1);
    group.flush();
    NodeId id = NodeId.of("new");
    Membership members = Membership.ofVoters(List.of(id));
    for (long index : List.of(command, command + 1)) {
      DurableHash machine = new DurableHash();
      var snapshots = new MemorySnapshotStore();
      try (var log = FileLogStore.at(dir.resolve("log" + index))) {
        var _ =
            archive
                .readLatest()
                .restoreNode(
                    machine,
                    LogPoint.ofIndex(index),
                    "t2",
                    log,
                    snapshots,
                    GroupId.DEFAULT,
                    last -> members);
      }
      try (RaftHost host =
          RaftHost.builder(id)
              .transport(new MemoryNetwork().transport(id))
              .logStore(FileLogStore.at(dir.resolve("log" + index)))
              .snapshotStore(snapshots)
              .start()) {
        RaftNode<Long> node = host.openGroup(GroupId.DEFAULT, machine, members);
        node.awaitLeader(Duration.ofSeconds(30));
        assertThat(node.readBarrier().join()).isGreaterThanOrEqualTo(index);
        assertThat(machine.value).isEqualTo(group.states.get(command));
      }
      assertThatThrownBy(() ->
              archive
                  .readLatest()
                  .restoreNode(
                      machine,
                      LogPoint.LATEST,
                      "t2",
                      new MemoryLogStore(),
                      new MemorySnapshotStore(),
                      GroupId.DEFAULT,
                      last -> members))
          .hasMessageContaining("isn't empty");
    }
  }

  /** Restores a group of one node from the first timeline, and starts it. */
  private <R> RaftNode<R> restore(StateMachine<R> machine, LogPoint moment, String timeline)
      throws IOException {
    return restore(archive, machine, moment, timeline);
  }

  private <R> RaftNode<R> restore(
      Archive archive, StateMachine<R> machine, LogPoint moment, String timeline)
      throws IOException {
    NodeId id = NodeId.of(timeline);
    Membership members = Membership.ofVoters(List.of(id));
    var log = new MemoryLogStore();
    var snapshots = new MemorySnapshotStore();
    var _ =
        archive
            .read("t1")
            .restoreNode(
                machine, moment, timeline, log, snapshots, GroupId.DEFAULT, last -> members);
    RaftNode<R> node =
        RaftHost.builder(id)
            .runtime(runtime)
            .transport(group.network.transport(id))
            .logStore(log.reopen())
            .snapshotStore(snapshots.reopen())
            .start()
            .openGroup(GroupId.DEFAULT, machine, members);
    runtime.advance(Duration.ofSeconds(3));
    return node;
  }

  private static Archiver startArchiver(RaftNode<?> node, Archive archive, Timeline timeline) {
    return Archiver.start(
        node,
        archive,
        ArchiverConfig.DEFAULT,
        () -> Optional.of(new Archiver.Target(timeline, Archiver.Mode.BEGIN, Optional.empty())),
        () -> Bytes.EMPTY);
  }

  /** Restores and archives a new timeline, and returns the epoch of its first command. */
  private long epochOfRestore(long index, String timeline) throws IOException {
    RaftNode<Long> node = restore(new ArchivedGroup.Hash(), LogPoint.ofIndex(index), timeline);
    var outcome = (Outcome.Committed<Long>) runtime.join(node.propose(Bytes.ofLong(1)));
    Timeline branch = Timeline.first("t1").branch(timeline, index);
    runtime.join(startArchiver(node, archive, branch).flush());
    return outcome.id().epoch();
  }

  @Test
  void eachRestoreStartsALaterEpochThanAllEarlierOnes() throws IOException {
    long index = group.write(3);
    group.flush();
    assertThat(epochOfRestore(index, "t2")).isEqualTo(1);
    assertThat(epochOfRestore(index, "t3")).isEqualTo(2);
    store.objects.replaceAll((name, body) -> name.endsWith("/t3") ? Bytes.EMPTY : body);
    assertThatThrownBy(() -> archive.read("t3").head()).isInstanceOf(ArchiveException.class);
    RaftNode<Long> last = restore(new ArchivedGroup.Hash(), LogPoint.ofIndex(index), "t4");
    assertThat(runtime.join(last.queryApplied(SnapshotMeta::last)).epoch()).isEqualTo(3);
  }

  @Test
  void memberIsNotRestoredIntoAGroupThatHasStarted() throws IOException {
    long index = group.write(3);
    group.flush();
    assertThat(epochOfRestore(index, "t2")).isEqualTo(1);
    assertThatThrownBy(() -> epochOfRestore(index, "t2"))
        .hasMessageContaining("the timeline t2 already exists");
  }

  @Test
  void restoredGroupKeepsItsVersionAndOlderCodeCannotRestoreIt() throws IOException {
    RaftNode<Long> upgraded = restoreAfterWrites(new HashOfVersion2());
    runtime.join(upgraded.finalizeUpgrade());
    runtime.join(upgraded.propose(Bytes.ofLong(1)));
    runtime.join(startArchiver(upgraded, archive, Timeline.first("t1").branch("t2", 1)).flush());
    Membership members = Membership.ofVoters(List.of(NodeId.of("a"), NodeId.of("b")));
    var log = new MemoryLogStore();
    var snapshots = new MemorySnapshotStore();
    TimelineReader reader = archive.read("t2");

    assertThatThrownBy(() -> reader.restore(new ArchivedGroup.Hash(), LogPoint.LATEST))
        .hasMessageContaining("has version 2");
    var _ =
        reader.restoreNode(
            new HashOfVersion2(),
            LogPoint.LATEST,
            "t3",
            log,
            snapshots,
            GroupId.DEFAULT,
            last -> members);
    assertThat(log.reopen().open(GroupId.DEFAULT).base().membership().membership().version())
        .isEqualTo(2);
  }

  @Test
  void replaySeesTheVersionAtEachCommandsPosition() throws IOException {
    RaftNode<Long> node = restoreAfterWrites(new HashOfVersion2());
    var archiver = startArchiver(node, archive, Timeline.first("t1").branch("t2", 1));
    runtime.join(archiver.flush());
    runtime.join(node.propose(Bytes.ofLong(1)));
    runtime.join(node.finalizeUpgrade());
    runtime.join(node.propose(Bytes.ofLong(2)));
    runtime.join(archiver.flush());

    var restored = new HashOfVersion2();
    var _ = archive.read("t2").restore(restored, LogPoint.LATEST);

    assertThat(restored.versions.values()).containsExactly(0, 2);
  }

  @Test
  void groupThatStillWaitsForTheVersionOfAMemberIsRestoredAsNew() throws IOException {
    NodeId id = NodeId.of("new");
    RaftNode<Long> node =
        emptyHost(id)
            .openGroup(
                GroupId.DEFAULT,
                new HashOfVersion2(),
                new Membership(
                    new TreeSet<>(List.of(id)),
                    new TreeSet<>(),
                    new TreeSet<>(List.of(NodeId.of("down")))))
            .bootstrap();
    runtime.advance(ArchivedGroup.SECOND.multipliedBy(10));
    assertThat(node.status().isLeader()).as("%s", node.status()).isTrue();
    Archive own = new Archive(new MapStore(), Optional.empty());
    runtime.join(startArchiver(node, own, Timeline.first("t1")).flush());
    var log = new MemoryLogStore();

    var _ =
        own.read("t1")
            .restoreNode(
                new HashOfVersion2(),
                LogPoint.LATEST,
                "t2",
                log,
                new MemorySnapshotStore(),
                GroupId.DEFAULT,
                last -> Membership.ofVoters(List.of(id)));

    assertThat(log.reopen().open(GroupId.DEFAULT).base().membership().membership().versions())
        .isEqualTo(Membership.Versions.ofNewGroup(2));
  }

  private RaftHost emptyHost(NodeId id) {
    return RaftHost.builder(id)
        .runtime(runtime)
        .transport(group.network.transport(id))
        .logStore(new MemoryLogStore())
        .snapshotStore(new MemorySnapshotStore())
        .start();
  }

  private <R> RaftNode<R> restoreAfterWrites(StateMachine<R> machine) throws IOException {
    long index = group.write(3);
    group.flush();
    return restore(machine, LogPoint.ofIndex(index), "t2");
  }

  private static final class HashOfVersion2 extends ArchivedGroup.Hash {
    final SortedMap<EntryId, Integer> versions = new TreeMap<>();
    private int finalized;

    @Override
    public void onVersionFinalized(int version) {
      finalized = version;
    }

    @Override
    public Long apply(EntryId id, Bytes command) {
      versions.put(id, finalized);
      return super.apply(id, command);
    }

    @Override
    public int version() {
      return 2;
    }
  }

  @Test
  void sessionsAreRestoredWithTheirState() throws IOException {
    NodeId id = NodeId.of("sessions");
    var original = new ArchivedGroup.Hash();
    RaftNode<SessionResult<Long>> node =
        emptyHost(id)
            .openGroup(
                GroupId.DEFAULT,
                SessionStateMachine.of(original, ResultCodec.LONG),
                Membership.ofVoters(List.of(id)))
            .bootstrap();
    RaftSession<Long> session = runtime.join(RaftSession.open(node));
    runtime.join(session.propose(Bytes.ofLong(1)));
    Archive own = new Archive(new MapStore(), Optional.empty());
    Archiver archiver = startArchiver(node, own, Timeline.first("t1"));
    runtime.join(archiver.flush());
    long last = runtime.join(session.propose(Bytes.ofLong(2))); // follows the snapshot
    runtime.join(archiver.flush());

    var state = new ArchivedGroup.Hash();
    var machine = SessionStateMachine.of(state, ResultCodec.LONG);
    var restored = restore(own, machine, LogPoint.LATEST, "t2");
    int sessions = runtime.join(restored.query(ReadMode.LINEARIZABLE, machine::sessions));
    assertThat(sessions).isOne();
    assertThat(state.value).isEqualTo(last);
    assertThat(original.openCaptures).isZero();
  }

  @Test
  void readAheadKeepsTheOrderAndReportsOnlyDamageWithinTheLimit() throws IOException {
    long last = group.write(100);
    group.flush();
    archive.readLatest().snapshots().stream()
        .skip(1)
        .map(ArchivedObject::name)
        .forEach(store.objects::remove);
    try (ThreadRuntime threads = new ThreadRuntime()) {
      TimelineReader reader = archive.withReadAhead(threads).readLatest();
      assertThat(group.restore(reader, LogPoint.LATEST).index()).isEqualTo(last);
      ArchivedObject damaged = reader.segments(50).get(0);
      store.objects.put(damaged.name(), Bytes.EMPTY);
      LogPoint before = group.restore(reader, LogPoint.ofIndex(damaged.firstIndex() - 1));
      assertThatThrownBy(() -> group.restore(reader, LogPoint.LATEST))
          .hasMessageContainingAll(damaged.name(), before.toString());
    }
  }
}
