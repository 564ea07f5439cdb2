package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.testkit.world.World;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A state that contradicts what its group has acknowledged leaves no replica, even if all of them have it. */
@Tag("slow")
final class WrongStateTest extends DivergingAccounts {
  private static final String[] ALL = {"n1", "n2", "n3"};

  @ParameterizedTest
  @EnumSource
  void groupServesNothingUntilTheFormerReleaseReturns(Effect where) {
    effect = where;
    changeAllHosts();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    var group = servers.client().group(GROUP);
    List.of(ReadMode.values()).forEach(mode -> calls.add(group.query(mode, Bytes.EMPTY)));
    Servers.FIRST.forEach(host -> calls.add(readAt(host)));
    for (Account account : accounts.values()) {
      calls.add(Objects.requireNonNull(account.node).query(ReadMode.LINEARIZABLE, () -> 0));
    }
    var _ = group.events().follow(Bytes.EMPTY, state -> alarms.add("followed"), _ -> {});
    idle();

    assertThat(calls).noneMatch(call -> call.state() == Future.State.SUCCESS);
    assertThat(alarms).doesNotContain("followed");
    assertThatThrownBy(() -> servers.add(GROUP, 1));
    assertThat(Servers.FIRST).allMatch(host -> servers.server(host).whyNotReady().isPresent());
    assertThat(Servers.FIRST)
        .allMatch(host -> servers.server(host).unhealthyGroups().containsKey(GROUP));
    assertThat(status().health()).isEqualTo(ClusterStatus.Health.UNAVAILABLE);
    assertThatThrownBy(() -> servers.admin().snapshot(GROUP)).hasMessageContaining("diverged");
    assertThatThrownBy(() -> servers.admin().finalizeUpgrade()).hasMessageContaining("diverged");

    close(ALL);
    restart(Code.CORRECT, ALL);
    servers.awaitReady();
    assertAllHostsServe(70);
  }

  @ParameterizedTest
  @EnumSource(names = {"RESULT", "STATE"})
  void firstHostThatGoesBackServes(Effect where) {
    effect = where;
    changeAllHosts();
    idle();
    restart(Code.CORRECT, "n2");
    idle();

    assertAllHostsServe(70);
    assertThat(Servers.FIRST)
        .filteredOn(host -> servers.server(host).whyNotReady().isEmpty())
        .containsExactly("n2");
    restart(Code.CORRECT, "n1");
    restart(Code.CORRECT, "n3");
    servers.awaitReady();
  }

  @ParameterizedTest
  @EnumSource(names = {"RESULT", "STATE"})
  void acceptedStateIsServedAlsoAfterARestart(Effect where) {
    effect = where;
    changeAllHosts();
    idle();
    assertRepairLeaves(100);
    alarms.clear();
    restart(Code.CHANGED, ALL);
    servers.awaitReady();

    assertAllHostsServe(100);
    assertThat(alarms).isEmpty();
  }

  @Test
  void administratorMustChooseAmongDifferentWrongStates() {
    install();
    withdraw();
    restart(Code.RANDOM, ALL);
    idle();
    long total = totalOn("n2");

    assertThatThrownBy(() -> servers.admin().repairGroup(GROUP))
        .hasMessageContaining("replicas differ");
    servers.admin().repairGroup(GROUP, "n2");
    assertAllHostsServe(total);
  }

  @ParameterizedTest
  @EnumSource(names = {"RESULT", "STATE"})
  void onlyReplicaChecksItself(Effect where) {
    effect = where;
    settings = (_, builder) -> builder.replicas(1);
    changeAllHosts();
    CompletableFuture<Bytes> read = readAt("n1");
    idle();

    assertThat(read).isNotDone();
    assertThat(servers.server(leader()).whyNotReady()).isPresent();
    restart(Code.CORRECT, ALL);
    servers.awaitReady();
    assertAllHostsServe(70);
  }

  @Test
  void commandsAfterTheLastVerdictDoNotHideAChangedState() {
    effect = Effect.STATE;
    install();
    withdraw();
    servers.add(GROUP, 1);
    restart(Code.CHANGED, ALL);
    CompletableFuture<Bytes> read = readAt("n1");
    idle();

    assertThat(read).isNotDone();
  }

  @Test
  void laterDigestStandsInIfTheReplayCouldNotAffordOne() {
    effect = Effect.STATE;
    install();
    idle();
    withdraw();
    Servers.FIRST.forEach(host -> digestSeconds.put(host, 6L));
    restart(Code.CHANGED, ALL);
    CompletableFuture<Bytes> read = readAt("n1");
    world.sleep(25 * World.SECOND);

    assertThat(read).isNotDone();
    assertThat(status().problems().toString()).contains("each replica of account has diverged");
  }

