package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A state that was computed again must not silently replace the one that clients have seen. */
@Tag("slow")
final class SurvivingHistoryTest extends DivergingAccounts {
  @Test
  void olderProvisionalAgreementOutweighsAYoungerMajority() {
    effect = Effect.STATE;
    install();
    servers.crash("n1");
    restart(Code.CORRECT, "n2", "n3");
    idle();
    withdrawWithoutVerdict();
    cutOffN3();
    restart(Code.CHANGED, "n1", "n2");
    idle();
    servers.add(GROUP, 1);
    idle();
    heal();

    assertThat(diverged()).containsExactly("n1", "n2");
    assertAllHostsServe(71);
  }

  @Test
  void snapshotOfRestartedReplicasSetsTheHistoryAside() throws IOException {
    effect = Effect.STATE;
    install();
    idle();
    withdrawWithoutVerdict();
    cutOffN3();
    restart(Code.CHANGED, "n1", "n2");
    compactWithoutN3();
    heal();

    assertAllHostsServe(101);
    servers.crash("n3");
    assertThat(servers.supersededSums("n3")).containsExactly(70L);
  }

  @Test
  void snapshotFromBeforeTheRestartsContinuesTheHistory() throws IOException {
    installWithdrawn();
    cutOffN3();
    compactWithoutN3();
    servers.add(GROUP, -30);
    restart(Code.CHANGED, "n1", "n2");
    idle();
    servers.add(GROUP, 1);
    idle();
    assertThat(node(leader()).status().firstIndex())
        .isGreaterThan(node("n3").status().lastIndex() + 1);
    heal();

    assertThat(diverged()).containsExactly("n1", "n2");
    assertAllHostsServe(42);
    servers.crash("n3");
    assertThat(servers.supersededSums("n3")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"n2", "n3"})
  void divergedGroupKeepsItsAnswersIfAllAgreeingReplicasCrash(String answering) {
    releases.put("n1", Code.CHANGED);
    installWithdrawn();
    world.join(servers.server(answering).group(GROUP).propose(Bytes.ofLong(-30)));
    restart(Code.CHANGED, "n2", "n3");
    idle();

    assertAllHostsServe(40);
  }

  @Test
  void closeOfAllHostsLeavesAVerdictOnTheLastAnswers() {
    install();
    servers.add(GROUP, -30);
    close("n1", "n2", "n3");
    restart(Code.CHANGED, "n1", "n2", "n3");
    idle();

    assertThat(alarms).isNotEmpty();
    restart(Code.CORRECT, "n1", "n2", "n3");
    idle();
    assertAllHostsServe(70);
  }

  @Test
  void closeWithoutAQuorumSavesTheLastAnswers() {
    install();
    servers.add(GROUP, -30);
    world.join(node("n3").readBarrier());
    servers.crash("n1", "n2");
    close("n3");
    restart(Code.CHANGED, "n1", "n2", "n3");
    idle();

    assertThat(diverged()).containsExactly("n1", "n2");
    assertAllHostsServe(70);
  }

  @Test
  void largeHistoryIsNotCopiedBecauseItWouldDelayTheCatchUpAndFillTheDisk() throws IOException {
    installWithdrawn();
    cutOffN3();
    restart(Code.CORRECT, "n1", "n2");
    compactWithoutN3();
    snapshotTails.put("n3", out -> out.write(new byte[65 << 20]));

    heal();

    assertThat(totalOn("n3")).isEqualTo(71);
    servers.crash("n3");
    assertThat(servers.supersededSums("n3")).isEmpty();
  }

  @Test
  void groupServesWhileItsClosingLeaderSavesItsAnswers() {
    installWithdrawn();
    String closing = leader();
    Servers.FIRST.forEach(host -> digestSeconds.put(host, 4L));
    snapshotTails.put(closing, out -> world.sleep(4 * World.SECOND));
    servers.add(GROUP, 1);
    var closed = startToClose(closing);

    for (int i = 0; i < 8; i++) {
      long start = world.now();
      servers.add(GROUP, 1);
      assertThat(world.now() - start).isLessThan(World.SECOND / 2);
      world.sleep(World.SECOND / 2);
    }

    assertThat(closed).isNotDone();
  }

  private void installWithdrawn() {
    effect = Effect.STATE;
    install();
    withdraw();
  }

  /** A replay can't check itself against a verdict on this command, if its hosts crash now. */
  private void withdrawWithoutVerdict() {
    servers.add(GROUP, -30);
    world.join(node("n3").readBarrier());
  }

  private void cutOffN3() {
    servers.network.cut(LinkSets.between(List.of("n3"), Servers.FIRST), 3600 * World.SECOND);
  }

  private void heal() {
    servers.network.healAll();
    idle();
  }

  private void compactWithoutN3() {
    servers.add(GROUP, 1);
    idle();
    for (String host : List.of("n1", "n2")) {
      world.join(node(host).compactLog(node(host).status().appliedIndex()));
    }
    idle();
  }
}
