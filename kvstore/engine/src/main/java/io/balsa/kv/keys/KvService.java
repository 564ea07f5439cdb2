package io.balsa.kv.keys;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.CompactionResponse;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PrefixTraffic;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CallerContext;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.ConnectionLoop;
import io.balsa.kv.rpc.GrpcErrors;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.ResponseMemory;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.rpc.StreamPump;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.kv.state.range.EncodedRange;
import io.balsa.kv.state.store.DiskReadException;
import io.grpc.Attributes;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The KV service of the etcd v3 API. Handlers run on gRPC's event loops and don't block. */
public final class KvService extends KVGrpc.KVImplBase {
  private final RequestRouter router;
  private final KvStateMachine state;
  private final RequestValidator check;
  private final Scheduler reads;

  /** Limits the memory of the responses in flight. */
  private final MemoryBudget responses;

  private final PrefixTraffic traffic;

  KvService(MemberContext context, RequestValidator check) {
    this.router = context.router();
    this.state = context.state();
    this.check = check;
    this.reads = context.scheduler();
    this.responses = context.memory().responses();
    this.traffic = context.traffic();
  }

  /** Returns the complete service. Don't use {@link #bindService}, whose range and transaction methods don't work. */
  public ServerServiceDefinition definition() {
    return RangeMethods.in(bindService(), this::encodedRange, this::encodedRangeStream, this::txn);
  }

  private void encodedRange(
      RangeRequest request, StreamObserver<EncodedRange> observer, Attributes connection) {
    AuthorizedRead<EncodedRange> read =
        (view, access, result) -> {
          access.range(request);
          EncodedRange response = view.encodedRange(request, result);
          return response.withHeader(router.header(response.revision()).build());
        };
    reply(
        observer,
        memory -> {
          check.range(request);
          boolean isSerializable = request.getSerializable();
          boolean isSingleKey = request.getRangeEnd().isEmpty() && request.getRevision() <= 0;
          Executor loop = isSerializable ? Runnable::run : ConnectionLoop.of(connection);
          CompletableFuture<EncodedRange> response =
              isSingleKey && loop != null
                  ? readKey(isSerializable, loop, memory, read)
                  : read(isSerializable, ClientId.of(connection), memory, read);
          if (traffic.isEnabled()) {
            var unused =
                response.thenAccept(range -> traffic.onRead(request.getKey(), range.size()));
          }
          return response;
        });
  }

  private void encodedRangeStream(
      RangeRequest request, StreamObserver<EncodedRange> observer, Attributes connection) {
    try {
      check.range(request);
      RangeStreamSource.check(request);
    } catch (KvException | StatusRuntimeException refused) {
      observer.onError(GrpcErrors.of(refused));
      return;
    }
    ClientId client = ClientId.of(connection);
    MemoryBudget.Reservation memory = responses.open();
    if (request.getSortTarget() != RangeRequest.SortTarget.KEY) {
      CompletableFuture<RangeResponse> whole =
          sortedRange(request, client, ResponseMemory.ofStream(responses, memory));
      // The chunks need no further memory, because they are parts of the complete response.
      StreamPump.send(
          observer, reads, client, whole, () -> new SortedRangeSource(whole.join()), memory, 0);
      return;
    }
    Caller caller = CallerContext.caller();
    StreamPump.send(
        observer,
        reads,
        client,
        request.getSerializable() ? CompletableFuture.completedFuture(null) : router.readBarrier(),
        () ->
            new RangeStreamSource(
                request,
                state::view,
                caller,
                router::header,
                sentBytes -> traffic.onRead(request.getKey(), sentBytes)),
        memory,
        RangeStreamSource.MESSAGE_BYTES);
  }

  /** Reads a range whose order isn't the order of the store. It must be complete before its first key is known. */
  private CompletableFuture<RangeResponse> sortedRange(
      RangeRequest request, ClientId client, ResponseMemory memory) {
    return read(
        request.getSerializable(),
        client,
        memory,
        (view, access, result) -> {
          access.range(request);
          RangeResponse response = view.range(request, result);
          return response.toBuilder().setHeader(header(response.getHeader())).build();
        });
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> observer) {
    reply(
        observer,
        memory -> {
          check.put(request);
          return write(
              CallerContext.command().setPut(request),
              PutResponse.class,
              memory,
              done -> done.toBuilder().setHeader(header(done.getHeader())).build());
        });
  }