  @Test
  void restartedReplicaAnswersNothingBeforeItsFirstComparison() {
    install();
    idle();
    servers.add(GROUP, -30);
    world.join(node("n1").readBarrier());
    digestSeconds.put("n1", 2L);
    restart(Code.CHANGED, "n1");
    CompletableFuture<Bytes> direct = node("n1").query(ReadMode.LOCAL, Bytes.EMPTY);

    assertThat(world.join(readAt("n1")).getLong(0)).isEqualTo(70);
    assertThatThrownBy(() -> world.join(direct)).hasCauseInstanceOf(ReadFailedException.class);
  }

  @Test
  void correctMajorityDoesNotWaitForAMissingHost() {
    effect = Effect.STATE;
    install();
    servers.add(GROUP, -30);
    servers.crash("n3");
    restart(Code.CORRECT, "n1", "n2");
    while (node("n1").status().leader().isEmpty()) {
      world.sleep(10 * World.MILLI);
    }
    long start = world.now();

    assertThat(world.join(node("n1").query(ReadMode.LINEARIZABLE, Bytes.EMPTY)).getLong(0))
        .isEqualTo(70);
    assertThat(world.now() - start).isLessThan(World.SECOND / 2);
  }

  @Test
  void nodeOfTheApplicationShowsNothing() {
    changeAllHosts();
    idle();
    var node = node(leader());
    long lastIndex = node.status().lastIndex();

    assertThat(
            List.of(
                node.query(ReadMode.LOCAL, () -> alarms.add("read")),
                node.queryApplied(_ -> alarms.add("read")),
                node.capture((_, _) -> alarms.add("read")),
                node.readBarrier(),
                node.takeSnapshot()))
        .map(call -> catchThrowable(() -> world.join(call)).getCause())
        .hasOnlyElementsOfType(ReadFailedException.class);
    assertThat(world.join(node.propose(Bytes.ofLong(1)))).isInstanceOf(Outcome.Rejected.class);
    assertThat(alarms).doesNotContain("read");
    assertThat(node.status().lastIndex()).isEqualTo(lastIndex);
  }

  @Test
  void replayTakesNoSnapshotThatWouldEndTheWayBack() {
    install();
    withdraw();
    configure(RaftConfig.builder().snapshotEveryEntries(1).keepEntries(0));
    restart(Code.CHANGED, ALL);
    idle();
    restart(Code.CORRECT, ALL);
    servers.awaitReady();

    assertAllHostsServe(70);
  }

  @Test
  void oddReplicaTakesNoSnapshotWhileItsGroupContinues() {
    install();
    withdraw();
    configure(RaftConfig.builder().snapshotEveryEntries(5).keepEntries(0));
    restart(Code.CHANGED, "n1");
    idle();
    for (int i = 0; i < 20; i++) {
      servers.add(GROUP, 1);
    }
    restart(Code.CORRECT, "n1");
    servers.awaitReady();

    assertThat(totalOn("n1")).isEqualTo(90);
  }

  @Test
  void logOfAnOddReplicaKeepsItsLimit() {
    install();
    withdraw();
    configure(RaftConfig.builder().logEntriesMax(50));
    restart(Code.CHANGED, "n1");
    idle();
    for (int i = 0; i < 200; i++) {
      servers.add(GROUP, 1);
    }

    assertThat(node("n1").status().firstIndex()).isGreaterThan(100);
    assertThat(diverged()).containsExactly("n1");
  }

  @Test
  void moveRemovesNoReplicaThatCanGoBack() {
    changeAllHosts();
    idle();
    servers.admin().setReplicas(1);
    idle();

    assertThat(node(leader()).status().membership().voters()).hasSize(3);
  }

  @Test
  void recoveredReplicaIsWithheldUntilItIsAccepted() {
    changeAllHosts();
    idle();
    servers.crash("n2", "n3");
    idle();
    assertThat(servers.admin().recover(List.of("n2", "n3"))).contains(GROUP);
    CompletableFuture<Bytes> read = readAt("n1");
    idle();

    assertThat(read).isNotDone();
    servers.admin().repairGroup(GROUP);
    assertThat(servers.add(GROUP, 1)).isEqualTo(101);
  }

  @ParameterizedTest
  @EnumSource(names = {"RESULT", "STATE"})
  void restoreThatContradictsItsArchiveFails(Effect where, @TempDir Path archive) {
    effect = where;
    settings = (_, builder) -> builder.archive(archive);
    install();
    idle();
    withdraw();
    servers.admin().deleteGroup(GROUP);
    servers.awaitReady();
    release = Code.CHANGED;
    var _ = catchThrowable(() -> servers.admin().restoreGroup(GROUP, Instant.MAX));
    CompletableFuture<Bytes> read = readAt("n1");
    idle();

    assertThat(read).isNotDone();
    assertThat(alarms).anyMatch(alarm -> alarm.contains("in the archived entries"));
  }

  private void changeAllHosts() {
    install();
    servers.add(GROUP, -30);
    idle();
    close(ALL);
    restart(Code.CHANGED, ALL);
  }

  /** Takes effect at each host's next start. */
  private void configure(RaftConfig.Builder config) {
    settings =
        (_, builder) -> builder.config(config.heartbeatInterval(Duration.ofMillis(200)).build());
  }
}
