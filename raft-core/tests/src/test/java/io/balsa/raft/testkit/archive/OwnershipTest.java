package io.balsa.raft.testkit.archive;

import static io.balsa.raft.testkit.archive.ArchivedGroup.CONFIG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which group may write an archive that several groups, or nodes with different settings, try to use. */
@Timeout(60)
@Tag("slow")
final class OwnershipTest {
  private static final Timeline FIRST = Timeline.first("t1");
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final MapStore store = new MapStore();
  private final Archive archive = new Archive(store, Optional.empty());
  private final MapStore productionsView = new MapStore(store);
  private final ArchivedGroup production =
      new ArchivedGroup(runtime, 3, new Archive(productionsView, Optional.empty()), FIRST, CONFIG);

  private ArchivedGroup restored() {
    return new ArchivedGroup(runtime, 1, archive, FIRST.branch("t2", 1), CONFIG);
  }

  private static String error(ArchivedGroup group) {
    return group.leader().archiver().status().error().orElse("");
  }

  @Test
  void rehearsalNeverTakesOverFromAnIdleOwnerEvenIfThatDiesLater() throws IOException {
    ArchivedGroup rehearsal = restored();
    rehearsal.write(4);
    runtime.advance(MINUTE);
    assertThat(error(production)).isEmpty();
    productionsView.isDown = true;
    runtime.advance(MINUTE.multipliedBy(5));
    assertThat(error(rehearsal)).contains("rehearsal");
    assertThat(archive.readLatest().id()).isEqualTo("t1");
  }

  @Test
  void successorIsArchivedAtOnceAndTakesOverAfterSilence() throws IOException {
    productionsView.isDown = true;
    ArchivedGroup successor = restored();
    long last = successor.write(4);
    successor.flush();
    assertThat(successor.restore(archive.read("t2"), LogPoint.LATEST).index()).isEqualTo(last);
    runtime.advance(MINUTE.multipliedBy(2));
    assertThatThrownBy(archive::readLatest).hasMessageContaining("t2 has begun");
    runtime.advance(MINUTE);
    assertThat(archive.readLatest().id()).isEqualTo("t2");
    assertThat(error(successor)).isEmpty();
  }

  @Test
  void ownerThatWasOnlySilentKeepsItsBackupUntilAnOperatorDecides() throws IOException {
    productionsView.isDown = true;
    ArchivedGroup rehearsal = restored();
    runtime.advance(MINUTE.multipliedBy(3));
    productionsView.isDown = false;
    long last = production.write(100);
    production.flush();
    assertThat(production.restore(archive.read("t1"), LogPoint.LATEST).index()).isEqualTo(last);
    assertThatThrownBy(archive::readLatest).hasMessageContaining("t1 has continued after t2");
    assertThat(List.of(error(production), error(rehearsal))).noneMatch(String::isEmpty);

    runtime.join(production.leader().archiver().takeOver());
    runtime.advance(MINUTE);
    assertThat(archive.readLatest().id()).isEqualTo("t1");
    assertThat(error(production)).isEmpty();
    assertThat(error(rehearsal)).contains("given the archive to timeline t1");
  }

  @Test
  void timeThatTwoOwnersContainMustNameOne() throws IOException {
    ArchivedGroup rehearsal = restored();
    long during = runtime.currentTimeMillis();
    production.write(8);
    runtime.join(rehearsal.leader().archiver().takeOver());
    rehearsal.flush();
    assertThatThrownBy(() -> archive.readAt(during)).hasMessageContaining("t1 and t2 both contain");
  }

  /**
   * A test restore must not take over the archive when the owner's head record vanishes. That can happen: rclone 1.73.3 loses the
   * old object if a put is cut off.
   */
  @Test
  void rehearsalStaysVoidIfTheOwnerLosesItsHead() throws IOException {
    ArchivedGroup rehearsal = restored();
    runtime.advance(MINUTE);
    productionsView.isDown = true;
    store.objects.remove("timelines/t1");
    runtime.advance(MINUTE.multipliedBy(5));
    assertThat(error(rehearsal)).contains("rehearsal");
    assertThat(archive.readLatest().id()).isEqualTo("t1");
  }

  @Test
  void lostClaimsNeverRevealAFormerOwner() throws IOException {
    ArchivedGroup successor = restored();
    runtime.join(successor.leader().archiver().takeOver());
    successor.flush();
    store.objects.keySet().removeIf(name -> name.startsWith("claims/") && name.endsWith("t2"));
    assertThatThrownBy(archive::readLatest).hasMessageContaining("t2 has lost its claim");
  }

