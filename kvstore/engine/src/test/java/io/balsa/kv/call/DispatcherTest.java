package io.balsa.kv.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.FollowedAuth;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.state.auth.AuthState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Calls the dispatcher without gRPC and without threads. */
final class DispatcherTest {
  private static final Message EMPTY = Empty.getDefaultInstance();
  private static final CallStatus NO_USER = CallStatus.of(KvError.USER_EMPTY);

  private final MemoryBudget budget = new MemoryBudget(1 << 20);
  private final TestMember member = new TestMember(budget);
  private final CompletableFuture<Message> response = new CompletableFuture<>();
  private final List<Message> handled = new ArrayList<>();

  DispatcherTest() {
    member.handlers.unary(Rpc.HASH, this::handle);
    member.handlers.unary(Rpc.DEFRAGMENT, this::handle);
    member.handlers.bidi(
        Rpc.LEASE_KEEP_ALIVE,
        call -> {
          call.receive(handled::add, call::complete);
          call.pull(2);
        });
  }

  private CompletableFuture<Message> handle(Message request, Call call) {
    handled.add(request);
    call.memory().reservation().set(100_000);
    return response;
  }

  private ScriptedClient start(Rpc rpc) {
    return new ScriptedClient(member.dispatcher, rpc);
  }

  private void enableAuthentication() {
    FollowedAuth.Builder auth = FollowedAuth.newBuilder();
    auth.getSettingsBuilder().setEnabled(true);
    member.auth = AuthState.of(auth.build());
  }

  private void cancelCalls(Rpc rpc, int count) {
    for (int i = 0; i < count; i++) {
      ScriptedClient client = start(rpc);
      client.events.onRequest(EMPTY);
      if (rpc.isUnary()) {
        client.events.onHalfClose();
      }
      client.events.onEnd();
    }
  }

  @Test
  void callsWaitWhileTheWorkOfCancelledOnesMayBeWaiting() {
    member.handlers.unary(Rpc.LEASE_TIME_TO_LIVE, (request, call) -> new CompletableFuture<>());
    member.readBarrier = new CompletableFuture<>();
    cancelCalls(Rpc.LEASE_TIME_TO_LIVE, TestMember.CALLS_MAX / 2);
    ScriptedClient held = start(Rpc.LEASE_TIME_TO_LIVE);
    ScriptedClient impatient = start(Rpc.LEASE_TIME_TO_LIVE);
    impatient.events.onEnd();
    assertThat(held.pulled).hasValue(0);
    assertThat(start(Rpc.LEASE_KEEP_ALIVE).pulled).as("another RPC").hasValue(2);

    member.readBarrier.completeExceptionally(KvError.TIMEOUT.exception());
    assertThat(held.pulled).hasValue(2);
    assertThat(impatient.pulled).hasValue(0);
  }

  @Test
  void streamCountsAsCancelledOnlyWithAnUnansweredRequest() {
    member.readBarrier = new CompletableFuture<>();
    for (int i = 0; i < TestMember.CALLS_MAX; i++) {
      start(Rpc.LEASE_KEEP_ALIVE).events.onEnd();
    }
    assertThat(start(Rpc.LEASE_KEEP_ALIVE).pulled).hasValue(2);
    cancelCalls(Rpc.LEASE_KEEP_ALIVE, TestMember.CALLS_MAX / 2);
    assertThat(start(Rpc.LEASE_KEEP_ALIVE).pulled).hasValue(0);
  }

  @Test
  void failedStreamKeepsTheMemoryOfItsUnansweredRequests() {
    member.readBarrier = new CompletableFuture<>();
    ScriptedClient client = start(Rpc.LEASE_KEEP_ALIVE);
    for (int i = 0; i < 100; i++) {
      client.events.onRequest(EMPTY);
    }
    client.events.fail(KvError.REQUEST_TOO_LARGE.exception());
    client.events.onEnd();
    assertThat(budget.used()).isEqualTo(100 * BidiCall.REQUEST_BYTES);
    member.readBarrier.complete(null);
    assertThat(budget.used()).isZero();
  }

  @Test
  void cancelledCallsOfOtherMethodsNeverDelayRenewals() {
    member.handlers.unary(Rpc.PUT, (request, call) -> new CompletableFuture<>());
    member.readBarrier = new CompletableFuture<>();
    List<ScriptedClient> burst =
        Stream.generate(() -> start(Rpc.PUT)).limit(2 * TestMember.CALLS_MAX).toList();
    burst.forEach(client -> client.sendOnly(PutRequest.getDefaultInstance()));
    burst.forEach(client -> client.events.onEnd());
    assertThat(start(Rpc.HASH).pulled).hasValue(0);
    assertThat(start(Rpc.LEASE_KEEP_ALIVE).pulled).hasValue(2);
  }

  @Test
  void largeRequestOfCancelledCallStaysReservedUntilLaterBarrierHasPassed() {
    member.handlers.unary(Rpc.PUT, (request, call) -> new CompletableFuture<>());
    member.readBarrier = new CompletableFuture<>();
    ScriptedClient client = start(Rpc.PUT);
    client.sendOnly(PutRequest.newBuilder().setKey(ByteString.copyFrom(new byte[50_000])).build());
    client.events.onEnd();
    assertThat(budget.used()).isGreaterThan(50_000);
    member.readBarrier.complete(null);
    assertThat(budget.used()).isZero();
  }

  @Test
  void eachRequestOfStreamIsChecked() {
    ScriptedClient client = start(Rpc.LEASE_KEEP_ALIVE);
    client.events.onRequest(EMPTY);
    enableAuthentication();
    client.events.onRequest(EMPTY);
    assertThat(client.end).isCompletedWithValue(NO_USER);
    assertThat(handled).hasSize(1);
  }

