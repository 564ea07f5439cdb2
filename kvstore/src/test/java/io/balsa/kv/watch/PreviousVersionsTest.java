package io.balsa.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.raft.model.NodeStoppedException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class PreviousVersionsTest {
  private final FakeHistory history = new FakeHistory();
  private PreviousVersions versions = new PreviousVersions(history, 8 << 20);

  @AfterEach
  void close() {
    versions.close();
  }

  @Test
  void eachVersionOfABacklogIsReadOnce() {
    List<RevisionEvents> backlog = expectUpdates(1000, 300);
    backlog.forEach(this::assertReadsPrevious);
    assertThat(history.reads()).isEqualTo(1000);
  }

  @Test
  void fewVersionsAreReadOnDemand() {
    List<RevisionEvents> backlog = expectUpdates(PreviousVersions.BACKLOG_MIN - 1, 300);
    assertReadsPrevious(backlog.get(0));
    assertThat(history.reads()).isEqualTo(1);
  }

  @Test
  void readAheadStopsAtItsSizeLimit() {
    List<RevisionEvents> backlog =
        expectUpdates(40, (int) PreviousVersions.READ_AHEAD_BYTES_MAX / 4);
    assertReadsPrevious(backlog.get(0));
    assertThat(history.reads()).as("four, and one for each further reader").isBetween(4, 11);
    backlog.subList(1, 40).forEach(this::assertReadsPrevious);
    assertThat(history.reads()).isEqualTo(40);
  }

  @Test
  void skippedVersionsAreNotRead() {
    List<RevisionEvents> backlog = expectUpdates(1000, 300);
    backlog.subList(900, 1000).forEach(this::assertReadsPrevious);
    assertThat(history.reads()).isEqualTo(100);
  }

  @Test
  void failureOfAReadReachesTheCaller() {
    List<RevisionEvents> backlog = expectUpdates(100, 300);
    NodeStoppedException failure = new NodeStoppedException("the store is closed");
    history.beforeVersionRead(
        () -> {
          throw failure;
        });
    assertThatThrownBy(() -> versions.read(backlog.get(0).omittedPrevKv(0))).isSameAs(failure);
  }

  @Test
  void backlogIsReadEvenIfNoThreadCanStart() {
    versions =
        new PreviousVersions(
            history,
            8 << 20,
            task -> {
              throw new OutOfMemoryError("unable to create native thread");
            });
    expectUpdates(100, 300).forEach(this::assertReadsPrevious);
    assertThat(history.reads()).isEqualTo(100);
  }

  private List<RevisionEvents> expectUpdates(int count, int valueBytes) {
    String value = "v".repeat(valueBytes);
    history.put("a", value);
    List<RevisionEvents> updates =
        IntStream.range(0, count).mapToObj(i -> history.put("a", value)).toList();
    versions.expect(updates, event -> true);
    return updates;
  }

  private void assertReadsPrevious(RevisionEvents update) {
    assertThat(versions.read(update.omittedPrevKv(0)))
        .isNotNull()
        .satisfies(kv -> assertThat(kv.getModRevision()).isEqualTo(update.revision() - 1));
  }
}
