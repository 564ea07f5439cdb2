package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.message.Message.InstallSnapshotResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RaftConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Snapshot transfers over a network that drops and duplicates chunks. */
@Timeout(120)
@Tag("slow")
final class SnapshotTransferTest {
  private static final int COMMANDS = 300;

  /**
   * The number of chunks after which the link breaks. It exceeds the chunks in flight, so that some are acknowledged, but is
   * lower than the number of chunks in the smallest snapshot.
   */
  private static final int CHUNKS_UNTIL_BREAK = 6;

  private static final RaftConfig CONFIG =
      TestCluster.config()
          .snapshotEveryEntries(50)
          .keepEntries(10)
          .snapshotChunkBytes(60)
          .inflightBytesMax(120)
          .build();

  @Test
  void transferSurvivesLostAndDuplicatedMessages() {
    AtomicInteger count = new AtomicInteger();
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine::new)) {
      cluster.copiesPerMessage =
          message -> {
            if (!isSnapshotMessage(message)) {
              return 1;
            }
            int number = count.incrementAndGet();
            return number % 7 == 0 ? 0 : number % 3 == 0 ? 2 : 1;
          };
      Member behind = fallBehind(cluster);
      cluster.network.heal();
      cluster.awaitAgreement(cluster.all(), COMMANDS);
      assertThat(behind.machine.restores()).isPositive();
      assertThat(count.get()).isGreaterThan(7);
    }
  }

  @Test
  void transferResumesWithoutResendingAcknowledgedChunks() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine::new)) {
      SnapshotLink link = new SnapshotLink(CHUNKS_UNTIL_BREAK);
      cluster.copiesPerMessage = link;
      Member behind = fallBehind(cluster);
      cluster.network.heal();
      cluster.await("broken connection", link::isBroken);
      link.mend();
      cluster.awaitAgreement(cluster.all(), COMMANDS);
      assertThat(behind.machine.restores()).isEqualTo(1);
      assertThat(link.acknowledgedBytes()).isPositive();
      assertThat(link.bytesSentAgain()).isZero();
      assertThat(link.transfers()).isEqualTo(1);
    }
  }

  /**
   * The former leader completes its snapshot transfer. A durable state machine is captured on request, so the snapshot is recent
   * enough for the next leader's log to continue from it.
   */
  @Test
  void transferContinuesAfterLeadershipTransfer() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine.Durable::new)) {
      SnapshotLink link = new SnapshotLink(CHUNKS_UNTIL_BREAK);
      cluster.copiesPerMessage = link;
      Member behind = fallBehind(cluster);
      Member first = cluster.leaderOf(cluster.except(behind));
      Member next = cluster.except(behind).stream().filter(m -> m != first).findFirst().get();
      cluster.network.heal();
      cluster.await("interrupted transfer", link::isBroken);
      first.node.transferLeadership(next.id).join();
      cluster.commit(next, "under the next leader");
      assertThat(behind.machine.restores()).isZero();
      link.mend();
      cluster.awaitAgreement(cluster.all(), COMMANDS + 1);
      assertThat(behind.machine.restores()).isEqualTo(1);
      assertThat(link.bytesSentAgain()).isZero();
      assertThat(link.transfers()).isEqualTo(1);
    }
  }

  @Test
  void newLeaderRestartsTransferOfStoppedLeader() {
    try (TestCluster cluster = new TestCluster(CONFIG, ListMachine::new)) {
      AtomicInteger lost = new AtomicInteger();
      cluster.copiesPerMessage =
          message -> {
            boolean loses = message instanceof InstallSnapshotRequest chunk && chunk.offset() > 0;
            lost.addAndGet(loses ? 1 : 0);
            return loses ? 0 : 1;
          };
      Member behind = fallBehind(cluster);
      Member first = cluster.leaderOf(cluster.except(behind));
      cluster.network.heal();
      cluster.await("interrupted transfer", () -> lost.get() > 0);
      assertThat(behind.machine.restores()).isZero();
      cluster.copiesPerMessage = message -> 1;
      first.node.close();
      cluster.awaitAgreement(cluster.except(first), COMMANDS);
      assertThat(behind.machine.restores()).isPositive();
    }
  }

  private static boolean isSnapshotMessage(Message message) {
    return message instanceof InstallSnapshotRequest || message instanceof InstallSnapshotResponse;
  }

  /** Isolates a follower until the leader has compacted the entries that it needs. */
  private static Member fallBehind(TestCluster cluster) {
    Member behind = cluster.follower();
    cluster.network.isolate(behind.id);
    Member leader = cluster.leaderOf(cluster.except(behind));
    List<CompletableFuture<Outcome<String>>> outcomes = new ArrayList<>();
    for (int i = 0; i < COMMANDS; i++) {
      outcomes.add(leader.node.propose(Bytes.utf8("command-" + i)));
    }
    outcomes.forEach(outcome -> assertThat(outcome.join()).isInstanceOf(Outcome.Committed.class));
    cluster.awaitAgreement(cluster.except(behind), COMMANDS);
    cluster.await(
        "logs that start after the follower's last entry",
        () ->
            cluster.except(behind).stream()
                .allMatch(
                    m -> m.node.status().firstIndex() > behind.node.status().lastIndex() + 1));
    return behind;
  }
}
