package io.balsa.raft.testkit.archive;

import static io.balsa.raft.testkit.archive.ArchivedGroup.CONFIG;
import static io.balsa.raft.testkit.archive.ArchivedGroup.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiveCursor;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.testkit.archive.ArchivedGroup.Member;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
final class ArchiverTest {
  private static final Timeline FIRST = Timeline.first("t1");

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MapStore store = new MapStore();
  private final Archive archive = new Archive(store, Optional.empty());
  private final TimelineReader reader = archive.read(FIRST.id());

  private ArchivedGroup start(int size) {
    return new ArchivedGroup(runtime, size, archive, FIRST, CONFIG);
  }

  @Test
  void everyMomentIsRestorableByIndexAndTime() throws IOException {
    ArchivedGroup group = start(1);
    long last = group.write(100);
    group.flush();

    assertThat(reader.snapshots()).hasSize(3);
    for (long index = 2; index <= last; index++) {
      LogPoint point = group.restore(reader, LogPoint.ofIndex(index));
      assertThat(point.index()).isEqualTo(index);
      assertThat(group.restore(reader, LogPoint.ofTime(point.timeMillis() + 1))).isEqualTo(point);
    }
    for (ArchivedObject segment : reader.segments(1)) {
      assertThat(reader.checkpoint(segment).getLong(0))
          .isEqualTo(group.states.get(segment.last().index()));
    }
    assertThatThrownBy(() -> group.restore(reader, LogPoint.ofIndex(last + 1)))
        .hasMessageContaining("(index " + last + ")");
  }

  @Test
  void cursorTailsWithinTheUploadIntervalAndIdleGroupOnlyRewritesTheHead() throws IOException {
    ArchivedGroup group = start(1);
    ArchiveCursor cursor = reader.after(1);
    for (int i = 0; i < 50; i++) {
      long last = group.write(1);
      var _ = cursor.next();
      assertThat(cursor.position().index()).isGreaterThanOrEqualTo(last - 5);
    }
    group.flush();
    runtime.advance(Duration.ofMinutes(1));
    List<String> written = new ArrayList<>();
    store.beforePut = written::add;
    runtime.advance(CONFIG.proofInterval().multipliedBy(3));
    assertThat(written).containsExactly("timelines/t1", "timelines/t1", "timelines/t1");
    assertThat(group.leader().archiver().status().lag()).isZero();
  }

  /** With such slow writes, another rewrite of the archive's head record is always due, so the queue of uploads is never empty. */
  @Test
  void logIsUploadedEvenIfEachHeadTakesLongerThanTheProofInterval() {
    ArchivedGroup group = start(1);
    List<String> written = new ArrayList<>();
    store.beforePut =
        name -> {
          written.add(name);
          if (written.size() <= 6 && name.startsWith("timelines/")) {
            group.write(1);
            runtime.advance(CONFIG.proofInterval().multipliedBy(2));
          }
        };
    runtime.advance(Duration.ofMinutes(5));

    assertThat(written.subList(0, 3)).anyMatch(name -> name.startsWith("log/"));
  }

  @Test
  void newLeaderContinuesAtOnceWithoutSnapshot() throws IOException {
    ArchivedGroup group = start(3);
    long last = group.write(7);
    Member old = group.leader();
    old.archiver().close();
    assertThat(reader.head().end().index()).isLessThan(last);
    runtime.join(old.node().transferLeadership());
    runtime.advance(Duration.ofMillis(200));

    assertThat(group.restore(reader, LogPoint.LATEST).index()).isGreaterThanOrEqualTo(last);
    assertThat(reader.snapshots()).hasSize(1);
  }

  @Test
  void twoLeadersThatBeginTheTimelineLeaveNoGap() throws IOException {
    ArchivedGroup group = start(3);
    Member old = group.leader();
    old.archiver().close();
    var lateObjects = Map.copyOf(store.objects);
    deleteAllButTheOrigin();
    group.write(5);
    runtime.join(old.node().transferLeadership());
    group.write(5);
    group.flush();
    lateObjects.forEach(store.objects::putIfAbsent);

    assertThat(reader.intervals()).hasSize(1);
  }

