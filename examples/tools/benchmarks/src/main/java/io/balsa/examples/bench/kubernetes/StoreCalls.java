package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.AsyncCall;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The calls that API servers make to their store. Replies arrive on the connections' thread. */
final class StoreCalls {
  private final Supplier<ManagedChannel> channels;
  private final boolean readsOnConflict;

  /** Makes the calls of Kubernetes 1.38, each on the next connection. */
  StoreCalls(Supplier<ManagedChannel> channels) {
    this(channels, false);
  }

  /** @param readsOnConflict whether updates and deletions contain a range for the case that they fail, as before 1.38 */
  StoreCalls(Supplier<ManagedChannel> channels, boolean readsOnConflict) {
    this.channels = channels;
    this.readsOnConflict = readsOnConflict;
  }

  /** Receives the result of a call. */
  @FunctionalInterface
  interface Reply {
    /**
     * @param error empty after a success
     * @param value the object's new revision after a write, otherwise the requested number
     */
    void ended(String error, long value);
  }

  /** Creates or updates an object, if its revision is still the known one. */
  void put(ByteString key, ByteString value, long knownRevision, long lease, Reply reply) {
    PutRequest put = PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease).build();
    write(key, knownRevision, RequestOp.newBuilder().setRequestPut(put).build(), reply);
  }

  /** Deletes an object, if its revision is still the known one. */
  void delete(ByteString key, long knownRevision, Reply reply) {
    DeleteRangeRequest delete = DeleteRangeRequest.newBuilder().setKey(key).build();
    write(
        key,
        knownRevision,
        RequestOp.newBuilder().setRequestDeleteRange(delete).build(),
        (error, revision) -> reply.ended(error, error.isEmpty() ? revision : knownRevision));
  }

  private void write(ByteString key, long knownRevision, RequestOp change, Reply reply) {
    Compare unchanged =
        Compare.newBuilder()
            .setKey(key)
            .setTarget(Compare.CompareTarget.MOD)
            .setResult(Compare.CompareResult.EQUAL)
            .setModRevision(knownRevision)
            .build();
    TxnRequest.Builder txn = TxnRequest.newBuilder().addCompare(unchanged).addSuccess(change);
    if (readsOnConflict && knownRevision != 0) {
      txn.addFailure(RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)));
    }
    Consumer<TxnResponse> onResponse =
        response -> {
          if (response.getSucceeded()) {
            reply.ended("", response.getHeader().getRevision());
          } else {
            String conflict = key.toStringUtf8() + " isn't at revision " + knownRevision;
            get(key, (error, current) -> reply.ended(conflict, current));
          }
        };
    call(KVGrpc.getTxnMethod(), txn.build(), onResponse, knownRevision, reply);
  }

  /** Reads an object. The reply contains its revision, or 0 if it doesn't exist. */
  void get(ByteString key, Reply reply) {
    call(
        KVGrpc.getRangeMethod(),
        RangeRequest.newBuilder().setKey(key).setLimit(1).build(),
        response ->
            reply.ended("", response.getKvsCount() == 0 ? 0 : response.getKvs(0).getModRevision()),
        0,
        reply);
  }

  /** Grants a lease for events, and replies with its ID. */
  void grant(long seconds, Reply reply) {
    call(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setTTL(seconds).build(),
        response -> reply.ended("", response.getID()),
        0,
        reply);
  }

  void compact(long revision, Reply reply) {
    call(
        KVGrpc.getCompactMethod(),
        CompactionRequest.newBuilder().setRevision(revision).build(),
        response -> reply.ended("", revision),
        revision,
        reply);
  }

  /** @param valueAfterFailure the value for the reply if the call fails */
  private <Q, A> void call(
      MethodDescriptor<Q, A> method,
      Q request,
      Consumer<A> onResponse,
      long valueAfterFailure,
      Reply reply) {
    AsyncCall.start(
        channels.get(),
        method,
        request,
        onResponse,
        status -> {
          if (!status.isOk()) {
            reply.ended(text(status), valueAfterFailure);
          }
        });
  }

  static String text(Status status) {
    return status.getCode() + " " + status.getDescription();
  }
}
