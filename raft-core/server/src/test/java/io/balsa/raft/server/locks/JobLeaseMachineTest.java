package io.balsa.raft.server.locks;

import static io.balsa.raft.server.wire.JobLeasesWire.JobCommand.Action.ACQUIRE;
import static io.balsa.raft.server.wire.JobLeasesWire.JobCommand.Action.EXTEND;
import static io.balsa.raft.server.wire.JobLeasesWire.JobCommand.Action.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the state machine of job leases. Each lease here lasts at most 100 ms and at least 20 ms. */
final class JobLeaseMachineTest {
  private JobLeaseMachine machine = new JobLeaseMachine();
  private long term = 1;
  private long timeMillis = 1_900_000_000_000L;
  private int version = 1;
  private String job = "job";

  private boolean apply(JobCommand.Builder command) {
    machine.attach(new FixedContext(timeMillis, version, List.of()));
    return machine
        .apply(new EntryId(term, 1), Protobuf.encode(command))
        .equals(JobLeaseMachine.GRANTED);
  }

  private boolean send(JobCommand.Action action, String holder) {
    return apply(
        JobCommand.newBuilder()
            .setAction(action)
            .setJob(job)
            .setHolder(holder)
            .setAtMostMillis(100)
            .setAtLeastMillis(20));
  }

  /** Reports that all leases have become older. */
  private void pass(long millis) {
    apply(report(millis));
  }

  private JobCommand.Builder report(long millis) {
    JobCommand.Builder report = JobCommand.newBuilder().setAction(JobCommand.Action.AGE);
    machine
        .leases()
        .forEach(
            lease -> report.addAges(lease.toBuilder().setAgeMillis(lease.getAgeMillis() + millis)));
    return report;
  }

  private void restart() throws IOException {
    var snapshot = new ByteArrayOutputStream();
    machine.capture().writeTo(new DataOutputStream(snapshot));
    machine = new JobLeaseMachine();
    machine.restore(
        SnapshotMeta.NONE, new DataInputStream(new ByteArrayInputStream(snapshot.toByteArray())));
  }

  @Test
  void extensionCountsFromItsOwnStart() {
    assertThat(send(ACQUIRE, "a")).isTrue();
    pass(50);
    JobCommand.Builder delayed = report(50);
    assertThat(send(EXTEND, "a")).isTrue();
    apply(delayed);
    pass(99);
    assertThat(send(ACQUIRE, "b")).isFalse();
    pass(1);
    assertThat(send(EXTEND, "a")).isFalse();
    assertThat(send(ACQUIRE, "b")).isTrue();
  }

  @Test
  void wallClockEndsNoHeldLease() {
    assertThat(send(ACQUIRE, "a")).isTrue();
    timeMillis += Duration.ofDays(365).toMillis();
    assertThat(send(ACQUIRE, "b")).isFalse();
    pass(100);
    assertThat(send(ACQUIRE, "b")).isTrue();
  }

  @Test
  void releasedLeaseEndsByTheWallClock() throws IOException {
    assertThat(send(ACQUIRE, "a")).isTrue();
    timeMillis += 5;
    assertThat(send(RELEASE, "a")).isTrue();
    restart();
    timeMillis += 15;
    assertThat(send(ACQUIRE, "b")).isFalse();
    timeMillis++;
    assertThat(machine.holders(name -> true, timeMillis)).isEmpty();
    assertThat(send(ACQUIRE, "b")).isTrue();
  }

  @Test
  void releasedLeaseThatIsExtendedIsHeldAgain() {
    assertThat(send(ACQUIRE, "a") && send(RELEASE, "a") && send(EXTEND, "a")).isTrue();
    timeMillis += 1000;
    assertThat(send(ACQUIRE, "b")).isFalse();
  }

  @Test
  void versionZeroNeitherRevokesNorUsesTheWallClock() {
    version = 0;
    assertThat(send(ACQUIRE, "a") && send(EXTEND, "a") && send(RELEASE, "a")).isTrue();
    timeMillis += 1000;
    assertThat(send(ACQUIRE, "b")).isFalse();
    assertThat(machine.leases().getFirst().getAllFields().keySet())
        .allMatch(field -> field.getNumber() <= 8);
    assertThatThrownBy(() -> revoke(2)).hasMessageContaining("unknown");
  }

  @Test
  void leaseFromBeforeTheFinalizationKeepsItsMinimum() {
    version = 0;
    assertThat(send(ACQUIRE, "a")).isTrue();
    pass(5);
    version = 1;
    assertThat(send(RELEASE, "a")).isTrue();
    timeMillis += 15;
    assertThat(send(ACQUIRE, "b")).isFalse();
    timeMillis++;
    assertThat(send(ACQUIRE, "b")).isTrue();
  }

  private void revoke(long id) {
    apply(LockMachine.decode(JobCommand.parser(), machine.revocation(job, id)).toBuilder());
  }

  @Test
  void revocationFollowsExtensionsButSparesLaterLeases() {
    assertThat(send(ACQUIRE, "a")).isTrue();
    long id = machine.holders(name -> true, timeMillis).findAny().orElseThrow().getToken();
    assertThat(send(EXTEND, "a")).isTrue();
    assertThat(send(EXTEND, "a")).isTrue();
    revoke(id);
    assertThat(send(EXTEND, "a")).isFalse();

    assertThat(send(ACQUIRE, "a")).isTrue();
    revoke(id);
    assertThat(send(ACQUIRE, "b")).isFalse();

    machine = new JobLeaseMachine();
    timeMillis++;
    assertThat(send(ACQUIRE, "a")).isTrue();
    revoke(id);
    assertThat(send(ACQUIRE, "b")).as("in a new group").isFalse();
  }

  @Test
  void overdueJobDoesNotChangeTheLeaseOfItsSuccessor() {
    assertThat(send(ACQUIRE, "slow")).isTrue();
    pass(100);
    assertThat(send(ACQUIRE, "next")).isTrue();
    assertThat(send(RELEASE, "slow")).isFalse();
    assertThat(send(EXTEND, "slow")).isFalse();
    pass(99);
    assertThat(send(ACQUIRE, "third")).isFalse();
  }

  @Test
  void minimumOutlastsAReleaseAndASnapshot() throws IOException {
    assertThat(send(ACQUIRE, "a")).isTrue();
    pass(5);
    restart();
    assertThat(send(RELEASE, "a")).isTrue();
    pass(14);
    assertThat(send(ACQUIRE, "b")).isFalse();
    pass(1);
    assertThat(send(ACQUIRE, "b")).isTrue();
  }

  @Test
  void survivorOfARecoveryNeitherExtendsNorFreesItsJob() throws IOException {
    assertThat(send(ACQUIRE, "a")).isTrue();
    term = EntryId.TERMS_PER_EPOCH;
    assertThat(send(EXTEND, "a")).isFalse();
    assertThat(send(RELEASE, "a")).isTrue();
    pass(99);
    restart();
    assertThat(send(ACQUIRE, "b")).isFalse();
    pass(2);
    assertThat(send(ACQUIRE, "b")).isTrue();
    assertThat(send(EXTEND, "b")).isTrue();
  }

  @Test
  void fullTableRefusesOnlyNewLeases() {
    for (int i = 0; i < 10_000; i++) {
      job = "job" + i;
      assertThat(send(ACQUIRE, "a")).isTrue();
    }
    assertThat(send(EXTEND, "a")).isTrue();
    job = "another";
    assertThatThrownBy(() -> send(ACQUIRE, "a")).hasMessageContaining("10000");
    pass(100);
    assertThat(send(ACQUIRE, "a")).isTrue();
  }
}