  /** The upload of the log has fallen behind a snapshot, and the compaction has ended just at this snapshot. */
  @Test
  void oldestEntryOfTheLogContinuesASnapshot() throws IOException {
    ArchivedGroup group = start(1);
    RaftNode<Long> node = group.leader().node();
    Runnable upload =
        () -> {
          Archiver archiver =
              Archiver.start(
                  node,
                  archive,
                  CONFIG,
                  () ->
                      Optional.of(
                          new Archiver.Target(FIRST, Archiver.Mode.BEGIN, Optional.empty())),
                  () -> Bytes.EMPTY);
          runtime.advance(Duration.ofSeconds(3));
          archiver.close();
        };
    group.leader().archiver().close();
    var behind = Map.copyOf(store.objects);
    store.objects.clear();
    group.write(5);
    upload.run();
    store.objects.keySet().removeIf(name -> name.startsWith("log/"));
    store.objects.putAll(behind);
    long oldest = group.write(1);
    runtime.join(node.takeSnapshot());
    group.write(3);
    assertThat(node.status().firstIndex()).isEqualTo(oldest);

    upload.run();

    assertThat(group.restore(reader, LogPoint.ofIndex(oldest + 1)).index()).isEqualTo(oldest + 1);
  }

  @Test
  void boundedTailOfTheLogBridgesOutageAndFailover() throws IOException {
    RaftConfig raft =
        RaftConfig.builder().snapshotEveryEntries(5).keepEntries(1).keepBytes(2000).build();
    var group = new ArchivedGroup(runtime, 3, archive, FIRST, CONFIG, raft);
    store.isDown = true;
    group.write(40);
    group.leader().archiver().close();
    runtime.join(group.leader().node().transferLeadership());
    store.isDown = false;
    group.write(4);
    group.flush();
    assertThat(reader.intervals()).hasSize(1);

    store.isDown = true;
    long last = group.write(100);
    for (Member member : group.members) {
      assertThat(last - member.node().status().firstIndex())
          .as("entries of 40 bytes")
          .isBetween(49L, 60L);
    }
  }

  @Test
  void formerLeaderUploadsItsLastEntriesIfItsSuccessorStops() throws IOException {
    ArchivedGroup group = start(3);
    long last = group.write(7);
    Member old = group.leader();
    group.members.stream()
        .filter(member -> !member.equals(old))
        .forEach(member -> member.archiver().close());
    runtime.join(old.node().transferLeadership());
    runtime.advance(SECOND.multipliedBy(2));

    assertThat(group.restore(reader, LogPoint.LATEST).index()).isGreaterThanOrEqualTo(last);
    assertThat(old.archiver().status().isActive()).isFalse();
  }

  @Test
  void lastSurvivorOpensTheArchiveWithoutQuorum() throws IOException {
    ArchivedGroup group = start(3);
    store.isDown = true;
    group.write(1);
    Member old = group.leader();
    runtime.join(old.node().transferLeadership());
    long last = group.write(30);
    assertThat(old.archiver().status().isActive()).isFalse();
    group.members.forEach(member -> group.network.isolate(member.node().status().self()));
    store.isDown = false;
    runtime.advance(SECOND.multipliedBy(3));

    assertThat(group.restore(reader, LogPoint.LATEST).index()).isEqualTo(last);
  }

  @Test
  void leaderThatCannotRecordItselfSaysSoAndUploadsBeforeItStops() throws IOException {
    ArchivedGroup group = start(3);
    group.hasStalledRegistry = true;
    runtime.join(group.leader().node().transferLeadership());
    long last = group.write(24);
    assertThat(group.leader().archiver().status().error().orElseThrow())
        .contains("can't record this leader");
    assertThat(reader.end().index()).isLessThan(last);
    group.flush();
    assertThat(group.restore(reader, LogPoint.LATEST).index()).isEqualTo(last);
  }

