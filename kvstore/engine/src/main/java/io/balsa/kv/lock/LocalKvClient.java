package io.balsa.kv.lock;

import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Call;
import io.balsa.kv.keys.RequestValidator;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TicketClaim;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.auth.AuthState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;

/**
 * In-process access to the store for the Lock and Election services. Requests pass the same checks as those of remote
 * clients. Thread-safe and non-blocking; futures fail with {@link KvException}.
 */
final class LocalKvClient {
  private final Parts parts;

  /** An empty command that names the user on whose behalf commands are proposed. */
  private final KvCommand origin;

  /** @param grants grants a lease through the Lease service, on behalf of a user */
  record Parts(
      RequestRouter router,
      KvStateMachine state,
      RequestValidator validator,
      AbandonedCalls abandoned,
      Scheduler reads,
      RandomGenerator random,
      BiFunction<LeaseGrantRequest, KvCommand, CompletableFuture<LeaseGrantResponse>> grants) {}

  LocalKvClient(Parts parts) {
    this(parts, KvCommand.getDefaultInstance());
  }

  private LocalKvClient(Parts parts, KvCommand origin) {
    this.parts = parts;
    this.origin = origin;
  }

  /** Returns a client for the user of a call. The client can be used on any thread. */
  LocalKvClient forCaller(Call call) {
    return new LocalKvClient(parts, call.command().build());
  }

  /**
   * Returns a client that takes back what the call has done, even if its user's password has changed since. The user could otherwise
   * log in again and renew the lease of an abandoned key, which would block the lock.
   */
  LocalKvClient forCleanup() {
    KvCommand.Builder command = origin.toBuilder();
    if (command.hasCaller()) {
      command.getCallerBuilder().setAuthRevision(AuthState.ANY_REVISION);
    }
    return new LocalKvClient(parts, command.build());
  }

  CompletableFuture<TxnResponse> txn(TxnRequest request) {
    return txn(KvCommand.newBuilder().setTxn(request));
  }

  /** Returns a future that completes after the delay, or earlier if the member stops; see {@link RequestRouter#pause}. */
  CompletableFuture<Void> pause(Duration delay) {
    return parts.router().pause(delay);
  }

  CompletableFuture<TxnResponse> txn(KvCommand.Builder command) {
    try {
      parts.validator().txn(command.getTxn());
    } catch (KvException e) {
      return CompletableFuture.failedFuture(e);
    }
    return propose(command, TxnResponse.class)
        .thenApply(response ->
            response.toBuilder().setHeader(headerAt(response.getHeader().getRevision())).build());
  }

  /** Completes with a revision that includes every write that was acknowledged before the call. */
  CompletableFuture<Long> currentRevision() {
    return parts
        .router()
        .commandBarrier()
        .thenApply(passed -> parts.state().events().currentRevision());
  }

  /** Returns a new claim, which registers one call as a user of a lock's key. It has a random id and the current applied index. */
  TicketClaim.Builder newClaim() {
    return TicketClaim.newBuilder()
        .setId(parts.random().nextLong())
        .setSeenIndex(parts.state().applied().applied().index());
  }

  /** Grants a lease. Completes with the lease's id. */
  CompletableFuture<Long> grantLease(long ttlSeconds) {
    return parts
        .grants()
        .apply(LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build(), origin)
        .thenApply(LeaseGrantResponse::getID);
  }

  CompletableFuture<Void> revokeLease(long id) {
    return propose(KvCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id)))
        .thenAccept(response -> {});
  }

  /** Reads the state that this member has applied, on a read thread. The call is charged for the memory and the time. */
  <T> CompletableFuture<T> readApplied(Call call, BiFunction<ReadView, ResultMemory, T> read) {
    CompletableFuture<T> result = new CompletableFuture<>();
    parts
        .reads()
        .read(
            call.client(),
            call.memory(),
            result,
            memory -> {
              try (ReadView view = parts.state().view()) {
                return read.apply(view, memory);
              }
            });
    return result;
  }

  <T> CompletableFuture<T> readLinearizable(Call call, BiFunction<ReadView, ResultMemory, T> read) {
    return parts.router().readBarrier().thenCompose(passed -> readApplied(call, read));
  }

  AbandonedCalls abandoned() {
    return parts.abandoned();
  }

  private <T> CompletableFuture<T> propose(KvCommand.Builder command, Class<T> responseType) {
    return propose(command).thenApply(result -> CommandResults.of(result, responseType));
  }

  private CompletableFuture<KvResult> propose(KvCommand.Builder command) {
    return parts.router().propose(command.mergeFrom(origin));
  }

  ResponseHeader headerAt(long revision) {
    return parts.router().header(revision).build();
  }
}
