package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.history.HistoryCompactedException;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.range.EncodedPage;
import io.balsa.kv.state.range.EncodedRange;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Applies the same commands to a state machine and to the model, and compares everything observable. */
final class ModelRun implements ApplyListener {
  final KvModel model = new KvModel();
  final RandomCommands random;

  /** The log so far, with the model's result for each command. */
  final List<Entry> log = new ArrayList<>();

  final List<Object> outcomes = new ArrayList<>();
  private final TreeMap<Long, List<Event>> announced = new TreeMap<>();
  private KvStateMachine machine;
  private long term = 5;

  ModelRun(long seed, KvStateMachine machine) {
    this.random = new RandomCommands(seed);
    this.machine = machine;
    machine.addListener(this);
  }

  @Override
  public void onApplied(List<RevisionEvents> revisions, long revision) {
    assertThat(machine.events().currentRevision()).isEqualTo(revision);
    for (RevisionEvents events : revisions) {
      assertThat(announced.put(events.revision(), withPrevKvs(events))).isNull();
    }
    assertThat(announced.lastKey()).isEqualTo(revision);
  }

  /** Completes the events whose {@code prev_kv} was omitted, as the watch hub does. */
  private List<Event> withPrevKvs(RevisionEvents events) {
    List<Event> whole = new ArrayList<>();
    for (Event told : events.events()) {
      HistoryPosition omitted = events.omittedPrevKv(whole.size());
      whole.add(
          omitted.isNone()
              ? told
              : told.toBuilder().setPrevKv(machine.events().readVersion(omitted)).build());
    }
    return whole;
  }

  /** Continues with another state machine that has applied the same log. */
  void continueWith(KvStateMachine other) {
    machine = other;
    machine.addListener(this);
  }

  void applyBatch() {
    List<Entry> batch = new ArrayList<>();
    int from = log.size();
    for (int i = random.below(8); i >= 0; i--) {
      batch.add(nextEntry());
    }
    List<KvResult> results = machine.applyAll(batch, log.get(log.size() - 1).id());
    for (int i = 0; i < results.size(); i++) {
      assertThat(plain(results.get(i)))
          .as("result of %s", CommandCodec.decode(batch.get(i).payload()))
          .isEqualTo(outcomes.get(from + i));
    }
    assertThat(announced).isEqualTo(model.history);
    assertThat(machine.lastApplied()).isEqualTo(log.get(log.size() - 1).id());
  }

  private Entry nextEntry() {
    term += random.below(20) == 0 ? 1 : 0;
    KvCommand.Builder command =
        random.command(model.revision, model.compacted, term, model::grantIndex);
    Bytes encoded = CommandCodec.encode(command);
    outcomes.add(model.apply(command.build(), term, log.size() + 1));
    Entry entry = Entry.command(new EntryId(term, log.size() + 1), encoded);
    log.add(entry);
    return entry;
  }

  static Object plain(KvResult result) {
    assertThat(result)
        .as("the responses of this test are small")
        .isNotInstanceOf(KvResult.ResponseDropped.class);
    return result instanceof KvResult.Ok ok ? ok.response() : ((KvResult.Failed) result).error();
  }

  void compareReads() {
    try (ReadView view = machine.view()) {
      assertThat(view.currentRevision()).isEqualTo(model.revision);
      assertThat(view.compactedRevision()).isEqualTo(model.compacted);
      for (int i = 0; i < 8; i++) {
        RangeRequest request = random.range(model.revision);
        Object expected = model.range(request);
        assertThat(answer(() -> view.range(request))).as("%s", request).isEqualTo(expected);
        assertThat(answer(() -> decoded(view, request))).as("%s", request).isEqualTo(expected);
        comparePages(view, request);
      }
    }
  }

  /** Compares small pages with the whole range. */
  private void comparePages(ReadView view, RangeRequest request) {
    RangeRequest whole =
        RangeRequest.newBuilder()
            .setKey(request.getKey())
            .setRangeEnd(request.getRangeEnd())
            .setRevision(request.getRevision())
            .setKeysOnly(request.getKeysOnly())
            .build();
    if (!(model.range(whole) instanceof RangeResponse expected)) {
      return;
    }
    assertThat(view.count(whole)).as("%s", whole).isEqualTo(expected.getCount());
    List<ByteString> parts = new ArrayList<>();
    ByteString next = whole.getKey();
    while (next != null) {
      RangeRequest rest = whole.toBuilder().setKey(next).build();
      EncodedPage page = view.encodedPage(rest, 1 + random.below(9), 1 + random.below(200));
      parts.addAll(page.range().parts());
      next = page.next();
    }
    assertThat(parsed(parts).getKvsList()).as("%s", whole).isEqualTo(expected.getKvsList());
  }

  /** Decodes the encoded response as a client does. */
  static RangeResponse decoded(ReadView view, RangeRequest request) {
    EncodedRange encoded = view.encodedRange(request, ResultMemory.UNLIMITED);
    ResponseHeader header = ResponseHeader.newBuilder().setRevision(encoded.revision()).build();
    return parsed(encoded.withHeader(header).parts());
  }

  private static RangeResponse parsed(List<ByteString> parts) {
    try {
      return RangeResponse.parseFrom(ByteString.copyFrom(parts));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private static Object answer(Supplier<Object> read) {
    try {
      return read.get();
    } catch (KvException e) {
      return e.error();
    }
  }

  void compareLeases() {
    assertThat(machine.leases().all()).containsExactlyElementsOf(model.leases.values());
    for (long lease : model.leases.keySet()) {
      assertThat(machine.leases().keys(lease, ResultMemory.UNLIMITED))
          .containsExactlyElementsOf(model.keysOf(lease));
      assertThat(machine.leases().lookup(lease)).contains(model.leases.get(lease));
    }
  }

  void compareHistory() {
    ByteString key = random.key();
    ByteString end = random.end();
    long from = Math.max(1, model.revision - random.below(60));
    KeyRange range = new KeyRange(bytes(key), bytes(end));
    if (from < model.compacted) {
      long tooOld = from;
      assertThatExceptionOfType(HistoryCompactedException.class)
          .isThrownBy(() -> Revisions.read(machine.events(), tooOld, tooOld, true))
          .matches(e -> e.compactedRevision() == model.compacted);
      from = model.compacted;
    }
    TreeMap<Long, List<Event>> read = new TreeMap<>();
    HistoryPosition next = HistoryPosition.startOf(from);
    while (next.revision() <= model.revision) {
      HistoryBatch batch =
          machine
              .events()
              .read(next, Long.MAX_VALUE, EventFilter.of(range, true), 1 + random.below(8), 1200);
      for (Event event : batch.events()) {
        read.computeIfAbsent(event.getKv().getModRevision(), at -> new ArrayList<>()).add(event);
      }
      assertThat(RevisionEvents.sizeOf(batch.events()) <= 1200 || batch.events().size() == 1)
          .isTrue();
      assertThat(batch.next()).isGreaterThan(next);
      if (batch.next().isInsideRevision()) {
        assertThat(batch.next().revision()).isEqualTo(next.revision());
      }
      next = batch.next();
    }
    assertThat(read).as("from %d %s", from, range).isEqualTo(model.historyFrom(from, key, end));
  }

  private static Bytes bytes(ByteString string) {
    return Bytes.wrap(string.toByteArray());
  }
}