  @Test
  void leaderThatContinuesAfterItsLastUploadRecordsItself() throws IOException {
    ArchivedGroup group = start(3);
    group.hasStalledRegistry = true;
    runtime.join(group.leader().node().transferLeadership());
    group.write(8);
    group.flush();
    long term = group.leader().node().status().term();
    assertThat(archive.read(FIRST.id()).head().writer().term()).isLessThan(term);

    group.hasStalledRegistry = false;
    long last = group.write(8);
    group.flush();
    assertThat(archive.read(FIRST.id()).head().writer().term()).isEqualTo(term);
    assertThat(group.restore(reader, LogPoint.LATEST).index()).isEqualTo(last);
  }

  @Test
  void largeStateWithFewWritesIsCopiedRarely() throws IOException {
    var config = new ArchiverConfig(SECOND, SECOND, 400, Duration.ofDays(1), 2000);
    var group = new ArchivedGroup(runtime, 1, archive, FIRST, config);
    for (int i = 0; i < 6; i++) {
      runtime.advance(SECOND.multipliedBy(5));
      group.write(1);
    }
    assertThat(reader.snapshots()).hasSize(2);
  }

  @Test
  void leapInTimeDoesNotExpireTheArchive() throws IOException {
    var config = new ArchiverConfig(SECOND, SECOND, 1 << 20, SECOND.multipliedBy(40), 2000);
    var group = new ArchivedGroup(runtime, 1, archive, FIRST, config);
    LogPoint early = LogPoint.ofIndex(group.write(1));
    group.write(20);
    runtime.advance(Duration.ofMinutes(5));
    group.write(20);
    assertThat(group.restore(reader, early).index()).isEqualTo(early.index());
    group.write(80);
    assertThatThrownBy(() -> group.restore(reader, early)).hasMessageContaining("oldest snapshot");
  }

  @Test
  void idleGroupRecoversFromFailedDeletion() {
    var group = new ArchivedGroup(runtime, 1, archive, FIRST, CONFIG.withRetention(SECOND));
    store.refusesDeletes = true;
    group.write(150);
    group.flush();
    assertThat(group.leader().archiver().status().error()).isPresent();
    store.refusesDeletes = false;
    runtime.advance(Duration.ofMinutes(2));
    assertThat(group.leader().archiver().status().error()).isEmpty();
  }

  /** docs/store/backup-setup.md computes the monthly number of object store requests from this limit for one periodic check. */
  @Test
  void proofOfAnIdleGroupTakesAtMost16Listings() {
    var group = new ArchivedGroup(runtime, 1, archive, FIRST, CONFIG.withRetention(SECOND));
    group.write(150);
    runtime.advance(Duration.ofMinutes(1));
    store.listings = 0;
    runtime.advance(CONFIG.proofInterval());
    assertThat(store.listings).isBetween(1, 16);
  }

  @Test
  void overlappingSegmentsOfTwoLeadersAreHarmless() throws IOException {
    ArchivedGroup group = start(3);
    store.isDown = true;
    group.write(4);
    Member old = group.leader();
    group.network.isolate(old.node().status().self());
    runtime.advance(SECOND.multipliedBy(4));
    long last = group.write(4);
    store.isDown = false;
    runtime.advance(SECOND.multipliedBy(3));

    assertThat(old.archiver().status().restorable().index()).isEqualTo(5);
    assertThat(group.restore(reader, LogPoint.LATEST).index()).isEqualTo(last);
    assertThat(reader.intervals()).hasSize(1);
  }

