package io.balsa.raft.protocol.replication;

import static io.balsa.raft.protocol.replication.Progress.Mode.PROBE;
import static io.balsa.raft.protocol.replication.Progress.Mode.REPLICATE;
import static io.balsa.raft.protocol.replication.Progress.Mode.SNAPSHOT;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProgressTest {

  private static InflightWindow window(int appendsMax) {
    return new InflightWindow(appendsMax, 1_000);
  }

  private static Progress replicatingFrom(long matchIndex, int inflightAppendsMax) {
    Progress progress = new Progress(matchIndex + 1, window(inflightAppendsMax), 0);
    progress.onAppendSent(matchIndex, 0, 0);
    progress.onAccepted(matchIndex);
    assertThat(progress.mode()).isEqualTo(REPLICATE);
    return progress;
  }

  @Test
  void lossOfLogIsNoContact() {
    Progress progress = replicatingFrom(10, 4);
    progress.onContact(7);
    assertThat(progress.restarted(1).lastContactAt()).isEqualTo(7);
  }

  @Test
  void lossOfLogKeepsTheTimeOfTheReturn() {
    Progress progress = replicatingFrom(10, 4);
    progress.onUnreachable();
    progress.onContact(7);
    assertThat(progress.restarted(1).wasUnreachableAfter(6)).isTrue();
    assertThat(progress.restarted(1).wasUnreachableAfter(7)).isFalse();
  }

  @Test
  void suspectedLossOfLogDoesntEndRecovery() {
    Progress progress = replicatingFrom(10, 4);
    progress.awaitSnapshot();
    progress.onSnapshotSent(20);
    assertThat(progress.restarted(21).isRecovering()).isTrue();
  }

  @Test
  void newFollowerIsProbedOnceUntilItResponds() {
    Progress progress = new Progress(11, window(4), 0);
    assertThat(progress.isPaused()).isFalse();
    progress.onAppendSent(12, 0, 0);
    assertThat(progress.isPaused()).isTrue();
    assertThat(progress.nextIndex()).as("advances only after a match").isEqualTo(11);
    progress.resumeProbing();
    assertThat(progress.isPaused()).as("after a heartbeat response").isFalse();
  }

  /** An acknowledgement of an entry that was already acknowledged doesn't answer the probe, because it may be an old duplicate. */
  @Test
  void oldAcknowledgementDoesNotCompleteProbe() {
    Progress progress = replicatingFrom(10, 4);
    progress.onAppendSent(14, 0, 0);
    progress.onUnreachable();
    progress.onAccepted(10);
    assertThat(progress.mode()).as("before the probe was sent").isEqualTo(PROBE);
    progress.onAppendSent(12, 0, 0);
    progress.onAccepted(10);
    assertThat(progress.isPaused()).as("the probe carries 11 and 12").isTrue();
    progress.onAccepted(11);
    assertThat(progress.mode()).as("part of the probe was accepted").isEqualTo(REPLICATE);
  }

  /** An empty probe only checks that the follower has the previous entry. */
  @Test
  void emptyProbeIsCompletedByPreviousEntry() {
    Progress progress = new Progress(11, window(4), 0);
    progress.onAppendSent(10, 0, 0);
    progress.onAccepted(10);
    assertThat(progress.mode()).isEqualTo(REPLICATE);
  }

  @Test
  void matchStartsPipeliningUntilWindowIsFull() {
    Progress progress = replicatingFrom(10, 2);
    progress.onAppendSent(12, 0, 0);
    progress.onAppendSent(14, 0, 0);
    assertThat(progress.nextIndex()).isEqualTo(15);
    assertThat(progress.isPaused()).isTrue();
    progress.onAccepted(12);
    assertThat(progress.isPaused()).isFalse();
  }

  @Test
  void windowIsLimitedByBytesAndAppends() {
    Progress progress = replicatingFrom(10, 4);
    progress.onAppendSent(12, 400, 0);
    progress.onAppendSent(13, 599, 0);
    assertThat(progress.isPaused()).isFalse();
    progress.onAppendSent(14, 5_000, 0);
    assertThat(progress.isPaused()).as("the append that exceeds the limit is still sent").isTrue();
    progress.onAccepted(13);
    assertThat(progress.isPaused()).isTrue();
    progress.onAccepted(14);
    assertThat(progress.isPaused()).isFalse();
  }

  @Test
  void unreachableFollowerFreesWindow() {
    Progress progress = replicatingFrom(10, 4);
    progress.onAppendSent(12, 5_000, 0);
    progress.onUnreachable();
    progress.onAppendSent(12, 5_000, 0);
    progress.onAccepted(12);
    assertThat(progress.mode()).isEqualTo(REPLICATE);
    assertThat(progress.isPaused()).isFalse();
  }

  /** The match index never decreases, even if acknowledgements arrive out of order (trap L7). */
  @Test
  void reorderedAcknowledgementDoesNotLowerMatchIndex() {
    Progress progress = replicatingFrom(10, 8);
    progress.onAppendSent(14, 0, 0);
    progress.onAccepted(14);
    progress.onAccepted(12);
    assertThat(progress.matchIndex()).isEqualTo(14);
    assertThat(progress.nextIndex()).isEqualTo(15);
  }

  /** A rejection of an entry that was acknowledged since then is stale. */
  @Test
  void staleRejectionIsIgnored() {
    Progress progress = replicatingFrom(10, 8);
    progress.onRejected(9, 3);
    assertThat(progress.mode()).isEqualTo(REPLICATE);
    progress.onRejected(12, 3);
    assertThat(progress.mode()).as("an append after the match was lost").isEqualTo(PROBE);
    assertThat(progress.nextIndex()).isEqualTo(11);
  }

  @Test
  void rejectedProbeMovesNextIndexBackToHint() {
    Progress progress = new Progress(101, window(4), 0);
    progress.onAppendSent(105, 0, 0);
    progress.onRejected(77, 5);
    assertThat(progress.nextIndex()).as("a response to another probe").isEqualTo(101);
    progress.onRejected(100, 40);
    assertThat(progress.nextIndex()).isEqualTo(41);
    assertThat(progress.isPaused()).isFalse();
    progress.onRejected(40, 60);
    assertThat(progress.nextIndex()).as("a hint never moves it forward").isEqualTo(40);
  }

  /** Trap L20: the follower leaves the snapshot state whether the transfer succeeded or failed. */
  @Test
  void followerResumesAfterSnapshotSucceedsOrFails() {
    Progress sent = replicatingFrom(10, 4);
    sent.awaitSnapshot();
    assertThat(sent.isPaused()).isTrue();
    sent.onSnapshotSent(50);
    assertThat(sent.mode()).isEqualTo(PROBE);
    assertThat(sent.nextIndex()).isEqualTo(51);

    Progress failed = replicatingFrom(10, 4);
    failed.awaitSnapshot();
    failed.onSnapshotFailed();
    assertThat(failed.isPaused()).as("until a heartbeat response").isTrue();
    failed.resumeProbing();
    assertThat(failed.isPaused()).isFalse();
    assertThat(failed.nextIndex()).isEqualTo(11);
  }

  @Test
  void lateSnapshotReportIsIgnored() {
    Progress progress = replicatingFrom(60, 4);
    progress.onSnapshotSent(50);
    progress.onSnapshotFailed();
    assertThat(progress.mode()).isEqualTo(REPLICATE);
    assertThat(progress.nextIndex()).isEqualTo(61);
  }

  @Test
  void unreachableFollowerIsProbedAgain() {
    Progress progress = replicatingFrom(10, 4);
    progress.onAppendSent(14, 0, 0);
    progress.onUnreachable();
    assertThat(progress.mode()).isEqualTo(PROBE);
    assertThat(progress.nextIndex()).isEqualTo(11);
    progress.awaitSnapshot();
    progress.onUnreachable();
    assertThat(progress.mode()).isEqualTo(SNAPSHOT);
  }
}