  @Override
  public void deleteRange(
      DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
    reply(
        observer,
        memory -> {
          check.deleteRange(request);
          return write(
              CallerContext.command().setDeleteRange(request),
              DeleteRangeResponse.class,
              memory,
              done -> done.toBuilder().setHeader(header(done.getHeader())).build());
        });
  }

  private void txn(
      TxnRequest request, StreamObserver<TxnResponse> observer, Attributes connection) {
    reply(
        observer,
        memory -> {
          check.txn(request);
          if (request.equals(TxnRequest.getDefaultInstance())) {
            return CompletableFuture.completedFuture(emptyTxn());
          }
          if (!RequestValidator.isReadOnly(request)) {
            return write(
                CallerContext.command().setTxn(request),
                TxnResponse.class,
                memory,
                this::withHeader);
          }
          return read(
              RequestValidator.isSerializable(request),
              ClientId.of(connection),
              memory,
              (view, access, result) -> {
                access.txn(request, lease -> List.of());
                return withHeader(view.txnReadOnly(request, result));
              });
        });
  }

  /** Callers of an empty transaction may be unauthenticated, so it has no permissions to check. */
  private TxnResponse emptyTxn() {
    return TxnResponse.newBuilder()
        .setHeader(router.header(state.events().currentRevision()))
        .setSucceeded(true)
        .build();
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
    reply(
        observer,
        memory -> {
          CompletableFuture<CompactionResponse> compacted =
              write(
                  CallerContext.command().setCompaction(request),
                  CompactionResponse.class,
                  memory,
                  done -> done.toBuilder().setHeader(header(done.getHeader())).build());
          return request.getPhysical()
              ? compacted.thenCompose(
                  done -> state.compactionDone(request.getRevision()).thenApply(removed -> done))
              : compacted;
        });
  }

  /** Sends the response of an operation, or the error that the operation throws for an invalid request. */
  private <T> void reply(
      StreamObserver<T> observer, Function<ResponseMemory, CompletableFuture<T>> operation) {
    ResponseMemory memory = ResponseMemory.ofCall(responses);
    CompletableFuture<T> response;
    try {
      response = operation.apply(memory);
    } catch (KvException refused) {
      response = CompletableFuture.failedFuture(refused);
    }
    memory.reply(observer, response);
  }

  private <T extends Message> CompletableFuture<T> write(
      KvCommand.Builder command,
      Class<T> responseType,
      ResponseMemory memory,
      UnaryOperator<T> finish) {
    return router.propose(
        command,
        result -> {
          T response = finish.apply(CommandResults.of(result, responseType));
          memory.count(response.getSerializedSize());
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
  private <T> CompletableFuture<T> read(
      boolean serializable, ClientId client, ResponseMemory memory, AuthorizedRead<T> read) {
    Caller caller = CallerContext.caller();
    return afterBarrier(
        serializable,
        response ->
            reads.read(
                client, memory, response, result -> evaluate(state.view(), caller, read, result)));
  }

  /**
   * Reads a single key on the connection's event loop, because waking another thread would take longer. Only reads of the
   * disk are moved to another thread, so that they don't delay other clients of the event loop.
   */
  private <T> CompletableFuture<T> readKey(
      boolean serializable, Executor loop, ResponseMemory memory, AuthorizedRead<T> read) {
    Caller caller = CallerContext.caller();
    return afterBarrier(
        serializable,
        response -> {
          CompletableFuture<T> inMemory = new CompletableFuture<>();
          Scheduler.readOn(
              loop, memory, inMemory, result -> evaluate(state.memoryView(), caller, read, result));
          forward(
              inMemory,
              response,
              () ->
                  Scheduler.readOn(
                      reads,
                      memory,
                      response,
                      result -> evaluate(state.view(), caller, read, result)));
        });
  }

  /** Starts a read immediately if it is serializable, and otherwise after a read barrier. */
  private <T> CompletableFuture<T> afterBarrier(
      boolean serializable, Consumer<CompletableFuture<T>> read) {
    CompletableFuture<T> response = new CompletableFuture<>();
    if (serializable) {
      read.accept(response);
      return response;
    }
    var unused =
        router
            .readBarrier()
            .whenComplete(
                (passed, failure) -> {
                  if (failure != null) {
                    response.completeExceptionally(failure);
                  } else {
                    read.accept(response);
                  }
                });
    return response;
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
    var unused =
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