  @Test
  void outageBeyondBufferAndLogContinuesWithSnapshot() throws IOException {
    ArchivedGroup group = start(1);
    store.isDown = true;
    long lost = group.write(100) - 10;
    runtime.join(group.leader().node().takeSnapshot());
    group.write(2);
    Archiver archiver = group.leader().archiver();
    assertThat(archiver.status().error().orElseThrow()).contains("stopped by the test");
    assertThat(archiver.status().lag()).isGreaterThan(SECOND.multipliedBy(20));
    store.isDown = false;
    long last = group.write(10);
    group.flush();

    assertThat(archiver.status().error()).isEmpty();
    assertThat(reader.intervals()).hasSize(2);
    assertThat(group.restore(reader, LogPoint.LATEST).index()).isEqualTo(last);
    assertThatThrownBy(() -> group.restore(reader, LogPoint.ofIndex(lost)))
        .hasMessageEndingWith(reader.intervals().get(0).last().toString());
  }

  @Test
  void partsOfASnapshotShareTheirRoundTrips() throws IOException {
    Set<Long> putTimes = new HashSet<>();
    store.beforePut = name -> travel(name, 100, putTimes);
    ArchivedGroup group = start(1);
    group.flush();
    Set<Long> getTimes = new HashSet<>();
    store.beforeGet = name -> travel(name, 100, getTimes);

    group.restore(archive.withReadAhead(runtime).readLatest(), LogPoint.LATEST);

    assertThat(putTimes).hasSize(1);
    assertThat(getTimes).as("the first of three parts shows the size of the others").hasSize(2);
  }

  @Test
  void partsDoNotCompeteForASlowLink() throws IOException {
    ArchivedGroup group = start(1);
    group.flush();
    Set<Long> getTimes = new HashSet<>();
    store.beforeGet = name -> travel(name, 15_000, getTimes);

    group.restore(archive.withReadAhead(runtime).readLatest(), LogPoint.LATEST);

    assertThat(getTimes).hasSize(3);
  }

  private void travel(String name, long millis, Set<Long> startTimes) {
    if (name.startsWith("parts/")) {
      startTimes.add(runtime.nanoTime());
      runtime.advance(Duration.ofMillis(millis));
    }
  }

  @Test
  void blockedSnapshotDelaysNeitherLogNorClose() throws IOException {
    ArchivedGroup group = start(1);
    Member leader = group.leader();
    List<Integer> openCaptures = new ArrayList<>();
    List<Long> written = new ArrayList<>();
    store.beforePut =
        name -> {
          if (name.startsWith("parts/") && name.endsWith("/0")) {
            written.add(group.write(8));
            runtime.advance(Duration.ofMillis(1100));
            openCaptures.add(leader.machine().openCaptures);
            leader.archiver().close();
            openCaptures.add(leader.machine().openCaptures);
          }
        };
    group.write(50);

    assertThat(openCaptures).containsExactly(1, 0);
    assertThat(written).containsExactly(group.restore(reader, LogPoint.LATEST).index());
    assertThat(reader.snapshots()).hasSize(1);
  }

  private void deleteAllButTheOrigin() {
    store.objects.keySet().removeIf(name -> !name.startsWith("origins/"));
  }

  @Test
  void deletedObjectsAreWrittenAgain() throws IOException {
    ArchivedGroup group = start(1);
    deleteAllButTheOrigin();
    long last = group.write(50);
    group.flush();
    assertThat(group.restore(reader, LogPoint.LATEST).index()).isEqualTo(last);
  }

  @Test
  void longLogCausesSnapshot() throws IOException {
    Duration day = Duration.ofDays(1);
    var config = new ArchiverConfig(SECOND.dividedBy(10), day, 1000, day, 2000);
    new ArchivedGroup(runtime, 1, archive, FIRST, config).write(40);
    assertThat(reader.snapshots()).hasSize(2);
  }

