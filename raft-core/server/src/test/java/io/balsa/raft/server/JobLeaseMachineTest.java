package io.balsa.raft.server;

import static io.balsa.raft.server.wire.JobLeasesWire.JobCommand.Action.ACQUIRE;
import static io.balsa.raft.server.wire.JobLeasesWire.JobCommand.Action.EXTEND;
import static io.balsa.raft.server.wire.JobLeasesWire.JobCommand.Action.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Each lease lasts at most 100 ms and at least 20 ms. */
final class JobLeaseMachineTest {
  private JobLeaseMachine machine = new JobLeaseMachine();

  private boolean at(long timeMillis, JobCommand.Action action, String holder) {
    JobCommand command =
        JobCommand.newBuilder()
            .setAction(action)
            .setJob("job")
            .setHolder(holder)
            .setAtMostMillis(100)
            .setAtLeastMillis(20)
            .build();
    Entry entry = Entry.command(new EntryId(1, 1), Bytes.wrap(command.toByteArray()));
    return machine.apply(entry.withTime(timeMillis)).equals(JobLeaseMachine.GRANTED);
  }

  @Test
  void leaseEndsByTheTimeOfTheLog() {
    assertThat(at(1000, ACQUIRE, "a")).isTrue();
    assertThat(at(1050, EXTEND, "a")).isTrue();
    assertThat(at(1149, ACQUIRE, "b")).isFalse();
    assertThat(at(1150, EXTEND, "a")).isFalse();
    assertThat(at(1150, ACQUIRE, "b")).isTrue();
  }

  @Test
  void overdueJobDoesNotChangeTheLeaseOfItsSuccessor() {
    assertThat(at(0, ACQUIRE, "slow")).isTrue();
    assertThat(at(100, ACQUIRE, "next")).isTrue();
    assertThat(at(130, RELEASE, "slow")).isFalse();
    assertThat(at(130, EXTEND, "slow")).isFalse();
    assertThat(at(199, ACQUIRE, "third")).isFalse();
  }

  @Test
  void minimumOutlastsAReleaseAndASnapshot() throws IOException {
    assertThat(at(0, ACQUIRE, "a")).isTrue();
    var snapshot = new ByteArrayOutputStream();
    machine.capture().writeTo(new DataOutputStream(snapshot));
    machine = new JobLeaseMachine();
    machine.restore(
        SnapshotMeta.NONE, new DataInputStream(new ByteArrayInputStream(snapshot.toByteArray())));

    assertThat(at(5, RELEASE, "a")).isTrue();
    assertThat(at(19, ACQUIRE, "b")).isFalse();
    assertThat(at(20, ACQUIRE, "b")).isTrue();
  }
}
