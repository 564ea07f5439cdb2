package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.FollowedRevision;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.proto.etcd.Lease;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.EntryId;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standby cluster applies exactly the changes of the cluster that it follows. */
final class StandbyRulesTest {
  private final KvStateMachine machine = KvStateMachine.on(standbyStore(), KvFixture.CONFIG);

  private static HeapStore standbyStore() {
    HeapStore store = new HeapStore();
    StoreWrites writes = new StoreWrites();
    writes.put(Tables.STANDBY, at("a", 10).toByteArray());
    store.write(writes);
    return store;
  }

  @AfterEach
  void close() {
    machine.close();
  }

  @Test
  void revisionsAreAppliedOnceAndInOrder() {
    assertThat(follow(revision(2, 2, 1), revision(3, 2, 2))).isEqualTo(3L);
    assertThat(follow(revision(2, 2, 1), revision(3, 2, 2), revision(4, 2, 3))).isEqualTo(4L);
    assertThat(follow(revision(6, 2, 4))).isEqualTo(KvError.FUTURE_REVISION);
    assertThat(follow(revision(5, 2, 4), revision(7, 2, 5))).isEqualTo(KvError.FUTURE_REVISION);
    assertThat(machine.events().currentRevision()).isEqualTo(4);
  }

  @Test
  void followedHistoryHasSameChecksumAsOriginal() {
    try (KvFixture original = new KvFixture()) {
      List<FollowedRevision> revisions = new ArrayList<>();
      original.machine.addListener(
          new ApplyListener() {
            @Override
            public void onApplied(List<RevisionEvents> applied, long revision) {
              applied.forEach(next ->
                  revisions.add(
                      FollowedRevision.newBuilder()
                          .setRevision(next.revision())
                          .addAllEvents(next.events())
                          .build()));
            }
          });
      for (int i = 0; i < 100; i++) {
        var _ =
            i % 7 == 6
                ? original.delete("key" + i % 3)
                : original.txn(
                    KvFixture.putOp("key" + i % 3, "value" + i), KvFixture.putOp("other", "x"));
      }
      assertThat(follow(revisions.toArray(FollowedRevision[]::new)))
          .isEqualTo(original.machine.events().currentRevision());
      assertThat(machine.operations().puts()).isEqualTo(original.machine.operations().puts());
      assertThat(machine.operations().deletes()).isEqualTo(original.machine.operations().deletes());
      for (long at = 2; at <= machine.events().currentRevision(); at += 9) {
        assertThat(machine.hashKv(at)).isEqualTo(original.machine.hashKv(at));
      }
    }
  }

