package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.model.EntryId;
import java.time.Duration;
import java.util.List;

/** A state on the heap with helper methods for tests. */
public final class KvFixture implements AutoCloseable {
  public static final KvStateConfig CONFIG =
      StateConfigs.of(new CompactionConfig(1000, Duration.ZERO), 1 << 16, 1 << 20);

  public final HeapStore store = new HeapStore();
  public final KvStateMachine machine =
      KvStateMachine.on(
          store,
          CONFIG,
          new ApplyHooks(
              () -> ResultMemory.of(this.responseBytes),
              () -> 0,
              nanos -> {},
              (commands, through, nanos) -> {},
              ApplyHooks.HeapCheck.NONE));
  long responseBytes = CONFIG.limits().responseBytes();
  public long term = 3;

  public static ByteString bytes(String latin1) {
    return ByteString.copyFrom(latin1, java.nio.charset.StandardCharsets.ISO_8859_1);
  }

  public Object apply(KvCommand.Builder command) {
    EntryId id = new EntryId(term, machine.lastApplied().index() + 1);
    return ModelRun.plain(machine.apply(id, CommandCodec.encode(command)));
  }

  public KvError refused(KvCommand.Builder command) {
    return (KvError) apply(command);
  }

  static PutRequest.Builder putRequest(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
  }

  public PutResponse put(String key, String value) {
    return (PutResponse) apply(KvCommand.newBuilder().setPut(putRequest(key, value)));
  }

  public PutResponse put(String key, String value, long lease) {
    return (PutResponse)
        apply(KvCommand.newBuilder().setPut(putRequest(key, value).setLease(lease)));
  }

  public DeleteRangeResponse delete(String key) {
    return (DeleteRangeResponse)
        apply(
            KvCommand.newBuilder()
                .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key))));
  }

  TxnResponse txn(RequestOp... success) {
    return (TxnResponse) apply(KvCommand.newBuilder().setTxn(txnRequest(success)));
  }

  static TxnRequest txnRequest(RequestOp... success) {
    return TxnRequest.newBuilder().addAllSuccess(List.of(success)).build();
  }

  boolean holds(Compare.Builder compare) {
    TxnRequest.Builder txn = TxnRequest.newBuilder().addCompare(compare);
    return ((TxnResponse) apply(KvCommand.newBuilder().setTxn(txn))).getSucceeded();
  }

  static RequestOp putOp(String key, String value) {
    return RequestOp.newBuilder().setRequestPut(putRequest(key, value)).build();
  }

  static RequestOp deleteOp(String key, String end) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)))
        .build();
  }

  static RequestOp rangeOp(String key, long revision) {
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(bytes(key)).setRevision(revision))
        .build();
  }

  static RequestOp txnOp(TxnRequest txn) {
    return RequestOp.newBuilder().setRequestTxn(txn).build();
  }

  public Object compact(long revision) {
    return apply(
        KvCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(revision)));
  }

  public void compactCompletely(long revision) {
    var _ = compact(revision);
    while (machine.compactStep()) {
      if (machine.events().compactedRevision() != revision) {
        throw new AssertionError("compacted " + machine.events().compactedRevision());
      }
    }
    // Publishes a new snapshot, because readers of the previous one still see the removed rows.
    List<KvResult> none =
        machine.applyAll(List.of(), new EntryId(term, machine.lastApplied().index() + 1));
    if (!none.isEmpty()) {
      throw new AssertionError("results without commands: " + none);
    }
  }

  public Object grant(long id, long ttl) {
    return apply(
        KvCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl)));
  }

  public long revision() {
    return machine.events().currentRevision();
  }

  RangeResponse range(RangeRequest.Builder request) {
    try (ReadView view = machine.view()) {
      return view.range(request.build());
    }
  }

  /** The key at a revision, 0 for the current one; the default instance if the key didn't exist. */
  KeyValue get(String key, long revision) {
    RangeResponse response =
        range(RangeRequest.newBuilder().setKey(bytes(key)).setRevision(revision));
    return response.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : response.getKvs(0);
  }

  public String value(String key) {
    return get(key, 0).getValue().toString(java.nio.charset.StandardCharsets.ISO_8859_1);
  }

  /** The history as text in order, such as "3 put a=1" and "4 del a". */
  List<String> history(long from) {
    return Revisions.read(machine.events(), from, Long.MAX_VALUE, true).stream()
        .flatMap(revision -> revision.events().stream().map(event -> show(revision, event)))
        .toList();
  }

  private static String show(RevisionEvents revision, Event event) {
    String key = event.getKv().getKey().toStringUtf8();
    String prev = event.hasPrevKv() ? " was " + event.getPrevKv().getValue().toStringUtf8() : "";
    return event.getType() == Event.EventType.DELETE
        ? revision.revision() + " del " + key + prev
        : revision.revision()
            + " put "
            + key
            + "="
            + event.getKv().getValue().toStringUtf8()
            + prev;
  }

  /** Returns a lease's id and current grant index, by which a leader's command refers to it. */
  SeenLease.Builder seen(long id) {
    long grantIndex = machine.leases().lookup(id).map(LeaseRecord::grantIndex).orElse(0L);
    return SeenLease.newBuilder().setId(id).setGrantIndex(grantIndex);
  }

  @Override
  public void close() {
    machine.close();
  }
}
