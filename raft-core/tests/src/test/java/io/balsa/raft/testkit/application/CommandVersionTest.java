package io.balsa.raft.testkit.application;

import static io.balsa.raft.testkit.application.TestHost.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class CommandVersionTest {
  private static final Duration PAUSE = Duration.ofSeconds(10);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MemoryNetwork network = new MemoryNetwork(runtime);
  private final TestHost a = new TestHost("a", runtime, network);
  private final TestHost b = new TestHost("b", runtime, network);
  private final TestHost c = new TestHost("c", runtime, network);
  private final List<NodeId> all = List.of(a.id, b.id, c.id);

  @Test
  void newGroupAcceptsItsFirstCommandAndIgnoresWitnesses() {
    Membership initial = Membership.ofVoters(all).withWitnesses(List.of(c.id));
    RaftNode<Long> node = a.host.openGroup(GROUP, new TestHost.Counter(2), initial).bootstrap();
    b.host.openGroup(GROUP, new TestHost.Counter(2), initial);
    c.host.openWitness(GROUP, initial);
    node.awaitLeader(PAUSE);
    assertThat(runtime.join(node.propose(Bytes.ofLong(2)))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void commandWaitsForAMemberThatIsDownAndThenOutlastsIt() {
    RaftNode<Long> node = upgradeWithoutC();
    assertThat(propose(node, 0)).startsWith("Committed");
    assertThat(propose(node, 1)).startsWith("Refused").contains("version 1", "[c]");

    assertThat(finalizeUpgrade(node)).contains("MEMBER_TOO_OLD");
    c.open(1, all);
    assertThat(propose(node, 1)).startsWith("Refused").contains("Finalize the upgrade");
    assertThat(finalizeUpgrade(node)).startsWith("Committed");
    assertThat(propose(node, 1)).startsWith("Committed");
    assertThatThrownBy(() -> c.restart().open(0, all)).hasMessageContaining("Upgrade this node");
    b.restart().open(1, all);
    assertThat(propose(a.restart().open(1, all), 1)).startsWith("Committed");
  }

  @Test
  void removalOfTheOldMemberEnablesTheCommand() {
    RaftNode<Long> node = upgradeWithoutC();
    runtime.join(node.removeMember(c.id));
    finalizeUpgrade(node);
    assertThat(propose(node, 1)).startsWith("Committed");
  }

  @Test
  void everyMemberCanGoBackUntilTheUpgradeIsFinalized() {
    RaftNode<Long> node = upgradeWithoutC();
    c.open(1, all);
    runtime.advance(PAUSE);
    b.restart().open(0, all);

    assertThat(finalizeUpgrade(node)).contains("MEMBER_TOO_OLD");
    assertThat(propose(node, 1)).startsWith("Refused").contains("[b]");
    c.restart().open(0, all);
    assertThat(propose(a.restart().open(0, all), 0)).startsWith("Committed");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void upgradeOfAllMembersAtOnceIsNotFinalizedByItself(int first) {
    propose(a.open(first, List.of(a.id)), 0);

    assertThat(propose(a.restart().open(2, List.of(a.id)), 2)).startsWith("Refused");
    assertThat(propose(a.restart().open(first, List.of(a.id)), first)).startsWith("Committed");
  }

  @Test
  void newGroupBeginsWithTheLowestVersionOfItsMembers() {
    RaftNode<Long> node = a.open(2, all);
    b.open(1, all);
    c.open(3, all);

    assertThat(propose(node, 1)).startsWith("Committed");
    assertThat(propose(node, 2)).startsWith("Refused").contains("[b]");
  }

  @Test
  void closeFailsAHeldCommand() {
    Membership withAbsentLearner =
        new Membership(new TreeSet<>(List.of(a.id)), new TreeSet<>(), new TreeSet<>(List.of(b.id)));
    RaftNode<Long> node =
        a.host.openGroup(GROUP, new TestHost.Counter(1), withAbsentLearner).bootstrap();
    node.awaitLeader(PAUSE);
    var held = node.propose(Bytes.ofLong(1));
    runtime.runDueTasks();
    a.host.close();
    assertThat(held).isCompletedExceptionally();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oldNodeThatIsAddedStopsBeforeItReadsNewData(boolean bySnapshot) {
    RaftNode<Long> node = a.open(2, List.of(a.id));
    propose(node, 2);
    if (bySnapshot) {
      runtime.join(node.takeSnapshot());
    }
    TestHost.Counter counter = new TestHost.Counter(1);
    RaftNode<Long> old = b.host.openGroup(GROUP, counter, Membership.NONE);
    runtime.join(node.addMember(b.id, "b"));

    assertThat(propose(node, 2)).startsWith("Committed");
    assertThat(old.stopped()).isCompletedExceptionally();
    assertThat(counter.count).isZero();
    assertThat(propose(b.restart().open(2, List.of()), 2)).endsWith("result=3]");
  }

  @Test
  void recoveryByARemovedMemberKeepsTheVersion() {
    RaftNode<Long> node = upgradeWithoutC();
    c.open(1, all);
    assertThat(finalizeUpgrade(node)).startsWith("Committed");
    runtime.join(node.removeMember(c.id));
    runtime.advance(PAUSE);

    c.restart()
        .host
        .useStores(
            GROUP,
            (log, snapshots) ->
                OfflineLog.makeOnlyVoter(
                    log, snapshots, GROUP, c.id, Optional.empty(), Membership::data));
    assertThatThrownBy(() -> c.open(0, all)).hasMessageContaining("Upgrade this node");
  }

  @Test
  void sessionsPassTheVersionsOn() {
    var machine =
        new SessionStateMachine<>(new TestHost.Counter(1), SessionStateMachine.ResultCodec.LONG);
    var session =
        runtime.join(RaftSession.open(a.host.openGroup(GROUP, machine, List.of(a.id)).bootstrap()));
    assertThatThrownBy(() -> runtime.join(session.propose(Bytes.ofLong(2))))
        .hasMessageContaining("requires version 2");
    assertThat(runtime.join(session.propose(Bytes.ofLong(1)))).isEqualTo(1);
  }

  /** Records the finalized version of each command. */
  private static final class Versions implements StateMachine<Long> {
    final List<Integer> seen = new ArrayList<>();
    private final int own;
    private int finalized;

    Versions(int own) {
      this.own = own;
    }

    @Override
    public int version() {
      return own;
    }

    @Override
    public void onVersionFinalized(int version) {
      finalized = version;
    }

    @Override
    public Long apply(EntryId id, Bytes command) {
      seen.add(finalized);
      return 0L;
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }

  private RaftNode<Long> restartAndPropose(Versions machine) {
    RaftNode<Long> node = a.restart().host.openGroup(GROUP, machine, List.of(a.id));
    propose(node, 0);
    return node;
  }

  @Test
  void replaySeesTheVersionAtEachCommandsPosition() {
    propose(a.open(1, List.of(a.id)), 0);
    RaftNode<Long> node = restartAndPropose(new Versions(2));
    finalizeUpgrade(node);
    propose(node, 0);

    Versions replayed = new Versions(3);
    runtime.join(restartAndPropose(replayed).takeSnapshot());
    Versions restored = new Versions(3);
    restartAndPropose(restored);

    assertThat(replayed.seen).containsExactly(1, 1, 2, 2);
    assertThat(restored.seen).containsExactly(2);
  }

  @Test
  void laterMemberReplaysTheFirstCommandWithTheInitialVersion() {
    Membership initial =
        Membership.ofVoters(List.of(a.id, b.id)).withVersions(Membership.Versions.of(2));
    Versions first = new Versions(2);
    RaftNode<Long> node = a.host.openGroup(GROUP, first, initial).bootstrap();
    for (RaftNode<Long> each : List.of(node, b.host.openGroup(GROUP, new Versions(2), initial))) {
      each.addListener(status -> {
        if (status.isLeader() && status.commitIndex() == 0) {
          var _ = each.propose(Bytes.ofLong(0));
        }
      });
    }
    runtime.advance(PAUSE);

    Versions later = new Versions(2);
    c.host.openGroup(GROUP, later, Membership.NONE);
    runtime.join(node.addMember(c.id, "c"));
    runtime.advance(PAUSE);

    assertThat(later.seen).containsOnly(2).isEqualTo(first.seen);
  }

  private RaftNode<Long> upgradeWithoutC() {
    List.of(a, b, c).forEach(host -> host.open(0, all));
    runtime.advance(PAUSE);
    c.restart();
    b.restart().open(1, all);
    RaftNode<Long> node = a.restart().open(1, all);
    runtime.advance(PAUSE);
    return node;
  }

  private String finalizeUpgrade(RaftNode<Long> node) {
    runtime.advance(PAUSE);
    return runtime.join(node.finalizeUpgrade()).toString();
  }

  private String propose(RaftNode<Long> node, int version) {
    runtime.advance(PAUSE);
    return runtime.join(node.propose(Bytes.ofLong(version))).toString();
  }
}