  @Test
  void retentionKeepsRecentMomentsAndTheEndOfEachTimeline() throws IOException {
    ArchiverConfig config = CONFIG.withRetention(SECOND.multipliedBy(20));
    ArchivedGroup old = new ArchivedGroup(runtime, 1, archive, FIRST, config);
    long end = old.write(60);
    old.flush();
    long before = runtime.currentTimeMillis();
    old.leader().archiver().close();
    runtime.advance(SECOND);
    String orphan = "parts/t2/0000000000000002-1/0";
    store.objects.put(orphan, Bytes.EMPTY);
    var group = new ArchivedGroup(runtime, 1, archive, FIRST.branch("t2", 1), config);
    runtime.join(group.leader().archiver().takeOver());
    group.write(80);
    for (int i = 0; i < 20; i++) {
      group.write(10);
      group.restore(archive.readLatest(), LogPoint.ofTime(runtime.currentTimeMillis() - 20_000));
    }

    assertThat(store.objects).doesNotContainKey(orphan);
    assertThat(archive.readLatest().snapshots()).hasSizeLessThanOrEqualTo(5);
    assertThat(archive.readLatest().segments(0).get(0).firstIndex()).isGreaterThan(40);
    assertThat(reader.snapshots()).hasSize(1);
    assertThat(old.restore(archive.readAt(before), LogPoint.LATEST).index()).isEqualTo(end);
  }

  @ParameterizedTest
  @CsvSource({"30, 40", "30, 160", "-30, 40", "-30, 160"})
  void wrongClockExpiresNothing(int errorDays, int writes) throws IOException {
    ArchivedGroup group = start(1);
    long first = group.write(1);
    group.write(100);
    group.clockError = Duration.ofDays(errorDays);
    group.write(writes);
    group.clockError = Duration.ZERO;
    group.write(160);
    group.flush();

    assertThat(reader.snapshots()).hasSizeGreaterThan(5);
    assertThat(group.restore(reader, LogPoint.ofIndex(first)).index()).isEqualTo(first);
  }

  @Test
  void anotherHistoryKeyOrLogIsRefused() {
    Archive encrypted = new Archive(store, Optional.of(Bytes.utf8("a".repeat(32))));
    ArchivedGroup group = new ArchivedGroup(runtime, 1, encrypted, FIRST, CONFIG);
    group.write(3);
    group.flush();

    group.leader().archiver().close();
    assertRefused(encrypted, Timeline.first("other"), "another cluster's history");
    assertRefused(encrypted, FIRST, "needs a new timeline");
    assertRefused(archive, FIRST.branch("t2", 1), "specify the key");
    assertRefused(
        new Archive(store, Optional.of(Bytes.utf8("b".repeat(32)))), FIRST, "another key");
  }

  private void assertRefused(Archive target, Timeline timeline, String reason) {
    Map<String, Bytes> before = Map.copyOf(store.objects);
    ArchivedGroup group = new ArchivedGroup(runtime, 1, target, timeline, CONFIG);
    group.write(12);
    runtime.join(group.leader().node().takeSnapshot());
    group.write(12);
    assertThat(group.leader().archiver().status().error().orElseThrow()).contains(reason);
    assertThat(store.objects).isEqualTo(before);
  }

  @Test
  void directoryListsInOrderAndLeavesNoEmptyDirectories(@TempDir Path dir) throws IOException {
    ObjectStore files = ObjectStore.directory(dir.resolve("archive"));
    assertThat(files.list("x/", "", "").names()).isEmpty();
    List<String> names = List.of("x/a-b/1", "x/a/1/1", "x/a/2", "x/a0");
    for (String name : names) {
      files.put(name, Bytes.utf8(name));
    }
    for (int i = 0; i < names.size(); i++) {
      assertThat(files.list("x/", names.get(i), "").names())
          .isEqualTo(names.subList(i + 1, names.size()));
    }
    assertThat(files.list("x/a/", "", "").names()).containsExactly("x/a/1/1", "x/a/2");
    for (String name : names) {
      assertThat(files.get(name)).contains(Bytes.utf8(name));
      files.delete(name);
      assertThat(files.get(name)).isEmpty();
    }
    assertThat(dir.resolve("archive")).isEmptyDirectory();
  }
}