  @Test
  void secondWriterOfATimelineIsNoticedByTheLeaderAndByReaders() throws IOException {
    MapStore other = new MapStore();
    new ArchivedGroup(runtime, 1, new Archive(other, Optional.empty()), FIRST, CONFIG).write(20);
    store.objects.putAll(other.objects.subMap("log/", "log0"));
    runtime.advance(MINUTE);
    assertThat(error(production)).contains("a copy of this cluster");
    assertThatThrownBy(() -> production.restore(archive.readLatest(), LogPoint.LATEST))
        .hasMessageContaining("written by two clusters");
  }

  /**
   * A copy of the cluster writes entries that the original has compacted without uploading them, so no entry or segment
   * contradicts the copy.
   */
  @Test
  void copyThatWritesOnlyIntoAGapIsNoticed() throws IOException {
    long common = production.write(4);
    production.flush();
    productionsView.isDown = true;
    compactAway(100);
    productionsView.isDown = false;
    production.write(4);
    production.flush();
    long gapStart = archive.read("t1").intervals().get(0).last().index();
    assertThat(gapStart).isGreaterThanOrEqualTo(common);

    store.objects.putAll(objectsOfACopy(gapStart, 8));
    runtime.advance(MINUTE);
    assertThat(error(production)).contains("a copy of this cluster");
    assertThat(archive.read("t1").intervals().get(0).last().index()).isEqualTo(gapStart);
  }

  @Test
  void leaderThatHasCompactedTheEndOfTheArchiveDoesNotContinueACopy() throws IOException {
    productionsView.isDown = true;
    MapStore other = new MapStore();
    ArchivedGroup copy =
        new ArchivedGroup(runtime, 1, new Archive(other, Optional.empty()), FIRST, CONFIG);
    copy.write(8);
    copy.flush();
    copy.leader().archiver().close();
    store.objects.clear();
    store.objects.putAll(other.objects);
    compactAway(40);
    runtime.join(production.leader().node().transferLeadership());
    runtime.advance(MINUTE);
    productionsView.isDown = false;
    runtime.advance(MINUTE);
    assertThat(error(production)).contains("needs a new timeline");
    assertThat(store.objects).isEqualTo(other.objects);
  }

  private void compactAway(int commands) {
    production.write(commands);
    production.members.forEach(member -> runtime.join(member.node().takeSnapshot()));
    production.write(2);
  }

  /** Runs a second group with the same timeline id, and returns the segments that it archives after the index, by name. */
  private Map<String, Bytes> objectsOfACopy(long afterIndex, int commands) throws IOException {
    MapStore other = new MapStore();
    Archive own = new Archive(other, Optional.empty());
    ArchivedGroup copy = new ArchivedGroup(runtime, 1, own, FIRST, CONFIG);
    copy.write((int) afterIndex - 1);
    copy.flush();
    copy.write(commands);
    copy.flush();
    return own.read("t1").segments(afterIndex).stream()
        .collect(
            Collectors.toMap(ArchivedObject::name, segment -> other.objects.get(segment.name())));
  }

  @Test
  void everyNodeComplainsWithinTwoMinutesIfProofsStop() {
    runtime.advance(MINUTE.multipliedBy(5));
    assertThat(production.members).allMatch(member -> member.archiver().status().error().isEmpty());
    production.leader().archiver().close();
    runtime.advance(CONFIG.proofAgeMax().plusSeconds(21));
    assertThat(production.members)
        .allSatisfy(member ->
            assertThat(member.archiver().status().error().orElseThrow())
                .contains("no leader has proven"));
  }

  @Test
  void idleLeaderReplacesLostObjects() throws IOException {
    long last = production.write(8);
    production.flush();
    store.objects.remove(archive.read("t1").segments(last - 1).get(0).name());
    runtime.advance(MINUTE);
    assertThat(production.restore(archive.readLatest(), LogPoint.LATEST).index()).isEqualTo(last);
  }

  /** rclone 1.73.3 stores the framing of the SDK's default checksums as content. */
  @Test
  void objectThatTheStoreHasChangedIsNotReportedAsArchived() {
    productionsView.damagesPuts = true;
    long last = production.write(8);
    runtime.advance(MINUTE);
    assertThat(production.leader().archiver().status().restorable().index()).isLessThan(last - 4);
    assertThat(error(production)).isNotEmpty();
  }

  /** SeaweedFS 4.18 repeats the key after which a listing should start, if the bucket has versions. */
  @Test
  void listingsEndEvenIfTheStoreRepeatsNamesOrPages() throws IOException {
    store.repeatsStart = true;
    long last = production.write(60);
    production.flush();
    assertThat(production.restore(archive.readLatest(), LogPoint.LATEST).index()).isEqualTo(last);
    store.ignoresTokens = true;
    assertThatThrownBy(() -> archive.read("t1").intervals())
        .hasMessageContaining("the object store");
  }
}
