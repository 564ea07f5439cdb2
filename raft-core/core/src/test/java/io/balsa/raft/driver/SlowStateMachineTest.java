package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RejectReason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Flow control when the state machine applies entries more slowly than they are committed. */
@Timeout(120)
final class SlowStateMachineTest {
  /** The number of committed but unapplied entries beyond which {@link GroupEventHandler} rejects proposals. */
  private static final int APPLY_GAP_MAX = 50_000;

  /** Blocks in {@code applyAll} until the test allows it. */
  private static final class Stuck extends ListMachine {
    volatile CountDownLatch applyAllowed = new CountDownLatch(0);

    @Override
    List<String> applyAll(List<Entry> run, EntryId through) {
      try {
        applyAllowed.await();
      } catch (InterruptedException e) {
        throw new AssertionError("unexpected interrupt", e);
      }
      return super.applyAll(run, through);
    }
  }

  /** Without this back-pressure, unapplied entries would pile up without limit (trap T5). */
  @Test
  void proposalsAreRejectedWhileStateMachineLags() {
    try (TestCluster cluster = new TestCluster(TestCluster.config().build(), Stuck::new)) {
      Member leader = cluster.leader();
      cluster.commit(leader, "before");
      Stuck machine = (Stuck) leader.machine;
      machine.applyAllowed = new CountDownLatch(1);
      try {
        List<CompletableFuture<Outcome<String>>> outcomes = new ArrayList<>();
        while (gap(leader) <= APPLY_GAP_MAX) {
          for (int i = 0; i < 1_000; i++) {
            outcomes.add(leader.node.propose(Bytes.utf8("x")));
          }
          long appended = leader.node.status().lastIndex();
          cluster.await(
              "commit of the proposals", () -> leader.node.status().commitIndex() >= appended);
        }
        assertThat(leader.node.propose(Bytes.utf8("beyond the limit")).join())
            .isInstanceOfSatisfying(
                Outcome.Rejected.class,
                rejected -> assertThat(rejected.reason()).isEqualTo(RejectReason.OVERLOADED));
      } finally {
        machine.applyAllowed.countDown();
      }
      cluster.await("a state machine that caught up", () -> gap(leader) == 0);
      cluster.commit(leader, "after");
    }
  }

  private static long gap(Member member) {
    NodeStatus status = member.node.status();
    return status.commitIndex() - status.appliedIndex();
  }
}
