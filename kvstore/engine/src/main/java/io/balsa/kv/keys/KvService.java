package io.balsa.kv.keys;

import com.google.protobuf.Message;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.call.StreamPump;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.CompactionResponse;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.LimitException;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.state.range.EncodedRange;
import io.balsa.kv.state.rows.SeekableKeys;
import io.balsa.kv.state.store.DiskReadException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The KV service of the etcd v3 API. Handlers run on event loops and don't block. */
public final class KvService implements Feature {
  private final RequestRouter router;
  private final KvStateMachine state;
  private final RequestValidator check;
  private final Scheduler reads;

  private final ClientMemory clientMemory;

  public KvService(MemberContext context, RequestValidator check) {
    this.router = context.router();
    this.state = context.state();
    this.check = check;
    this.reads = context.scheduler();

    this.clientMemory = context.memory();
  }

  @Override
  public void serve(Handlers handlers) {
    handlers.unary(Rpc.RANGE, this::range);
    handlers.stream(Rpc.RANGE_STREAM, this::rangeStream);
    handlers.unary(Rpc.PUT, this::put);
    handlers.unary(Rpc.DELETE_RANGE, this::deleteRange);
    handlers.unary(Rpc.TXN, this::txn);
    handlers.unary(Rpc.COMPACT, this::compact);
  }

  private CompletableFuture<EncodedRange> range(RangeRequest request, Call call) {
    AuthorizedRead<EncodedRange> read =
        (view, access, result) -> {
          access.range(request);
          EncodedRange response = view.encodedRange(request, result);
          return response.withHeader(router.header(response.revision()).build());
        };
    check.range(request);
    state.operations().onRange();
    boolean isSerializable = request.getSerializable();
    boolean isSingleKey = request.getRangeEnd().isEmpty() && request.getRevision() <= 0;
    Executor loop = isSerializable ? Runnable::run : call.loop();
    return isSingleKey && loop != null
        ? readKey(isSerializable, loop, call, read)
        : read(isSerializable, call, read);
  }

  private void rangeStream(RangeRequest request, StreamCall<RangeChunk> call) {
    check.range(request);
    RangeStreamSource.check(request);
    state.operations().onRange();
    if (request.getSortTarget() != RangeRequest.SortTarget.KEY) {
      CompletableFuture<RangeResponse> whole = sortedRange(request, call);
      // The chunks need no further memory, because they are parts of the complete response.
      StreamPump.send(call, reads, whole, () -> new SortedRangeSource(whole.join()), 0);
      return;
    }
    Caller caller = call.caller();
    StreamPump.send(
        call,
        reads,
        request.getSerializable() ? CompletableFuture.completedFuture(null) : router.readBarrier(),
        () -> new RangeStreamSource(request, state::view, caller, router::header),
        RangeStreamSource.MESSAGE_BYTES);
  }

  /** Reads a range whose order isn't the order of the store. It must be complete before its first key is known. */
  private CompletableFuture<RangeResponse> sortedRange(RangeRequest request, Call call) {
    return read(
        request.getSerializable(),
        call,
        (view, access, result) -> {
          access.range(request);
          RangeResponse response = view.range(request, result);
          return response.toBuilder().setHeader(header(response.getHeader())).build();
        });
  }

  private CompletableFuture<PutResponse> put(PutRequest request, Call call) {
    check.put(request);
    return write(
        call.command().setPut(request),
        PutResponse.class,
        call,
        done -> done.toBuilder().setHeader(header(done.getHeader())).build());
  }

  private CompletableFuture<DeleteRangeResponse> deleteRange(
      DeleteRangeRequest request, Call call) {
    check.deleteRange(request);
    return write(
        call.command().setDeleteRange(request),
        DeleteRangeResponse.class,
        call,
        done -> done.toBuilder().setHeader(header(done.getHeader())).build());
  }

  private CompletableFuture<TxnResponse> txn(TxnRequest request, Call call) {
    check.txn(request);
    if (request.equals(TxnRequest.getDefaultInstance())) {
      return CompletableFuture.completedFuture(emptyTxn());
    }
    if (!RequestValidator.isReadOnly(request)) {
      return write(call.command().setTxn(request), TxnResponse.class, call, this::withHeader);
    }
    CompletableFuture<TxnResponse> response =
        read(
            RequestValidator.isSerializable(request),
            call,
            (view, access, result) -> {
              access.txn(request, lease -> SeekableKeys.NONE);
              return withHeader(view.txnReadOnly(request, result));
            });
    var _ = response.thenAccept(state.operations()::onTxn);
    return response;
  }

