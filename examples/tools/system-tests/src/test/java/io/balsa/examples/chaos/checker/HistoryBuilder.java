package io.balsa.examples.chaos.checker;

import com.google.protobuf.ByteString;
import io.balsa.examples.chaos.history.Completion.Type;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.ResponseOp;
import io.balsa.kv.proto.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Builds a client history and the matching event history step by step. */
final class HistoryBuilder {
  private final Recorder recorder = new Recorder();
  private final NavigableMap<Long, List<KvEvent>> revisions = new TreeMap<>();
  private final NavigableMap<Long, Long> seen = new TreeMap<>();
  private int process;

  Operation begin(RequestOp op) {
    return begin(KvRequest.of(op));
  }

  Operation begin(Object request) {
    return recorder.begin(process++, "call", request.toString(), request);
  }

  void end(Operation operation, Object response) {
    recorder.end(operation, Type.OK, null, response, "");
  }

  void end(Operation operation, Type type) {
    recorder.end(operation, type, null, null, "no response");
  }

  /** Adds an acknowledged put and its event. */
  void put(String key, String value, long revision) {
    Operation put = begin(Ops.put(key, value));
    end(put, done(revision));
    happened(revision, put(key, value, revision, revision, 1, Optional.empty()));
  }

  /** Adds a successful read. */
  void read(String key, long revision, Optional<Version> version) {
    end(begin(Ops.get(key)), got(revision, version));
  }

  static TxnResponse done(long revision) {
    return response(
        revision, ResponseOp.newBuilder().setResponsePut(PutResponse.getDefaultInstance()));
  }

  static TxnResponse deleted(long revision) {
    return response(
        revision,
        ResponseOp.newBuilder()
            .setResponseDeleteRange(DeleteRangeResponse.newBuilder().setDeleted(1)));
  }

  /** Returns the response to a read of the key "a". */
  static TxnResponse got(long revision, Optional<Version> version) {
    RangeResponse.Builder range = RangeResponse.newBuilder();
    version.ifPresent(
        found -> range.addKvs(found.toKeyValue(ByteString.copyFromUtf8("a"))).setCount(1));
    return response(revision, ResponseOp.newBuilder().setResponseRange(range));
  }

  private static TxnResponse response(long revision, ResponseOp.Builder result) {
    return TxnResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setRevision(revision))
        .setSucceeded(true)
        .addResponses(result)
        .build();
  }

  static Version version(String value, long create, long mod, long version) {
    return new Version(value, create, mod, version, 0);
  }

  static KvEvent put(
      String key, String value, long create, long mod, long version, Optional<Version> previous) {
    return new KvEvent(mod, key, Optional.of(version(value, create, mod, version)), previous);
  }

  static KvEvent delete(String key, long revision, Version previous) {
    return new KvEvent(revision, key, Optional.empty(), Optional.of(previous));
  }

  void happened(long revision, KvEvent... events) {
    for (KvEvent event : events) {
      revisions.computeIfAbsent(revision, r -> new ArrayList<>()).add(event);
    }
    seen.put(revision, recorder.nanos());
  }

  List<Operation> operations() {
    return recorder.operations();
  }

  EventHistory eventHistory() {
    return new EventHistory(revisions, seen, List.of());
  }

  Verdict kv() {
    return KvChecker.check(operations(), eventHistory());
  }
}
