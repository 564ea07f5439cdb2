package io.balsa.raft.testkit.archive;

import static io.balsa.raft.testkit.archive.ArchivedGroup.CONFIG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.Writer;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A timeline must stay in one location. Otherwise, a restore from an abandoned location would return old data as the latest state. */
@Tag("slow")
final class LocationTest {
  private static final Timeline TIMELINE = new Timeline("t1", "t1", Optional.empty(), 0);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MapStore store = new MapStore();
  private final Archive archive = new Archive(store, Optional.empty());
  private final Map<String, Bytes> unmounted = new TreeMap<>();

  @Test
  void directoryBelowAMissingMountIsRefusedUntilTheMountReturns() throws IOException {
    ArchivedGroup group = start();
    unmount();
    assertIsRefused(group);

    store.objects.clear();
    store.objects.putAll(unmounted);

    assertIsArchived(group);
  }

  @ParameterizedTest
  @ValueSource(strings = {"parts/", "snapshots/"})
  void snapshotThatLosesItsMountIsNotCompleted(String nextObject) {
    store.beforePut =
        name -> {
          if (name.startsWith(nextObject) && unmounted.isEmpty()) {
            unmount();
          }
        };

    assertIsRefused(start());
  }

  @Test
  void originOfAnUnrecordedWriterDoesNotCount() throws IOException {
    store.isDown = true;
    ArchivedGroup group = start();
    group.hasStalledRegistry = true;
    store.isDown = false;
    group.write(8);
    unmount();
    assertThat(unmounted.keySet()).singleElement().asString().startsWith("origins/");
    runtime.join(group.leader().node().transferLeadership());
    group.hasStalledRegistry = false;
    assertIsArchived(group);

    store.objects.clear();
    store.objects.putAll(unmounted);

    assertIsRefused(group);
  }

  @Test
  void snapshotStandsInForALostOrigin() throws IOException {
    ArchivedGroup group = start();

    assertThat(store.objects.keySet().removeIf(name -> name.startsWith("origins/"))).isTrue();

    assertIsArchived(group);
  }

  @Test
  void onlyARelocationMovesTheTimeline() throws IOException {
    ArchivedGroup group = start();
    unmount();
    assertThatThrownBy(() -> runtime.join(group.leader().archiver().takeOver()))
        .hasMessageContaining("lacks timeline");

    runtime.join(group.leader().archiver().relocate());

    assertIsArchived(group);
    unmount();
    assertIsRefused(group);
  }

  @Test
  void firstWriterOutlastsAnyNumberOfElections() {
    List<Writer> writers = List.of();
    for (int term = 1; term <= 100; term++) {
      writers = new Writer(term, 7).addedTo(writers);
    }

    assertThat(writers).hasSize(32).startsWith(new Writer(1, 7), new Writer(70, 7));
  }

  private ArchivedGroup start() {
    return new ArchivedGroup(runtime, 3, archive, TIMELINE, CONFIG);
  }

  private void unmount() {
    unmounted.putAll(store.objects);
    store.objects.clear();
  }

  private void assertIsRefused(ArchivedGroup group) {
    runtime.advance(Duration.ofMinutes(2));
    assertThatThrownBy(() -> group.restore(archive.readLatest(), LogPoint.LATEST))
        .isInstanceOf(IOException.class);
    assertThat(group.leader().archiver().status().error().orElse("")).contains("lacks timeline");
  }

  private void assertIsArchived(ArchivedGroup group) throws IOException {
    long last = group.write(4);
    runtime.advance(Duration.ofMinutes(3));
    assertThat(group.restore(archive.readLatest(), LogPoint.LATEST).index()).isEqualTo(last);
    assertThat(group.members).allMatch(member -> member.archiver().status().error().isEmpty());
  }
}
