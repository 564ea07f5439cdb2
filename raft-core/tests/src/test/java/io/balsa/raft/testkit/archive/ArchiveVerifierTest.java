package io.balsa.raft.testkit.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiveVerifier;
import io.balsa.raft.archive.ArchiveVerifier.Problem;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the verifier on an archive with two snapshots, and entries after each. */
final class ArchiveVerifierTest {
  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MapStore store = new MapStore();
  private final Archive archive = new Archive(store, Optional.empty());
  private final ArchivedGroup group =
      new ArchivedGroup(runtime, 1, archive, Timeline.first("t1"), ArchivedGroup.CONFIG);
  private final ArchivedGroup.Hash scratch = new ArchivedGroup.Hash();

  @BeforeEach
  void fill() {
    group.write(50);
    group.flush();
  }

  @Test
  void intactArchiveIsReplayedToItsEnd() throws IOException {
    var report = ArchiveVerifier.of(scratch, () -> scratch.value).verify(archive, Instant.MIN);

    assertThat(report.problems()).isEmpty();
    assertThat(report.periods()).hasSize(2);
    assertThat(report.periods().get(1).summary()).isEqualTo(group.leader().machine().value);
  }

  @Test
  void damageFailsOnlyItsPeriod() throws IOException {
    String segment = archive.readLatest().segments(10).get(0).name();
    store.objects.put(segment, Bytes.EMPTY);
    var verifier = ArchiveVerifier.of(scratch);

    var report = verifier.verify(archive, Instant.EPOCH);
    assertThat(report.problems())
        .map(Problem::description)
        .singleElement()
        .asString()
        .contains(segment);
    assertThat(report.periods()).hasSize(1);
    assertThat(
            verifier.verify(archive, Instant.ofEpochMilli(runtime.currentTimeMillis())).problems())
        .isEmpty();
  }

  @Test
  void changedStateMachineIsNoticed() throws IOException {
    var changed =
        new ArchivedGroup.Hash() {
          @Override
          public Long apply(EntryId id, Bytes command) {
            return ++value;
          }
        };

    assertThat(ArchiveVerifier.of(scratch).verify(archive, Instant.EPOCH).problems()).isEmpty();
    assertThat(ArchiveVerifier.of(changed).verify(archive, Instant.EPOCH).problems())
        .map(Problem::description)
        .singleElement()
        .asString()
        .contains("differs from the replay");
  }

  @Test
  void emptyArchiveDoesNotPass() {
    store.objects.clear();
    assertThatThrownBy(() -> ArchiveVerifier.of(scratch).verify(archive, Instant.EPOCH))
        .hasMessageContaining("the archive is empty");
  }
}
