package io.balsa.raft.testkit.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.archive.Writer;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/** A group with archivers in virtual time, which records the state after each command. */
final class ArchivedGroup {
  static final Duration SECOND = Duration.ofSeconds(1);
  static final ArchiverConfig CONFIG =
      new ArchiverConfig(SECOND, Duration.ofSeconds(10), 1 << 20, Duration.ofDays(1), 2000);

  final ManualRuntime runtime;
  final MemoryNetwork network;
  final List<Member> members = new ArrayList<>();
  final NavigableMap<Long, Long> states = new TreeMap<>(Map.of(0L, 0L));

  boolean hasStalledRegistry;
  Duration clockError = Duration.ZERO;

  /**
   * Records the archive's writers in memory instead of in the replicated state, so that this adds no log entries that shift the
   * tests' indexes.
   */
  private final Optional<Writer.Registry> registry =
      Optional.of(
          new Writer.Registry() {
            private List<Writer> writers = List.of();

            @Override
            public List<Writer> writers() {
              return writers;
            }

            @Override
            public CompletableFuture<?> add(Writer writer) {
              if (hasStalledRegistry) {
                return CompletableFuture.failedFuture(new TimeoutException());
              }
              writers = writer.addedTo(writers);
              return CompletableFuture.completedFuture(null);
            }
          });

  record Member(RaftNode<Long> node, Hash machine, Archiver archiver) {}

  /** A hash of all commands. Its snapshots need three parts. */
  static class Hash implements StateMachine<Long> {
    private static final int PADDING = 600;
    long value;
    int openCaptures;

    @Override
    public Long apply(EntryId id, Bytes command) {
      value = 31 * value + command.getLong(0) + id.index();
      return value;
    }

    @Override
    public Snapshot capture() {
      byte[] bytes = ByteBuffer.allocate(PADDING + Long.BYTES).putLong(PADDING, value).array();
      openCaptures++;
      return new Snapshot() {
        @Override
        public void writeTo(DataOutputStream sink) throws IOException {
          sink.write(bytes);
        }

        @Override
        public Optional<InputStream> open() {
          return Optional.of(new ByteArrayInputStream(bytes));
        }

        @Override
        public void close() {
          openCaptures--;
        }
      };
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      in.skipNBytes(PADDING);
      value = in.readLong();
    }
  }

  ArchivedGroup(
      ManualRuntime runtime, int size, Archive archive, Timeline timeline, ArchiverConfig config) {
    this(runtime, size, archive, timeline, config, RaftConfig.builder().keepEntries(1).build());
  }

  ArchivedGroup(
      ManualRuntime runtime,
      int size,
      Archive archive,
      Timeline timeline,
      ArchiverConfig config,
      RaftConfig raft) {
    this.runtime = runtime;
    this.network = new MemoryNetwork(runtime);
    List<NodeId> ids = List.of(NodeId.of("a"), NodeId.of("b"), NodeId.of("c")).subList(0, size);
    for (NodeId id : ids) {
      Hash machine = new Hash();
      RaftNode<Long> node =
          RaftHost.builder(id)
              .runtime(runtimeWithClockError())
              .config(raft)
              .transport(network.transport(id))
              .logStore(new MemoryLogStore())
              .snapshotStore(new MemorySnapshotStore())
              .start()
              .bootstrap(ids)
              .openGroup(GroupId.DEFAULT, machine, Membership.ofVoters(ids));
      Archiver archiver =
          Archiver.start(
              node,
              archive,
              config,
              () -> Optional.of(new Archiver.Target(timeline, Archiver.Mode.BEGIN, registry)),
              () -> Bytes.ofLong(machine.value));
      members.add(new Member(node, machine, archiver));
    }
    runtime.advance(SECOND.multipliedBy(3));
  }

  private RaftRuntime runtimeWithClockError() {
    InvocationHandler handler =
        (proxy, method, arguments) ->
            method.getName().equals("currentTimeMillis")
                ? runtime.currentTimeMillis() + clockError.toMillis()
                : invoke(method, arguments);
    Class<?>[] types = {RaftRuntime.class};
    return (RaftRuntime) Proxy.newProxyInstance(getClass().getClassLoader(), types, handler);
  }

  private Object invoke(Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(runtime, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  Member leader() {
    return members.stream()
        .filter(member -> member.node().status().isLeader())
        .max(Comparator.comparingLong(member -> member.node().status().term()))
        .orElseThrow();
  }

  /** Commits four commands a second, and returns the index of the last. */
  long write(int commands) {
    for (int i = 0; i < commands; i++) {
      runtime.advance(SECOND.dividedBy(4));
      Member leader = leader();
      var outcome = runtime.join(leader.node().propose(Bytes.ofLong(runtime.random().nextLong())));
      assertThat(outcome).isInstanceOf(Outcome.Committed.class);
      states.put(leader.node().status().appliedIndex(), leader.machine().value);
    }
    return states.lastKey();
  }

  void flush() {
    runtime.join(leader().archiver().flush());
    runtime.runDueTasks();
  }

  /** Restores a moment, and compares the state with the recorded one. */
  LogPoint restore(TimelineReader reader, LogPoint limit) throws IOException {
    Hash restored = new Hash();
    LogPoint reached = reader.restore(restored, limit);
    assertThat(restored.value).isEqualTo(states.floorEntry(reached.index()).getValue());
    return reached;
  }
}
