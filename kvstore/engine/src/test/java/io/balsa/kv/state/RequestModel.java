package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.CompactionResponse;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.ResponseOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** A reference model of the KV service's requests. It shares only the protobuf messages with the store. */
public final class RequestModel {

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final Keys keys;
  private final long revision;
  private final long compacted;
  private final LongPredicate hasLease;
  private final List<Event> events = new ArrayList<>();

  /** The keys that the request has changed so far. A deleted key has the version 0. */
  private final NavigableMap<ByteString, KeyValue> changed = new TreeMap<>(ORDER);

  /** The keys of all revisions. */
  public interface Keys {
    /** Returns the keys of a range in ascending order. */
    List<KeyValue> range(ByteString key, ByteString end, long revision);
  }

  /**
   * @param result the response, whose header contains only the revision, or a {@link KvError}
   * @param events the next revision; empty if the request changes no key
   */
  public record Outcome(Object result, List<Event> events) {}

  private RequestModel(Keys keys, long revision, long compacted, LongPredicate hasLease) {
    this.keys = keys;
    this.revision = revision;
    this.compacted = compacted;
    this.hasLease = hasLease;
  }

  /** Returns what a range, put, delete, transaction or compaction does to a store at this revision. */
  public static Outcome evaluate(
      Message request, Keys keys, long revision, long compacted, LongPredicate hasLease) {
    RequestModel model = new RequestModel(keys, revision, compacted, hasLease);
    try {
      return new Outcome(model.respond(request), model.events);
    } catch (KvException e) {
      return new Outcome(e.error(), List.of());
    }
  }

  private Message respond(Message request) {
    if (request instanceof RangeRequest range) {
      ensureReadable(range.getRevision());
      return range(range);
    } else if (request instanceof PutRequest put) {
      check(RequestOp.newBuilder().setRequestPut(put).build());
      return put(put);
    } else if (request instanceof DeleteRangeRequest delete) {
      return delete(delete);
    } else if (request instanceof TxnRequest txn) {
      checkAll(branch(txn));
      return txn(txn).setHeader(header()).build();
    }
    long target = ((CompactionRequest) request).getRevision();
    refuseIf(target <= compacted, KvError.COMPACTED);
    refuseIf(target > revision, KvError.FUTURE_REVISION);
    return CompactionResponse.newBuilder().setHeader(header()).build();
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder()
        .setRevision(events.isEmpty() ? revision : revision + 1)
        .build();
  }

  /** Returns a range with the request's own changes. */
  private List<KeyValue> current(ByteString key, ByteString end) {
    List<KeyValue> stored = keys.range(key, end, revision);
    NavigableMap<ByteString, KeyValue> merged = new TreeMap<>(within(changed, key, end));
    if (merged.isEmpty()) {
      return stored;
    }
    stored.forEach(kv -> merged.putIfAbsent(kv.getKey(), kv));
    return merged.values().stream().filter(kv -> kv.getVersion() > 0).toList();
  }

  private @Nullable KeyValue before(ByteString key) {
    return first(keys.range(key, ByteString.EMPTY, revision));
  }

  private static @Nullable KeyValue first(List<KeyValue> found) {
    return found.isEmpty() ? null : found.get(0);
  }

  private void write(Event event) {
    events.add(event);
    changed.put(event.getKv().getKey(), event.getKv());
  }

  private PutResponse put(PutRequest request) {
    KeyValue old = first(current(request.getKey(), ByteString.EMPTY));
    refuseIf(
        old == null && (request.getIgnoreValue() || request.getIgnoreLease()),
        KvError.KEY_NOT_FOUND);
    KeyValue.Builder written = KeyValue.newBuilder().setKey(request.getKey());
    written.setModRevision(revision + 1).setVersion(old == null ? 1 : old.getVersion() + 1);
    written.setCreateRevision(old == null ? revision + 1 : old.getCreateRevision());
    written.setValue(old != null && request.getIgnoreValue() ? old.getValue() : request.getValue());
    written.setLease(old != null && request.getIgnoreLease() ? old.getLease() : request.getLease());
    Event.Builder event = Event.newBuilder().setKv(written);
    PutResponse.Builder response = PutResponse.newBuilder();
    if (old != null) {
      if (old.getCreateRevision() <= revision) {
        event.setPrevKv(before(request.getKey()));
      }
      if (request.getPrevKv()) {
        response.setPrevKv(old);
      }
    }
    write(event.build());
    return response.setHeader(header()).build();
  }

