package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.deleteOp;
import static io.balsa.kv.state.KvFixture.putOp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.CompactionResponse;
import io.balsa.kv.state.history.HistoryCompactedException;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The rules of compaction. */
class CompactionRulesTest {
  private final ManualRuntime runtime = new ManualRuntime(1);
  private final KvFixture kv = new KvFixture();

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void compactionRejectsCompactedAndFutureRevisions() {
    assertThat(kv.compact(0)).isInstanceOf(CompactionResponse.class);
    assertThat(kv.compact(0)).isEqualTo(KvError.COMPACTED);
    assertThat(kv.compact(1)).isInstanceOf(CompactionResponse.class);
    assertThat(kv.compact(1)).isEqualTo(KvError.COMPACTED);
    assertThat(kv.compact(2)).isEqualTo(KvError.FUTURE_REVISION);
    assertThat(kv.revision()).isEqualTo(1);
  }

  @Test
  void readsBeforeCompactedRevisionFailImmediately() {
    kv.put("a", "2");
    kv.put("a", "3");
    kv.put("a", "4");
    kv.compact(3);
    assertThatThrownBy(() -> kv.get("a", 2))
        .isInstanceOf(KvException.class)
        .hasMessage(KvError.COMPACTED.text());
    assertThat(kv.get("a", 3).getVersion()).isEqualTo(2);
    assertThatThrownBy(() -> kv.history(2)).isInstanceOf(HistoryCompactedException.class);
    assertThat(kv.history(3)).containsExactly("3 put a=3", "4 put a=4 was 3");
    assertThatThrownBy(() -> kv.machine.hashKv(2)).isInstanceOf(KvException.class);
  }

  @Test
  void newestVersionAtCompactedRevisionIsKept() {
    kv.put("a", "2");
    kv.put("b", "3");
    kv.put("a", "4");
    kv.put("c", "5");
    kv.compactCompletely(5);
    assertThat(kv.get("a", 5).getValue().toStringUtf8()).isEqualTo("4");
    assertThat(kv.get("b", 5).getValue().toStringUtf8()).isEqualTo("3");
    assertThat(rows('L')).isEqualTo(3);
  }

  @Test
  void deletionAtCompactedRevisionIsKeptUntilNextCompaction() {
    kv.put("a", "2");
    kv.delete("a");
    kv.put("b", "4");
    kv.compactCompletely(3);
    assertThat(kv.history(3)).containsExactly("3 del a", "4 put b=4");
    assertThat(rows('L')).isEqualTo(2);
    assertThat(rows('I')).isEqualTo(1);
    kv.compactCompletely(4);
    assertThat(kv.history(4)).containsExactly("4 put b=4");
    assertThat(rows('L')).isEqualTo(1);
    assertThat(rows('I')).isZero();
  }

  @Test
  void eventsOfCompactedRevisionAreKeptTogether() {
    kv.put("a", "2");
    kv.txn(deleteOp("a", "\0"), putOp("a", "3"), putOp("b", "3"), deleteOp("b", ""));
    kv.compactCompletely(3);
    assertThat(kv.history(3)).containsExactly("3 del a", "3 put a=3", "3 put b=3", "3 del b");
    kv.put("b", "4");
    kv.compactCompletely(4);
    assertThat(rows('L')).isEqualTo(2);
    assertThat(kv.get("a", 4).getValue().toStringUtf8()).isEqualTo("3");
  }

  @Test
  void revisionSurvivesRemovalOfAllHistory() {
    kv.put("a", "2");
    kv.delete("a");
    kv.txn(putOp("b", "4"));
    kv.delete("b");
    kv.compactCompletely(5);
    kv.machine.flush();
    try (KvStateMachine restarted = KvStateMachine.on(kv.store.afterCrash(), KvFixture.CONFIG)) {
      assertThat(restarted.events().currentRevision()).isEqualTo(5);
      assertThat(restarted.events().compactedRevision()).isEqualTo(5);
    }
  }

  @Test
  void unfinishedCompactionContinuesAfterRestart() {
    for (int i = 0; i < 3_000; i++) {
      kv.put("a", "v" + i);
    }
    kv.compact(3_001);
    assertThat(kv.machine.compactStep()).isTrue();
    assertThat(rows('L')).isBetween(1_000, 2_100);
    kv.machine.flush();
    try (KvStateMachine restarted =
        KvStateMachine.on(kv.store.afterCrash(), KvStateConfig.DEFAULT)) {
      BackgroundCompaction.start(runtime, restarted);
      runtime.advance(Duration.ofMinutes(1));
      assertThat(restarted.compactionDone(3_001)).isCompleted();
      assertThat(restarted.hashKv(0)).isEqualTo(kv.machine.hashKv(0));
    }
  }

  @Test
  void newerCompactionRescansLastRevisionOfPausedOne() {
    for (int i = 0; i < 600; i++) {
      kv.put("k" + i, "v");
    }
    kv.txn(KvFixture.deleteOp("k", "l"));
    kv.put("z", "v");
    kv.compact(602);
    assertThat(kv.machine.compactStep()).isTrue();
    kv.compactCompletely(603);
    assertThat(rows('L')).isEqualTo(1);
    assertThat(rows('I')).isZero();
  }

  @Test
  void compactionDoneCompletesWhenHistoryIsRemoved() {
    kv.put("a", "2");
    kv.put("a", "3");
    CompletableFuture<Void> two = kv.machine.compactionDone(2);
    CompletableFuture<Void> three = kv.machine.compactionDone(3);
    kv.compactCompletely(2);
    assertThat(two).isCompleted();
    assertThat(three).isNotDone();
    assertThat(kv.machine.compactionDone(1)).isCompleted();
    kv.machine.close();
    assertThat(three).isCompletedExceptionally();
    assertThatThrownBy(three::join).hasCauseInstanceOf(NodeStoppedException.class);
  }

  private int rows(char table) {
    int count = 0;
    byte[] from = {(byte) table};
    byte[] to = {(byte) (table + 1)};
    try (StoreSnapshot snapshot = kv.store.snapshot();
        StoreCursor cursor = snapshot.cursor(from, to, Direction.UP)) {
      while (cursor.next()) {
        count++;
      }
    }
    return count;
  }
}
