package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Commands that a state machine refuses or can't apply. One host runs two groups. */
@Timeout(60)
final class FailingStateMachineTest {
  private static final NodeId SELF = NodeId.of("n1");
  private static final GroupId FAILING = GroupId.of(1);
  private static final GroupId HEALTHY = GroupId.of(2);

  private final RaftHost host =
      RaftHost.builder(SELF)
          .transport(new MemoryNetwork().transport(SELF))
          .logStore(new MemoryLogStore())
          .snapshotStore(new MemorySnapshotStore())
          .config(TestCluster.config().build())
          .start()
          .bootstrap(List.of(SELF));

  /** Adds numbers, and refuses a sum above 100. Throws at a negative number, like a bug. */
  private static final class Sum implements StateMachine<Long> {
    private long sum;

    @Override
    public void validate(Bytes command) {
      if (command.size() > Long.BYTES) {
        throw new CommandRefusedException("longer than a number");
      }
    }

    @Override
    public Long apply(EntryId id, Bytes command) {
      long added = command.getLong(0);
      if (added < 0) {
        throw new IllegalArgumentException("a bug in the test");
      }
      if (sum + added > 100) {
        throw new CommandRefusedException("more than 100");
      }
      sum += added;
      return sum;
    }

    @Override
    public Snapshot capture() {
      long captured = sum;
      return sink -> sink.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      sum = snapshot.readLong();
    }
  }

  @AfterEach
  void closeHost() {
    System.clearProperty(SkippedEntries.PROPERTY);
    host.close();
  }

  @Test
  void refusedCommandHasNoEffectAndGroupContinues() {
    RaftNode<Long> node = open(FAILING);
    assertThat(result(node, Bytes.ofLong(60))).isEqualTo(60);
    assertThat(node.propose(Bytes.ofLong(60)).join())
        .isEqualTo(new Outcome.Refused<>("more than 100"));
    assertThat(node.propose(Bytes.EMPTY).join())
        .isEqualTo(new Outcome.Refused<>("the command of 0 bytes is too short"));
    long lastIndex = node.status().lastIndex();
    assertThat(node.propose(Bytes.wrap(new byte[9])).join())
        .isEqualTo(new Outcome.Refused<>("longer than a number"));
    assertThat(node.status().lastIndex()).isEqualTo(lastIndex);
    assertThat(result(node, Bytes.ofLong(1))).isEqualTo(61);
  }

  @Test
  void failureStopsOnlyItsGroupUntilOperatorSkipsTheCommand() {
    RaftNode<Long> failing = open(FAILING);
    RaftNode<Long> healthy = open(HEALTHY);
    result(failing, Bytes.ofLong(1));

    assertThatThrownBy(() -> failing.propose(Bytes.ofLong(-1)).join())
        .hasCauseInstanceOf(NodeStoppedException.class);
    String message = messageOfFailure(failing);
    assertThat(message)
        .contains("g1: the state machine " + Sum.class.getName() + " failed at entry 3@t1.")
        .endsWith("-Dbalsa.skipEntries=g1/3@t1");
    assertThat(result(healthy, Bytes.ofLong(5))).isEqualTo(5);

    // The failure is permanent: a restart applies the same entry again.
    failing.close();
    RaftNode<Long> restarted = open(FAILING);
    assertThat(messageOfFailure(restarted)).isEqualTo(message);
    restarted.close();

    System.setProperty(SkippedEntries.PROPERTY, "g1/3@t1");
    assertThat(result(open(FAILING), Bytes.ofLong(2))).isEqualTo(3);
    assertThat(result(healthy, Bytes.ofLong(5))).isEqualTo(10);
  }

  @Test
  void applicationLearnsOfFailure() throws InterruptedException {
    BlockingQueue<String> failures = new LinkedBlockingQueue<>();
    RaftNode<Long> healthy = open(HEALTHY);
    healthy.onFailure(failure -> failures.add("healthy: " + failure));
    RaftNode<Long> failing = open(FAILING);
    failing.onFailure(failure -> {
      failing.close(); // blocks
      failures.add(failure.getMessage());
    });
    failing.awaitLeader(Duration.ofSeconds(30));

    var _ = failing.propose(Bytes.ofLong(-1));

    assertThat(failures.take()).contains("failed at entry 2@t1");
    failing.onFailure(failure -> failures.add("late: " + failure.getMessage()));
    assertThat(failures.take()).startsWith("late: ").contains("failed at entry 2@t1");
    healthy.close();
    assertThat(failures).isEmpty();
  }

  @Test
  void malformedListOfSkippedEntriesIsRejected() {
    assertThat(SkippedEntries.parse(FAILING, "g2/3@t1, g1/4@t2"))
        .containsExactly(new EntryId(2, 4));
    assertThatThrownBy(() -> SkippedEntries.parse(FAILING, "g1/4"))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("g1/4");
  }

  private RaftNode<Long> open(GroupId group) {
    return host.openGroup(group, new Sum(), List.of(SELF));
  }

  private static String messageOfFailure(RaftNode<Long> node) {
    try {
      node.stopped().join();
    } catch (CompletionException e) {
      return String.valueOf(e.getMessage());
    }
    throw new AssertionError("the node didn't fail");
  }

  private static long result(RaftNode<Long> node, Bytes command) {
    node.awaitLeader(Duration.ofSeconds(30));
    Outcome<Long> outcome = node.propose(command).join();
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed<Long>) outcome).result();
  }
}