  private DeleteRangeResponse delete(DeleteRangeRequest request) {
    DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
    for (KeyValue kv : current(request.getKey(), request.getRangeEnd())) {
      remove(kv);
      response.setDeleted(response.getDeleted() + 1);
      if (request.getPrevKv()) {
        response.addPrevKvs(kv);
      }
    }
    return response.setHeader(header()).build();
  }

  private void remove(KeyValue kv) {
    KeyValue.Builder gone = KeyValue.newBuilder().setKey(kv.getKey()).setModRevision(revision + 1);
    Event.Builder event = Event.newBuilder().setType(Event.EventType.DELETE).setKv(gone);
    KeyValue before = before(kv.getKey());
    if (before != null) {
      event.setPrevKv(before);
    }
    write(event.build());
  }

  public static boolean contains(ByteString candidate, ByteString key, ByteString end) {
    if (end.isEmpty()) {
      return candidate.equals(key);
    }
    boolean open = end.size() == 1 && end.byteAt(0) == 0;
    return ORDER.compare(candidate, key) >= 0 && (open || ORDER.compare(candidate, end) < 0);
  }

  /** Returns the part of a map that a request's range selects. */
  public static <V> NavigableMap<ByteString, V> within(
      NavigableMap<ByteString, V> map, ByteString key, ByteString end) {
    if (end.equals(KeySpan.ZERO)) {
      return map.tailMap(key, true);
    }
    return map.subMap(key, true, ORDER.compare(key, end) < 0 ? end : key, end.isEmpty());
  }

  static void refuseIf(boolean wrong, KvError error) {
    if (wrong) {
      throw error.exception();
    }
  }

  /** Selects a branch. Compares always read the state before the command. */
  private List<RequestOp> branch(TxnRequest txn) {
    return succeeds(txn) ? txn.getSuccessList() : txn.getFailureList();
  }

  private boolean succeeds(TxnRequest txn) {
    return txn.getCompareList().stream().allMatch(this::holds);
  }

  private boolean holds(Compare compare) {
    List<KeyValue> found = keys.range(compare.getKey(), compare.getRangeEnd(), revision);
    if (found.isEmpty()) {
      boolean ofValue = compare.getTarget() == Compare.CompareTarget.VALUE;
      return !ofValue && holds(compare, KeyValue.getDefaultInstance());
    }
    return found.stream().allMatch(kv -> holds(compare, kv));
  }

  private static boolean holds(Compare compare, KeyValue kv) {
    int order =
        switch (compare.getTarget()) {
          case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
          case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
          case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
          case VALUE -> ORDER.compare(kv.getValue(), compare.getValue());
          case LEASE -> Long.compare(kv.getLease(), compare.getLease());
          case UNRECOGNIZED -> 0;
        };
    return switch (compare.getResult()) {
      case EQUAL -> order == 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case NOT_EQUAL -> order != 0;
      case UNRECOGNIZED -> true;
    };
  }

  private void checkAll(List<RequestOp> ops) {
    ops.forEach(this::check);
  }

  private void check(RequestOp op) {
    switch (op.getRequestCase()) {
      case REQUEST_RANGE -> {
        long at = op.getRequestRange().getRevision();
        ensureReadable(at);
        refuseIf(at < 0 && at < compacted, KvError.COMPACTED);
      }
      case REQUEST_PUT -> {
        PutRequest put = op.getRequestPut();
        checkFields(put);
        checkLease(put);
        boolean missing = before(put.getKey()) == null;
        refuseIf(missing && (put.getIgnoreValue() || put.getIgnoreLease()), KvError.KEY_NOT_FOUND);
      }
      case REQUEST_DELETE_RANGE -> {}
      case REQUEST_TXN -> checkAll(branch(op.getRequestTxn()));
      case REQUEST_NOT_SET -> throw KvError.KEY_NOT_FOUND.exception();
    }
  }

