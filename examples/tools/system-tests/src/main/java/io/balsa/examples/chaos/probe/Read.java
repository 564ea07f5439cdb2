package io.balsa.examples.chaos.probe;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * A gRPC call that reads data. Immutable.
 *
 * @param revision returns the revision of the data in a response, 0 if the response doesn't show it, or empty for a refusal
 */
record Read<Q, R>(
    String name, MethodDescriptor<Q, R> method, Q request, Function<R, OptionalLong> revision) {
  private static final long DEADLINE_SECONDS = 10;

  /** As the key and the end of a range, selects all keys. */
  private static final ByteString ALL = ByteString.copyFromUtf8("\0");

  private static final RangeRequest FIRST_KEY =
      RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setLimit(1).build();
  private static final RangeRequest LOCAL = FIRST_KEY.toBuilder().setSerializable(true).build();

  static final Read<?, ?> SERIALIZABLE =
      new Read<>("a serializable range", KVGrpc.getRangeMethod(), LOCAL, Read::ofRange);
  static final Read<?, ?> WATCH =
      new Read<>(
          "a watch",
          WatchGrpc.getWatchMethod(),
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ALL).setRangeEnd(ALL))
              .build(),
          Read::ofWatch);
  static final List<Read<?, ?>> KINDS =
      List.of(
          SERIALIZABLE,
          WATCH,
          new Read<>("a range", KVGrpc.getRangeMethod(), FIRST_KEY, Read::ofRange),
          new Read<>(
              "a range stream", KVGrpc.getRangeStreamMethod(), LOCAL, part -> OptionalLong.of(0)),
          new Read<>(
              "a transaction",
              KVGrpc.getTxnMethod(),
              TxnRequest.newBuilder()
                  .addSuccess(RequestOp.newBuilder().setRequestRange(LOCAL))
                  .build(),
              response -> OptionalLong.of(response.getHeader().getRevision())),
          new Read<>(
              "a snapshot",
              MaintenanceGrpc.getSnapshotMethod(),
              SnapshotRequest.getDefaultInstance(),
              part -> OptionalLong.of(0)));

  private static OptionalLong ofRange(RangeResponse response) {
    return OptionalLong.of(response.getHeader().getRevision());
  }

  private static OptionalLong ofWatch(WatchResponse response) {
    if (response.getCanceled()) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(
        response.getEventsList().stream()
            .mapToLong(event -> event.getKv().getModRevision())
            .max()
            .orElse(0));
  }

  /**
   * Sends the headers of the call, as soon as the member's port is open. Returns the action that sends the request. The callbacks run
   * on gRPC's threads.
   */
  Runnable open(Channel channel, LongConsumer onData, Runnable onRefusal) {
    CallOptions options =
        CallOptions.DEFAULT
            .withWaitForReady()
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    ClientCall<Q, R> call = channel.newCall(method, options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            revision.apply(response).ifPresentOrElse(onData, onRefusal);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (!status.isOk() && status.getCode() != Status.Code.DEADLINE_EXCEEDED) {
              onRefusal.run();
            }
          }
        },
        new Metadata());
    call.request(Integer.MAX_VALUE);
    return () -> {
      call.sendMessage(request);
      call.halfClose();
    };
  }
}
