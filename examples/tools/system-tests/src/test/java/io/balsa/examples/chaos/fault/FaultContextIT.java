package io.balsa.examples.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.cluster.ExitChecker.Cause;
import io.balsa.examples.chaos.cluster.Supervisor;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Startup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A failpoint or a bad disk can make a member exit long after it has recovered from a fault. That must not fail a chaos run. */
@Tag("long")
@EnabledOnOs(
    value = OS.LINUX,
    disabledReason = "links need all addresses of 127/8, which only Linux provides")
final class FaultContextIT {
  private final List<String> log = new ArrayList<>();
  private final Map<ClusterMember, MemberCalls> calls = new HashMap<>();

  private Supervisor supervisor;
  private ClusterMember member;
  private FaultContext world;

  @BeforeEach
  void createClusterOfOne(@TempDir Path dir) {
    Accounts accounts = new Accounts(new Findings("intruders"));
    supervisor = new Supervisor(ServerProgram.balsa(), dir, 1, false);
    member = supervisor.cluster().member(0);
    for (ClusterMember each : supervisor.cluster().allMembers()) {
      calls.put(
          each, new MemberCalls(each, Optional.empty(), Duration.ofSeconds(2), accounts.root()));
    }
    world = new FaultContext(supervisor, calls, () -> 0, accounts, log::add);
  }

  @AfterEach
  void closeCluster() {
    calls.values().forEach(MemberCalls::close);
    supervisor.close();
  }

  @Test
  void restartsAMemberThatCrashedAtAFailpoint() {
    supervisor.launch(member, FailpointFaults.start("LOG_BEFORE_WRITE=crash@30"));
    assertThat(world.awaitRecovery(member, Startup.PATIENCE)).isTrue();
    Await.until(
        "the failpoint has fired",
        Startup.PATIENCE,
        () -> !world.writes(member, new byte[0]) && !member.isRunning());

    world.awaitProgress();

    assertThat(log).containsExactly("n1 has exited: restarting it");
    assertThat(supervisor.exits().verdict().violations()).isEmpty();
  }

  /** Shows that the checker of exits recognizes the server's real message. */
  @Test
  void reportsAFatalErrorThatHasNoKnownCause() {
    List<String> failpoint = FailpointFaults.start("LOG_BEFORE_WRITE=fail@30").jvmOptions();
    supervisor.launch(member, new Supervisor.Start(failpoint, Map.of(), /* mayFail= */ false));
    assertThat(world.awaitRecovery(member, Startup.PATIENCE)).isTrue();
    Await.until(
        "the failpoint has fired",
        Startup.PATIENCE,
        () -> !world.writes(member, new byte[0]) && !member.isRunning());

    assertThat(supervisor.exits().verdict().violations())
        .singleElement()
        .asString()
        .contains("after a fatal error");
  }

  @Test
  void restartsAMemberWithCorruptedFiles() {
    supervisor.launch(member);
    assertThat(world.awaitRecovery(member, Startup.PATIENCE)).isTrue();
    world.markCorrupted(member);
    supervisor.kill(member); // As if it had found the damage only now.

    world.awaitProgress();

    assertThat(log).containsExactly("n1 has exited: restarting it");
  }

  @Test
  void restartsTheMemberThatAJoiningOneNeeds() {
    ClusterMember joining = addSecondMemberToArmedOne();
    supervisor.kill(member); // As if its failpoint had fired.
    supervisor.join(joining);

    world.awaitJoin(joining, ClusterMember::isHealthy);

    assertThat(joining.isHealthy()).isTrue();
  }

  @Test
  void restartsAMemberThatMustAgreeToItsOwnRemoval() {
    addSecondVoterToArmedOne();
    supervisor.kill(member); // As if its failpoint had fired.

    world.membership().remove(member);

    assertThat(log).containsExactly("n1 has exited: restarting it");
  }

  @Test
  void restartsAMemberThatMustAgreeToItsOwnRemovalWhileAThirdOneJoins() {
    addSecondVoterToArmedOne();
    ClusterMember third = supervisor.spares().get(0);
    world.membership().add(third, false);
    supervisor.kill(member); // As if its failpoint had fired.
    supervisor.join(third);

    world.membership().remove(member);

    assertThat(log).contains("n1 has exited: restarting it");
  }

  @Test
  void restartsAMemberThatExitsAfterItsDiskHasRecovered() {
    supervisor.launch(member);
    assertThat(world.awaitRecovery(member, Startup.PATIENCE)).isTrue();
    supervisor.exits().affect(member, Cause.DISK_ERROR);
    supervisor.kill(member); // As if it had noticed the error only now.

    world.awaitProgress();

    assertThat(log).containsExactly("n1 has exited: restarting it");
  }

  private void addSecondVoterToArmedOne() {
    ClusterMember joining = addSecondMemberToArmedOne();
    supervisor.join(joining);
    assertThat(world.awaitRecovery(joining, Startup.PATIENCE)).isTrue();
    Await.until(
        "the new member votes",
        Startup.PATIENCE,
        () -> world.status(joining).filter(status -> !status.getIsLearner()).isPresent());
  }

  /** Starts the first member with a failpoint that never fires. Returns the added member, which isn't running yet. */
  private ClusterMember addSecondMemberToArmedOne() {
    supervisor.launch(member, FailpointFaults.start("LOG_BEFORE_WRITE=crash@1000000"));
    ClusterMember joining = supervisor.spares().get(0);
    world.membership().add(joining, false);
    return joining;
  }
}