  @Test
  void clientsMayWriteOnlyAfterPromotion() {
    KvCommand.Builder put = KvCommand.newBuilder().setPut(KvFixture.putRequest("key", "value"));
    KvCommand.Builder grant =
        KvCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60));
    assertThat(apply(put)).isEqualTo(KvError.STANDBY);
    assertThat(apply(grant)).isEqualTo(KvError.STANDBY);
    assertThat(
            followed(
                FollowedChanges.newBuilder()
                    .addGrantedLeases(Lease.newBuilder().setID(7).setTTL(60).setRemainingTTL(3))
                    .addRevisions(revision(2, 2, 1))))
        .isEqualTo(2L);

    assertThat(followed(FollowedChanges.newBuilder().setPromoteAt(3)))
        .isEqualTo(KvError.FUTURE_REVISION);
    assertThat(followed(FollowedChanges.newBuilder().setPromoteAt(2))).isEqualTo(2L);
    assertThat(machine.leases().all())
        .containsExactly(new LeaseRecord(7, 60, 0, machine.lastApplied().index()));
    assertThat(apply(put)).isNotInstanceOf(KvError.class);
    assertThat(follow(revision(4, 2, 3))).isEqualTo(KvError.NOT_STANDBY);
  }

  /** A call that has timed out can reach the log after the calls that repeat it. */
  @Test
  void delayedRevocationSparesLeaseWithKeys() {
    FollowedRevision.Builder attach = revision(2, 2, 1).toBuilder();
    attach.getEventsBuilder(0).getKvBuilder().setLease(7);
    followed(
        FollowedChanges.newBuilder()
            .addGrantedLeases(Lease.newBuilder().setID(7).setTTL(60))
            .addGrantedLeases(Lease.newBuilder().setID(8).setTTL(60))
            .addRevisions(attach));
    followed(FollowedChanges.newBuilder().addRevokedLeases(7).addRevokedLeases(8));
    assertThat(machine.leases().all()).extracting(LeaseRecord::id).containsExactly(7L);
  }

  /** A source that was restored from an older backup sends events that contradict the standby's keys. */
  @Test
  void keyThatIsCreatedTwiceLeavesItsFirstLease() {
    FollowedRevision.Builder attach = revision(2, 2, 1).toBuilder();
    attach.getEventsBuilder(0).getKvBuilder().setLease(7);
    follow(attach.build(), revision(3, 3, 1));
    assertThat(machine.leases().keys(7, ResultMemory.UNLIMITED)).isEmpty();
  }

  @Test
  void transactionReadsKeyWhoseCreationWasNeverFollowed() {
    follow(piece(0, "other"), revision(3, 2, 2));
    followed(FollowedChanges.newBuilder().setPromoteAt(3));
    KvCommand.Builder command = KvCommand.newBuilder();
    command
        .getTxnBuilder()
        .addSuccess(KvFixture.putOp("other", "x"))
        .addSuccessBuilder()
        .getRequestRangeBuilder()
        .setKey(KvFixture.bytes("followed"))
        .setRevision(2);
    assertThat(apply(command)).isNotInstanceOf(KvError.class);
  }

  @Test
  void delayedUsersDoNotReplaceNewerOnes() {
    for (long revision : new long[] {9, 5}) {
      FollowedChanges.Builder changes = FollowedChanges.newBuilder();
      changes.getAuthBuilder().getSettingsBuilder().setRevision(revision);
      followed(changes);
    }
    assertThat(machine.auth().revision()).isEqualTo(9);
  }

  /** A standby must accept compactions, or the history of a long migration would fill its store. */
  @Test
  void historyCanBeCompacted() {
    assertThat(follow(revision(2, 2, 1), revision(3, 2, 2))).isEqualTo(3L);
    assertThat(
            apply(
                KvCommand.newBuilder()
                    .setCompaction(CompactionRequest.newBuilder().setRevision(3))))
        .isNotInstanceOf(KvError.class);
    assertThat(machine.events().compactedRevision()).isEqualTo(3);
    assertThat(follow(revision(4, 2, 3))).isEqualTo(4L);
  }

  @Test
  void archivedChangesMustContinueTheTimeline() {
    FollowedChanges.Builder grant =
        archived("a", 10, 11).addGrantedLeases(Lease.newBuilder().setID(7).setTTL(60));
    assertThat(followed(archived("b", 10, 11))).isEqualTo(KvError.OTHER_SOURCE);
    assertThat(followed(archived("a", 11, 12))).isEqualTo(KvError.OTHER_SOURCE);
    followed(grant);
    assertThat(machine.leases().all()).hasSize(1);
    followed(archived("a", 10, 12).addRevokedLeases(7));
    assertThat(followed(grant)).as("a delayed copy").isEqualTo(1L);
    assertThat(machine.leases().all()).isEmpty();
    assertThat(machine.standby()).contains(at("a", 12));

    follow(revision(2, 2, 1));
    assertThat(followed(archived("a", 12, 13)))
        .as("after a revision from elsewhere")
        .isEqualTo(KvError.OTHER_SOURCE);
  }

  @Test
  void revisionsOfASecondClusterAreRefused() {
    assertThat(followed(ofCluster(5).addRevisions(revision(2, 2, 1)))).isEqualTo(2L);
    assertThat(followed(ofCluster(6).addRevisions(revision(3, 2, 2))))
        .isEqualTo(KvError.OTHER_SOURCE);
  }

  private static FollowedChanges.Builder ofCluster(long id) {
    return FollowedChanges.newBuilder().setPosition(StandbyPosition.newBuilder().setClusterId(id));
  }

  @Test
  void laterPositionKeepsTheBumpBeyondAnotherTimeline() {
    followed(FollowedChanges.newBuilder().setPosition(at("a", 10).toBuilder().setSafeBump(77)));
    followed(archived("a", 10, 11));
    assertThat(machine.standby().orElseThrow().getSafeBump()).isEqualTo(77);
  }

  @Test
  void promotionRaisesRevisionOnce() {
    follow(revision(2, 2, 1), revision(3, 2, 2));
    FollowedChanges.Builder promotion = FollowedChanges.newBuilder();
    assertThat(followed(promotion.setPromoteBump(-1))).isEqualTo(KvError.FUTURE_REVISION);
    assertThat(followed(promotion.setPromoteBump(Long.MAX_VALUE)))
        .isEqualTo(KvError.FUTURE_REVISION);
    assertThat(followed(promotion.setPromoteBump(1000))).isEqualTo(1003L);
    assertThat(followed(promotion)).isEqualTo(KvError.NOT_STANDBY);
    assertThat(machine.events().compactedRevision()).isEqualTo(1003);

    int hash = machine.hashKv(0).hash();
    while (machine.compactStep()) {}
    assertThat(machine.compactionDone(1003)).isCompleted();
    assertThat(machine.hashKv(0).hash()).isEqualTo(hash);
  }

  @Test
  void overlappingPiecesBecomeVisibleTogether() {
    assertThat(stage(piece(0, "a", "stale"))).isEqualTo(1L);
    assertThat(stage(piece(0, "a", "b", "c"))).isEqualTo(1L);
    assertThat(stage(piece(2, "c", "d"))).isEqualTo(1L);
    assertThat(count(Tables.allLatest())).isZero();

    assertThat(follow(piece(3, "d", "e"))).isEqualTo(2L);
    assertThat(stage(piece(2, "c", "d"))).as("a delayed copy").isEqualTo(2L);
    assertThat(follow(piece(3, "d", "e"))).as("a delayed copy").isEqualTo(2L);

    List<Event> events = new ArrayList<>();
    machine.events().forEach(2, 2, EventFilter.ALL, events::add);
    assertThat(events).isEqualTo(piece(0, "a", "b", "c", "d", "e").getEventsList());
    assertThat(count(Tables.allStaged())).isZero();
  }

  @Test
  void pieceAfterGapIsRefused() {
    stage(piece(0, "a"));
    assertThat(stage(piece(2, "c"))).isEqualTo(KvError.FUTURE_REVISION);
    assertThat(follow(piece(2, "c"))).isEqualTo(KvError.FUTURE_REVISION);
    assertThat(follow(piece(-1, "c"))).isEqualTo(KvError.FUTURE_REVISION);
    assertThat(follow(piece(0))).isEqualTo(KvError.FUTURE_REVISION);
    assertThat(follow(piece(1))).isEqualTo(2L);
  }

  @Test
  void promotionDiscardsIncompleteRevision() {
    stage(piece(0, Collections.nCopies(10_000, "a").toArray(String[]::new)));
    assertThat(count(Tables.allStaged())).isEqualTo(10_000);
    assertThat(followed(FollowedChanges.newBuilder().setPromoteBump(10))).isEqualTo(11L);
    assertThat(count(Tables.allStaged())).isZero();
    assertThat(count(Tables.allLatest())).isZero();
  }

  @Test
  void restoreDiscardsIncompleteRevision(@TempDir Path dir) {
    try (OrderedStore store = KvFixture.CONFIG.openStore(dir)) {
      StoreWrites writes = new StoreWrites();
      writes.put(Tables.staged(2, 0), piece(0, "a").getEvents(0).toByteArray());
      store.write(writes);
      store.flush();
    }
    var cluster =
        new StateFiles.NewCluster(EntryId.ZERO, List.of(), new StateFiles.History.Continued());
    assertThat(StateFiles.startNewCluster(dir, KvFixture.CONFIG, cluster).revision()).isEqualTo(1);
    try (OrderedStore store = KvFixture.CONFIG.openStore(dir);
        StoreSnapshot rows = store.snapshot()) {
      assertThat(rows.get(Tables.staged(2, 0))).isNull();
    }
  }

  @Test
  void restoreClearsDeadlinesInSteps(@TempDir Path dir) {
    AtomicInteger steps = new AtomicInteger();
    HeapStore.Faults counting =
        new HeapStore.Faults() {
          @Override
          public boolean flushesEarly() {
            steps.incrementAndGet();
            return false;
          }
        };
    try (OrderedStore store =
        new HeapStore.Factory(Disk.ofSystemWithoutFlush(), counting)
            .open(dir, KvFixture.CONFIG.storeSettings())) {
      StoreWrites writes = new StoreWrites();
      for (long id = 1; id <= 100; id++) {
        byte[] prefix = Tables.allLeases().fromKey();
        byte[] key =
            ByteBuffer.allocate(prefix.length + Long.BYTES).put(prefix).putLong(id).array();
        writes.put(key, ByteBuffer.allocate(24).putLong(60).putLong(5000).array());
      }
      store.write(writes);
      try (StoreSnapshot rows = store.snapshot()) {
        LeaseTable.clearDeadlines(rows, store, 1000);
      }

      assertThat(steps).hasValueGreaterThan(10);
      try (StoreSnapshot rows = store.snapshot()) {
        assertThat(LeaseTable.all(rows)).hasSize(100).noneMatch(LeaseRecord::isCheckpointed);
      }
    }
  }

  private long count(Tables.Span span) {
    return machine.readRows((rows, state) -> rows.count(span.fromKey(), span.toKey()));
  }

  private Object stage(FollowedRevision piece) {
    return followed(FollowedChanges.newBuilder().addStaged(piece));
  }

  /** A part of revision 2 that creates keys. */
  private static FollowedRevision piece(int offset, String... keys) {
    FollowedRevision.Builder piece = FollowedRevision.newBuilder().setRevision(2).setOffset(offset);
    for (String key : keys) {
      piece
          .addEventsBuilder()
          .mergeFrom(revision(2, 2, 1).getEvents(0))
          .getKvBuilder()
          .setKey(KvFixture.bytes(key));
    }
    return piece.build();
  }

  private static StandbyPosition at(String timeline, long index) {
    return StandbyPosition.newBuilder().setTimeline(timeline).setIndex(index).build();
  }

  private static FollowedChanges.Builder archived(String timeline, long after, long through) {
    return FollowedChanges.newBuilder().setAfterIndex(after).setPosition(at(timeline, through));
  }

  private Object follow(FollowedRevision... revisions) {
    return followed(FollowedChanges.newBuilder().addAllRevisions(List.of(revisions)));
  }

  /** Applies changes of the followed cluster, and returns the new revision or the error. */
  private Object followed(FollowedChanges.Builder changes) {
    Object result = apply(KvCommand.newBuilder().setFollowedChanges(changes));
    return result instanceof KvError ? result : machine.events().currentRevision();
  }

  private Object apply(KvCommand.Builder command) {
    EntryId id = new EntryId(1, machine.lastApplied().index() + 1);
    return ModelRun.plain(machine.apply(id, CommandCodec.encode(command)));
  }

  /** A revision that puts one key. */
  private static FollowedRevision revision(long revision, long create, long version) {
    return FollowedRevision.newBuilder()
        .setRevision(revision)
        .addEvents(
            Event.newBuilder()
                .setKv(
                    KeyValue.newBuilder()
                        .setKey(KvFixture.bytes("followed"))
                        .setCreateRevision(create)
                        .setModRevision(revision)
                        .setVersion(version)))
        .build();
  }
}