  private static void checkFields(PutRequest put) {
    refuseIf(put.getIgnoreValue() && !put.getValue().isEmpty(), KvError.VALUE_PROVIDED);
    refuseIf(put.getIgnoreLease() && put.getLease() != 0, KvError.LEASE_PROVIDED);
  }

  private void checkLease(PutRequest put) {
    refuseIf(put.getLease() != 0 && !hasLease.test(put.getLease()), KvError.LEASE_NOT_FOUND);
  }

  private void ensureReadable(long at) {
    refuseIf(at > revision, KvError.FUTURE_REVISION);
    refuseIf(at > 0 && at < compacted, KvError.COMPACTED);
  }

  private TxnResponse.Builder txn(TxnRequest txn) {
    TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(succeeds(txn));
    response.setHeader(ResponseHeader.getDefaultInstance());
    for (RequestOp op : branch(txn)) {
      ResponseOp.Builder done = response.addResponsesBuilder();
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> done.setResponseRange(range(op.getRequestRange()));
        case REQUEST_PUT -> done.setResponsePut(put(op.getRequestPut()));
        case REQUEST_DELETE_RANGE ->
            done.setResponseDeleteRange(delete(op.getRequestDeleteRange()));
        case REQUEST_TXN -> done.setResponseTxn(txn(op.getRequestTxn()));
        case REQUEST_NOT_SET -> throw new IllegalStateException("rejected by check()");
      }
    }
    return response;
  }

  private RangeResponse range(RangeRequest request) {
    List<KeyValue> found =
        request.getRevision() > 0
            ? keys.range(request.getKey(), request.getRangeEnd(), request.getRevision())
            : current(request.getKey(), request.getRangeEnd());
    RangeResponse.Builder response =
        RangeResponse.newBuilder().setHeader(header()).setCount(found.size());
    if (request.getCountOnly()) {
      return response.build();
    }
    List<KeyValue> passed = new ArrayList<>(found);
    passed.removeIf(kv ->
        outside(kv.getModRevision(), request.getMinModRevision(), request.getMaxModRevision()));
    passed.removeIf(kv ->
        outside(
            kv.getCreateRevision(),
            request.getMinCreateRevision(),
            request.getMaxCreateRevision()));
    long limit = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    boolean filtered =
        request.getMinModRevision() != 0
            || request.getMaxModRevision() != 0
            || request.getMinCreateRevision() != 0
            || request.getMaxCreateRevision() != 0;
    if (request.getSortOrder() == RangeRequest.SortOrder.NONE
        && !filtered
        && passed.size() > limit) {
      passed = new ArrayList<>(passed.subList(0, (int) limit + 1));
    }
    passed.sort(order(request));
    for (KeyValue kv : passed.subList(0, (int) Math.min(limit, passed.size()))) {
      response.addKvs(request.getKeysOnly() ? keyOnly(kv, request.getSortTarget()) : kv);
    }
    return response.setMore(passed.size() > limit).build();
  }

  /** Returns a key as {@code keys_only} does. As in etcd, it lacks its lease too, unless the request sorts by value. */
  private static KeyValue keyOnly(KeyValue kv, RangeRequest.SortTarget target) {
    KeyValue.Builder key = kv.toBuilder().clearValue();
    return (target == RangeRequest.SortTarget.VALUE ? key : key.clearLease()).build();
  }

  private static boolean outside(long number, long min, long max) {
    return (min != 0 && number < min) || (max != 0 && number > max);
  }

  private static Comparator<KeyValue> order(RangeRequest request) {
    Comparator<KeyValue> byKey = Comparator.comparing(KeyValue::getKey, ORDER);
    Comparator<KeyValue> order =
        switch (request.getSortTarget()) {
          case KEY, UNRECOGNIZED -> byKey;
          case VERSION -> Comparator.comparing(KeyValue::getVersion);
          case CREATE -> Comparator.comparing(KeyValue::getCreateRevision);
          case MOD -> Comparator.comparing(KeyValue::getModRevision);
          case VALUE -> Comparator.comparing(KeyValue::getValue, ORDER);
        };
    boolean down = request.getSortOrder() == RangeRequest.SortOrder.DESCEND;
    return (down ? order.reversed() : order).thenComparing(byKey);
  }
}