  @Test
  void singleRequestIsCheckedAgainAtHalfClose() {
    ScriptedClient client = start(Rpc.DEFRAGMENT);
    client.events.onRequest(EMPTY);
    enableAuthentication();
    client.events.onHalfClose();
    assertThat(client.end).isCompletedWithValue(NO_USER);
    assertThat(handled).isEmpty();
  }

  @Test
  void responseOfReadIsCheckedButResponseOfChangeIsSent() {
    ScriptedClient read = start(Rpc.HASH);
    ScriptedClient change = start(Rpc.DEFRAGMENT);
    read.sendOnly(EMPTY);
    change.sendOnly(EMPTY);
    enableAuthentication();
    response.complete(EMPTY);
    assertThat(read.end).isCompletedWithValue(NO_USER);
    assertThat(read.sent).isEmpty();
    assertThat(change.end).isCompletedWithValue(CallStatus.OK);
  }

  @Test
  void unaryCallNeedsExactlyOneRequest() {
    start(Rpc.HASH).events.onHalfClose();
    ScriptedClient twice = start(Rpc.HASH);
    twice.events.onRequest(EMPTY);
    twice.sendOnly(EMPTY);
    assertThat(member.outcomes)
        .extracting(CallStatus::code)
        .containsExactly(Code.UNKNOWN, Code.INTERNAL);
    assertThat(handled).isEmpty();
  }

  @Test
  void waitingCallPullsNothingAndMissesNoEvent() {
    CompletableFuture<Void> barrier = new CompletableFuture<>();
    member.barrier = Optional.of(barrier);
    ScriptedClient halfClosed = start(Rpc.LEASE_KEEP_ALIVE);
    ScriptedClient cancelled = start(Rpc.LEASE_KEEP_ALIVE);
    halfClosed.events.onHalfClose();
    cancelled.events.onEnd();
    assertThat(halfClosed.pulled).hasValue(0);
    barrier.complete(null);
    assertThat(halfClosed.end).isCompletedWithValue(CallStatus.OK);
    assertThat(cancelled.pulled).hasValue(0);
  }

  @Test
  void cancellationStopsHandlerReleasesMemoryAndIsObservedOnce() {
    ScriptedClient client =
        new ScriptedClient(member.dispatcher, Rpc.HASH, Map.of("large", "x".repeat(50_000)));
    client.sendOnly(EMPTY);
    assertThat(budget.used()).isGreaterThan(150_000);
    client.events.onEnd();
    client.events.onEnd();
    assertThat(response).isCancelled();
    assertThat(budget.used()).isZero();
    assertThat(member.outcomes).extracting(CallStatus::code).containsExactly(Code.CANCELLED);
  }

  private static TxnRequest txnOf(int compares) {
    return TxnRequest.newBuilder()
        .addAllCompare(Collections.nCopies(compares, Compare.getDefaultInstance()))
        .build();
  }

  @Test
  void smallRequestWithManyElementsWaitsForMemory() {
    member.handlers.unary(Rpc.TXN, this::handle);
    ScriptedClient first = start(Rpc.TXN);
    ScriptedClient second = start(Rpc.TXN);
    first.sendOnly(txnOf(2000));
    second.sendOnly(txnOf(1999));
    assertThat(handled.size()).isEqualTo(1);

    first.events.onEnd();
    assertThat(handled).containsExactly(txnOf(2000), txnOf(1999));

    second.events.onEnd();
    assertThat(member.dispatcher.memory().decodedRequests().used()).isZero();
  }

  @Test
  void compressedRequestsAreRefusedWhenTheirContentsDoNotFit() {
    PutRequest put =
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[300_000])).build();
    ScriptedClient first = start(Rpc.PUT);
    ScriptedClient second = start(Rpc.PUT);

    first.events.onRequest(new EncodedRequest(put, put.toByteArray(), true));
    second.events.onRequest(new EncodedRequest(put, put.toByteArray(), true));

    assertThat(first.end).isNotDone();
    assertThat(second.end).isCompletedWithValue(CallStatus.of(KvError.TOO_MANY_REQUESTS));
  }

  @Test
  void callThatWaitsWithoutAUserMayNotSendLargeInput() {
    enableAuthentication();
    member.readBarrier = new CompletableFuture<>();
    ScriptedClient client = start(Rpc.PUT);

    assertThat(client.events.acceptsLargeInput()).isFalse();
    assertThat(client.end).isCompletedWithValue(NO_USER);
  }

  @Test
  void callsWithoutAUserWaitAndTheirCancellationDelaysNobody() {
    enableAuthentication();
    member.readBarrier = new CompletableFuture<>();
    for (int i = 0; i < TestMember.CALLS_MAX; i++) {
      start(Rpc.HASH).events.onEnd();
    }

    assertThat(start(Rpc.HASH).pulled).hasValue(0);
    assertThat(new ScriptedClient(member.dispatcher, Rpc.HASH, Map.of("token", "root")).pulled)
        .hasPositiveValue();
  }

  @Test
  void statusIsDeniedAlthoughNoBarrierPasses() {
    enableAuthentication();
    member.readBarrier = new CompletableFuture<>();

    ScriptedClient client = start(Rpc.STATUS);
    client.sendOnly(EMPTY);
    assertThat(client.end).isCompletedWithValue(NO_USER);
  }

  @Test
  void largeInputIsRefusedOnceItsCallTurnsOutToHaveNoUser() {
    enableAuthentication();
    member.barrier = Optional.of(new CompletableFuture<>());
    ScriptedClient client = start(Rpc.PUT);
    assertThat(client.events.acceptsLargeInput()).isTrue();

    member.barrier.orElseThrow().complete(null);

    assertThat(client.end).isCompletedWithValue(NO_USER);
  }
}
