package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The groups of a host share its memory limits. */
@Timeout(120)
final class HostMemoryTest {
  private static final int GROUPS = 10;
  private static final int COMMAND_BYTES = 10_000;
  private static final int COMMANDS_IN_BUDGET = 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final NodeId SELF = NodeId.of("a");
  private static final RaftConfig CONFIG =
      TestCluster.config()
          .commandBytesMax(COMMAND_BYTES)
          .entryCacheBytesMax(COMMANDS_IN_BUDGET * COMMAND_BYTES)
          .uncommittedBytesMax(COMMANDS_IN_BUDGET * COMMAND_BYTES)
          .quiesceAfter(Duration.ZERO)
          .build();

  private final List<RaftHost> hosts = new ArrayList<>();

  @AfterEach
  void closeHost() {
    hosts.forEach(RaftHost::close);
  }

  @Test
  void cachesOfAllGroupsShareOneBudget(@TempDir Path dir) {
    List<WeakReference<byte[]>> commands = new ArrayList<>();
    for (RaftNode<Long> group : openGroups(FileLogStore.at(dir, 1 << 20))) {
      for (int i = 0; i < COMMANDS_IN_BUDGET / 2; i++) {
        byte[] command = new byte[COMMAND_BYTES];
        commands.add(new WeakReference<>(command));
        assertThat(group.propose(Bytes.wrap(command)).join()).isInstanceOf(Outcome.Committed.class);
      }
    }
    System.gc();
    assertThat(commands.stream().filter(command -> command.get() != null).count())
        .isBetween(1L, COMMANDS_IN_BUDGET + 1L);
  }

  @Test
  void groupsShareOneLimitForEntriesThatWaitForTheDisk() {
    FaultyLogStore log = new FaultyLogStore(new MemoryLogStore());
    List<RaftNode<Long>> groups = openGroups(log);
    log.stall();
    List<CompletableFuture<Outcome<Long>>> outcomes = new ArrayList<>();
    try {
      for (int i = 0; i < 3 * COMMANDS_IN_BUDGET; i++) {
        RaftNode<Long> group = groups.get(i % GROUPS);
        long before = group.status().lastIndex();
        var outcome = group.propose(Bytes.wrap(new byte[COMMAND_BYTES]));
        outcomes.add(outcome);
        while (!outcome.isDone() && group.status().lastIndex() == before && !Thread.interrupted()) {
          LockSupport.parkNanos(100_000);
        }
      }
    } finally {
      log.resume();
    }
    assertThat(outcomes.stream().map(CompletableFuture::join))
        .filteredOn(outcome -> !(outcome instanceof Outcome.Committed))
        .hasSize(2 * COMMANDS_IN_BUDGET)
        .allMatch(
            outcome ->
                outcome instanceof Outcome.Rejected<Long> rejected
                    && rejected.reason() == RejectReason.OVERLOADED);
    assertThat(groups.get(0).propose(Bytes.utf8("x")).join()).isInstanceOf(Outcome.Committed.class);
  }

  private List<RaftNode<Long>> openGroups(LogStore log) {
    RaftHost host =
        RaftHost.builder(SELF)
            .transport(new MemoryNetwork().transport(SELF))
            .logStore(log)
            .snapshotStore(new MemorySnapshotStore())
            .config(CONFIG)
            .start();
    hosts.add(host);
    List<RaftNode<Long>> groups =
        IntStream.range(0, GROUPS)
            .mapToObj(group -> host.openGroup(GroupId.of(group), new Count(), List.of(SELF)))
            .toList();
    for (RaftNode<Long> group : groups) {
      group.awaitLeader(TIMEOUT);
      group.propose(Bytes.utf8("first")).join();
    }
    return groups;
  }

  /** Counts the commands, and keeps none of them. */
  private static final class Count implements StateMachine<Long> {
    private long count;

    @Override
    public Long apply(EntryId id, Bytes command) {
      return ++count;
    }

    @Override
    public Snapshot capture() {
      long captured = count;
      return out -> out.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      count = in.readLong();
    }
  }
}
