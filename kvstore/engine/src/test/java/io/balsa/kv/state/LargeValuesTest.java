package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.model.ResponseTooLargeException;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeRequest.SortTarget;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Small commands that affect many large values must not accumulate them on the heap. */
@Tag("slow")
final class LargeValuesTest {
  private static final int KEYS = 50;
  private static final int VALUE_BYTES = 1 << 20;
  private static final String LARGE = "v".repeat(VALUE_BYTES);

  /** Enough keys for their events to exceed the size limit, even with small values. */
  private static final int MANY_KEYS = 70_000;

  private static final long REPORTED_BYTES_MAX = 33 << 20;

  private final KvFixture kv = new KvFixture();
  private final RecordingListener listener = new RecordingListener();

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void batchWithLargeValuesIsReportedInParts() {
    fill();
    long before = kv.revision();
    List<Entry> commands = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      commands.add(
          entry(i + 1, KvCommand.newBuilder().setPut(KvFixture.putRequest(key(i), LARGE))));
    }
    assertThat(kv.machine.applyAll(commands, commands.get(KEYS - 1).id())).hasSize(KEYS);
    assertThat(listener.calls).isGreaterThan(2);
    assertThat(listener.largestCall).isLessThan(REPORTED_BYTES_MAX);
    assertThat(listener.revisions).hasSize(KEYS);
    assertThat(listener.through).isEqualTo(before + KEYS);
    assertThat(kv.revision()).isEqualTo(before + KEYS);
    assertThat(kv.machine.lastApplied()).isEqualTo(commands.get(KEYS - 1).id());
  }

  @Test
  void revisionWithTooLargeEventsIsReportedWithoutThem() {
    fillWithMany();
    long before = kv.revision();
    DeleteRangeRequest all =
        DeleteRangeRequest.newBuilder()
            .setKey(KvFixture.bytes("k"))
            .setRangeEnd(KvFixture.bytes("l"))
            .build();
    DeleteRangeResponse deleted =
        (DeleteRangeResponse) kv.apply(KvCommand.newBuilder().setDeleteRange(all));
    assertThat(deleted.getDeleted()).isEqualTo(MANY_KEYS);
    assertThat(deleted.getPrevKvsCount()).isZero();
    assertThat(listener.revisions).isEmpty();
    assertThat(listener.through).isEqualTo(before + 1);
    assertThat(
            Revisions.read(kv.machine.events(), before + 1, before + 1, false)
                .get(0)
                .events()
                .size())
        .isEqualTo(MANY_KEYS);
    assertThat(kv.value(key(0))).isEmpty();
  }

  @Test
  void largePrevKvIsOmittedFromReportAndReadFromHistory() {
    kv.machine.addListener(listener);
    kv.put("small", "before");
    kv.put("large", LARGE);
    kv.put("large", "after");
    kv.put("small", "after");
    assertThat(listener.withoutPrev).containsExactly(kv.revision() - 1, kv.revision());
    Event replaced = read(kv.revision() - 1, true).get(0);
    assertThat(replaced.getPrevKv().getValue().equals(KvFixture.bytes(LARGE))).isTrue();
  }

  @Test
  void firstKeyInSortedRangeNeedsMemoryForFewValues() {
    fill();
    RangeRequest oldest =
        RangeRequest.newBuilder()
            .setKey(KvFixture.bytes("k"))
            .setRangeEnd(KvFixture.bytes("l"))
            .setSortTarget(SortTarget.CREATE)
            .setSortOrder(RangeRequest.SortOrder.ASCEND)
            .setLimit(1)
            .build();
    try (ReadView view = kv.machine.view()) {
      RangeResponse response = view.range(oldest, ResultMemory.of(3 * VALUE_BYTES));
      assertThat(response.getKvs(0).getKey()).isEqualTo(KvFixture.bytes(key(0)));
      assertThat(response.getCount()).isEqualTo(KEYS);
      assertThat(response.getMore()).isTrue();
    }
  }

  /** The response must not decide whether a command takes effect, because members can have different heaps. */
  @Test
  void transactionTakesEffectEvenIfItsResponseIsTooLarge() {
    fill();
    kv.responseBytes = VALUE_BYTES;
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(KvFixture.bytes("k"))
            .setRangeEnd(KvFixture.bytes("l"))
            .build();
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestRange(all))
            .addSuccess(RequestOp.newBuilder().setRequestPut(KvFixture.putRequest("after", "1")))
            .build();
    EntryId id = new EntryId(kv.term, kv.machine.lastApplied().index() + 1);
    assertThat(kv.machine.apply(id, CommandCodec.encode(KvCommand.newBuilder().setTxn(txn))))
        .isEqualTo(new KvResult.ResponseDropped());
    assertThat(kv.value("after")).isEqualTo("1");
  }

  @Test
  void droppedResponseLeavesItsMemoryToTheNextCommand() {
    fill();
    kv.responseBytes = 2 * VALUE_BYTES;
    RangeRequest.Builder all = KeySpan.ofPrefix("k").range();
    assertThat(applyTogether(all.build(), all.setLimit(1).build()))
        .hasExactlyElementsOfTypes(KvResult.ResponseDropped.class, KvResult.Ok.class);
  }

  @Test
  void smallResponseNeedsNoFreeMemory() {
    fill();
    kv.responseBytes = 0;
    assertThat(applyTogether(KeySpan.ofPrefix("k").range().setLimit(1).setKeysOnly(true).build()))
        .hasExactlyElementsOfTypes(KvResult.Ok.class);
  }

  private List<KvResult> applyTogether(RangeRequest... ranges) {
    List<Entry> commands = new ArrayList<>();
    EntryId id = kv.machine.lastApplied();
    for (RangeRequest range : ranges) {
      id = new EntryId(kv.term, id.index() + 1);
      KvCommand.Builder command = KvCommand.newBuilder();
      command.getTxnBuilder().addSuccessBuilder().setRequestRange(range);
      commands.add(Entry.command(id, CommandCodec.encode(command)));
    }
    return kv.machine.applyAll(commands, id);
  }

  @Test
  void tooLargeResponseIsRejected() {
    fill();
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(KvFixture.bytes("k"))
            .setRangeEnd(KvFixture.bytes("l"))
            .build();
    try (ReadView view = kv.machine.view()) {
      int size = view.encodedRange(all, ResultMemory.UNLIMITED).size();
      assertThat(view.encodedRange(all, ResultMemory.of(size + 100)).size()).isEqualTo(size);
      RangeRequest sorted = all.toBuilder().setSortTarget(SortTarget.VERSION).build();
      assertThat(view.encodedRange(sorted, ResultMemory.of(size + 280 * KEYS)).size())
          .as("the memory of sorted keys is reserved once")
          .isEqualTo(size);
      assertThatExceptionOfType(ResponseTooLargeException.class)
          .isThrownBy(() -> view.encodedRange(all, ResultMemory.of(size / 2)));
    }
  }

  @Test
  void largeValueIsStoredOnce() {
    kv.put("large", LARGE);
    long rows =
        kv.machine.readRows((reader, state) -> {
          byte[] row = reader.get(Tables.latest(KvFixture.bytes("large")));
          return row == null ? -1L : row.length;
        });
    assertThat(rows).isEqualTo(VersionRow.HEADER_BYTES);
    assertThat(kv.value("large").equals(LARGE)).isTrue();
  }

  @Test
  void historyLimitIncludesPrevKvs() {
    fill();
    long from = kv.revision() + 1;
    for (int i = 0; i < KEYS; i++) {
      kv.put(key(i), "x");
    }
    // Assertions on single properties, because AssertJ would print the whole list with its large
    // values.
    List<Event> bounded = read(from, true);
    assertThat(bounded.size()).isEqualTo(3);
    assertThat(bounded.get(0).hasPrevKv()).isTrue();
    List<Event> bare = read(from, false);
    assertThat(bare.size()).isEqualTo(KEYS);
    assertThat(bare.get(0).hasPrevKv()).isFalse();
  }

  private List<Event> read(long from, boolean withPrev) {
    return kv.machine
        .events()
        .read(
            HistoryPosition.startOf(from),
            Long.MAX_VALUE,
            EventFilter.of(KeyRange.ALL, withPrev),
            KEYS,
            4 * VALUE_BYTES)
        .events();
  }

  private void fill() {
    for (int i = 0; i < KEYS; i++) {
      kv.put(key(i), LARGE);
    }
    kv.machine.addListener(listener);
  }

  /**
   * Writes keys that are too long for the version cache. The store then reads the replaced values, and the events contain them.
   */
  private void fillWithMany() {
    String small = "v".repeat(VersionRow.SMALL_VALUE_BYTES_MAX);
    for (int i = 0; i < MANY_KEYS; i++) {
      kv.put(key(i) + "k".repeat(300), small);
    }
    kv.machine.addListener(listener);
  }

  private static String key(int number) {
    return "k%05d".formatted(number);
  }

  private Entry entry(int after, KvCommand.Builder command) {
    EntryId id = new EntryId(kv.term, kv.machine.lastApplied().index() + after);
    return Entry.command(id, CommandCodec.encode(command));
  }

  /** Records the size of each call without retaining the events. */
  private static final class RecordingListener implements ApplyListener {
    private final List<Long> revisions = new ArrayList<>();
    private final List<Long> withoutPrev = new ArrayList<>();
    private int calls;
    private long largestCall;
    private long through;

    @Override
    public void onApplied(List<RevisionEvents> applied, long revision) {
      calls++;
      long bytes = 0;
      for (RevisionEvents events : applied) {
        revisions.add(events.revision());
        if (!events.omittedPrevKvs().stream().allMatch(HistoryPosition::isNone)) {
          withoutPrev.add(events.revision());
        }
        bytes += events.events().stream().mapToLong(Event::getSerializedSize).sum();
      }
      largestCall = Math.max(largestCall, bytes);
      through = revision;
    }
  }
}