  /** Answers a transaction without compares and operations. Checks no permissions, because its caller may be unauthenticated. */
  private TxnResponse emptyTxn() {
    return TxnResponse.newBuilder()
        .setHeader(router.header(state.events().currentRevision()))
        .setSucceeded(true)
        .build();
  }

  private CompletableFuture<CompactionResponse> compact(CompactionRequest request, Call call) {
    CompletableFuture<CompactionResponse> compacted =
        write(
            call.command().setCompaction(request),
            CompactionResponse.class,
            call,
            done -> done.toBuilder().setHeader(header(done.getHeader())).build());
    return request.getPhysical()
        ? compacted.thenCompose(
            done -> state.compactionDone(request.getRevision()).thenApply(removed -> done))
        : compacted;
  }

  private <T extends Message> CompletableFuture<T> write(
      KvCommand.Builder command, Class<T> responseType, Call call, UnaryOperator<T> finish) {
    if (clientMemory.responses().isOverdrawn() && RequestValidator.asksForData(command)) {
      // Reject the write now. Otherwise, it could take effect and then lack the memory for its
      // response.
      throw new LimitException(Reason.UNREAD_RESPONSES);
    }
    return router.propose(
        command,
        result -> {
          T response = finish.apply(CommandResults.of(result, responseType));
          if (!call.memory().tryKeep(response.getSerializedSize())) {
            throw CommandResults.responseDropped();
          }
          return response;
        });
  }

  /**
   * Reads from a view of the state, after checking the caller's permissions in the same view. Therefore callers never see
   * data that was written after their permission was revoked.
   */
  @FunctionalInterface
  private interface AuthorizedRead<T> {
    T from(ReadView view, Permissions access, ResultMemory memory);
  }

  /** Reads a range, whose length is unknown, on a read thread. */
  private <T> CompletableFuture<T> read(boolean serializable, Call call, AuthorizedRead<T> read) {
    Caller caller = call.caller();
    return afterBarrier(
        serializable,
        call,
        response ->
            reads.read(
                call.client(),
                call.memory(),
                response,
                result -> evaluate(state.view(), caller, read, result)));
  }

  /**
   * Reads a single key on the connection's event loop, because waking another thread would take longer. Only reads of the
   * disk are moved to another thread, so that they don't delay other clients of the event loop.
   */
  private <T> CompletableFuture<T> readKey(
      boolean serializable, Executor loop, Call call, AuthorizedRead<T> read) {
    Caller caller = call.caller();
    return afterBarrier(
        serializable,
        call,
        response -> {
          CompletableFuture<T> inMemory = new CompletableFuture<>();
          Scheduler.readOn(
              loop,
              call.memory(),
              inMemory,
              result -> evaluate(state.memoryView(), caller, read, result));
          forward(
              inMemory,
              response,
              () ->
                  Scheduler.readOn(
                      reads,
                      call.memory(),
                      response,
                      result -> evaluate(state.view(), caller, read, result)));
        });
  }

  /** Starts a read immediately if it is serializable, and otherwise after a read barrier. */
  private <T> CompletableFuture<T> afterBarrier(
      boolean serializable, Call call, Consumer<CompletableFuture<T>> read) {
    if (serializable) {
      CompletableFuture<T> response = new CompletableFuture<>();
      read.accept(response);
      return response;
    }
    PendingRead<T> pending = new PendingRead<>(read);
    var _ = router.readBarrier(call.loop()).whenComplete(pending);
    return pending;
  }

  private static <T> T evaluate(
      ReadView state, @Nullable Caller caller, AuthorizedRead<T> read, ResultMemory memory) {
    try (ReadView view = state) {
      return read.from(view, Permissions.of(view.auth(), caller), memory);
    }
  }

  /** Completes the response with the outcome of a read in memory, unless the read has to be repeated on the disk. */
  private static <T> void forward(
      CompletableFuture<T> inMemory, CompletableFuture<T> response, Runnable onDisk) {
    var _ =
        inMemory
            .handle( // Unlike whenComplete, doesn't wrap the failure, which takes a stack trace.
                (value, failure) -> {
                  if (failure == null) {
                    response.complete(value);
                  } else if (failure instanceof DiskReadException) {
                    onDisk.run();
                  } else {
                    response.completeExceptionally(failure);
                  }
                  return null;
                });
  }

  private TxnResponse withHeader(TxnResponse response) {
    return response.toBuilder().setHeader(header(response.getHeader())).build();
  }

  private ResponseHeader.Builder header(ResponseHeader stateHeader) {
    return router.header(stateHeader.getRevision());
  }
}
