package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.bytes;
import static io.balsa.kv.state.KvFixture.putOp;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.auth.AuthCommandBuilders;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.LogTimes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RevisionStampsTest {
  private static final long HOUR = 3_600_000;

  private final KvFixture kv = new KvFixture();

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void changesKeepTheirStampsWhenTheFirstEventOfTheirRevisionIsCompacted() {
    apply(10, txn(putOp("a", "1"), putOp("b", "1")).setCertificateName("apiserver"));
    apply(20, txn(KvFixture.deleteOp("a", "")).setCaller(AuthCommandBuilders.caller("zoë", 1)));
    assertThat(stamps("a")).containsExactly(new Stamp(20, "zoë"), new Stamp(10, "apiserver"));
    apply(30, txn(putOp("a", "2")));
    kv.compactCompletely(kv.revision());
    assertThat(stamps("a")).containsExactly(new Stamp(30, ""));
    assertThat(stamps("b")).containsExactly(new Stamp(10, "apiserver"));
  }

  @Test
  void longNamesAreTruncatedAndChangeNeitherEventsNorHashKv() {
    apply(10, txn(putOp("a", "1")).setCertificateName("€".repeat(70_000)));
    assertThat(stamps("a").get(0).user()).isEqualTo("€".repeat(127) + "…");
    assertThat(kv.history(1)).containsExactly("2 put a=1");
    try (KvFixture plain = new KvFixture()) {
      plain.put("a", "1");
      assertThat(kv.machine.hashKv(0)).isEqualTo(plain.machine.hashKv(0));
    }
  }

  @Test
  void certificateNameGrantsNothing() {
    AuthCommandBuilders.rootAndEnable().forEach(kv::apply);
    assertThat(kv.refused(txn(putOp("a", "1")).setCertificateName("root")))
        .isEqualTo(KvError.USER_EMPTY);
  }

  @Test
  void timeMapsToTheLastRevisionUntilThenUnlessThatIsCompacted() {
    LongStream.of(10, 20, 20, 30, 40).forEach(time -> apply(time, txn(putOp("k" + time, ""))));
    assertThat(LongStream.of(9, 10, 19, 20, 39, 40, 99).mapToObj(this::revisionAt))
        .containsExactly(1L, 2L, 2L, 4L, 5L, 6L, 6L);
    kv.compactCompletely(5);
    assertThat(revisionAt(29)).isEqualTo(KvError.COMPACTED);
    assertThat(revisionAt(30)).isEqualTo(5L);
  }

  @ParameterizedTest
  @ValueSource(longs = {-2 * HOUR, 2 * HOUR, 1000 * HOUR})
  void onlyTheTimesDuringAWrongClockAreUnresolved(long error) {
    for (long revision = 2; revision <= 1000; revision++) {
      boolean isWrong = revision >= 400 && revision < 600;
      apply(3 * HOUR + 1000 * revision + (isWrong ? error : 0), txn(putOp("k", "")));
    }
    assertThat(
            LongStream.of(2, 398, 500, 600, 999)
                .mapToObj(second -> revisionAt(3 * HOUR + 1000 * second)))
        .containsExactly(2L, 398L, "399 to 600", 600L, 999L);
  }

  @Test
  void compactionDoesNotHideAClockThatWasBehind() {
    write(3 * HOUR, HOUR, HOUR + 1, 4 * HOUR);
    kv.compactCompletely(3);
    assertThat(revisionAt(3 * HOUR)).isEqualTo(KvError.COMPACTED);
  }

  @Test
  void compactedClockThatWasAheadLeavesLaterTimesResolved() {
    write(HOUR, 3 * HOUR, HOUR + 2, HOUR + 3, HOUR + 4, HOUR + 5);
    kv.compactCompletely(5);
    assertThat(revisionAt(HOUR + 4)).isEqualTo(6L);
  }

  @Test
  void idlePauseDoesNotMakeACompactedClockThatWasAheadLookRight() {
    write(HOUR, 3 * HOUR, 3 * HOUR + 10, 3 * HOUR + 20, HOUR + 30, 4 * HOUR);
    kv.compactCompletely(4);
    assertThat(revisionAt(3 * HOUR + 15)).isNotEqualTo(4L);
  }

  @Test
  void clockThatWasFarAheadDoesNotHideOneThatWasBehind() {
    write(3 * HOUR, 1000 * HOUR, HOUR, HOUR + 1, HOUR + 2, 4 * HOUR);
    kv.compactCompletely(5);
    assertThat(revisionAt(2 * HOUR)).isEqualTo(KvError.COMPACTED);
  }

  /** Writes one key at each time, from revision 2 on. */
  private void write(long... times) {
    LongStream.of(times).forEach(time -> apply(time, txn(putOp("k", ""))));
  }

  @Test
  void revisionsFromEtcdHaveNoStamp() {
    apply(10, txn(putOp("a", "1")).setFromEtcd(true).setCaller(AuthCommandBuilders.caller("u", 1)));
    apply(20, txn(putOp("a", "2")));
    assertThat(stamps("a")).containsExactly(new Stamp(20, ""), Stamp.NONE);
    assertThat(revisionAt(19)).isEqualTo(KvError.COMPACTED);
    assertThat(revisionAt(20)).isEqualTo(3L);
  }

  private static KvCommand.Builder txn(RequestOp... ops) {
    return KvCommand.newBuilder().setTxn(KvFixture.txnRequest(ops));
  }

  private void apply(long timeMillis, KvCommand.Builder command) {
    EntryId id = new EntryId(kv.term, kv.machine.lastApplied().index() + 1);
    Entry entry = Entry.command(id, CommandCodec.encode(command)).withTime(timeMillis);
    assertThat(kv.machine.applyAll(List.of(entry), id)).hasOnlyElementsOfType(KvResult.Ok.class);
  }

  private List<Stamp> stamps(String key) {
    try (ReadView view = kv.machine.view()) {
      return view.changes(bytes(key), 0, 10).stream()
          .map(change -> new Stamp(change.getUnixMs(), change.getUser()))
          .toList();
    }
  }

  private Object revisionAt(long timeMillis) {
    try (ReadView view = kv.machine.view()) {
      LogTimes.Span span = view.locate(timeMillis, 10 * HOUR);
      long before = span.before().map(LogPoint::index).orElse(1L);
      return span.isResolved() ? before : before + " to " + span.after().orElseThrow().index();
    } catch (KvException refusal) {
      return refusal.error();
    }
  }
}
