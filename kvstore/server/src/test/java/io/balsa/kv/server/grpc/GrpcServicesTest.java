package io.balsa.kv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.TestMember;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.MemoryBudget;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class GrpcServicesTest {
  @Test
  void tableHasOneRowOfTheRightKindForEachDeclaredMethod() {
    List<String> declared =
        GrpcServices.declared()
            .flatMap(service -> service.getMethods().stream())
            .map(method -> method.getFullMethodName() + " " + method.getType())
            .toList();
    assertThat(Rpc.values())
        .extracting(rpc -> rpc.fullName() + " " + type(rpc))
        .containsExactlyInAnyOrderElementsOf(declared);
  }

  @Test
  void codesHaveTheNumbersOfGrpc() {
    assertThat(Status.Code.values())
        .allMatch(code -> Code.of(code.value()).name().equals(code.name()));
    assertThat(Code.values())
        .allMatch(code -> Status.Code.valueOf(code.name()).value() == code.number());
  }

  @Test
  void malformedRequestFailsWithEtcdsCode() {
    // Send a put with a binary key to UserGet. The key has the same field number as the user's
    // name, which must be UTF-8.
    var method =
        KVGrpc.getPutMethod().toBuilder().setFullMethodName(Rpc.USER_GET.fullName()).build();
    PutRequest request = PutRequest.newBuilder().setKey(ByteString.fromHex("ff")).build();
    TestMember member = new TestMember(MemoryBudget.UNLIMITED);
    try (InProcessChannel server = new InProcessChannel(member.dispatcher, Runnable::run)) {
      assertThatThrownBy(() ->
              ClientCalls.blockingUnaryCall(
                  server.open().orElseThrow(), method, CallOptions.DEFAULT, request))
          .hasMessageStartingWith("INTERNAL: grpc: error unmarshalling request: ");
    }
  }

  @Test
  void unreadStreamInThisProcessEndsOnlyIfMemoryIsShort() {
    MemoryBudget budget = new MemoryBudget(1 << 20);
    ClientMemory memory =
        new ClientMemory(
            budget,
            budget,
            budget,
            ClientMemory.UNLIMITED.pool(),
            ClientMemory.UNLIMITED.rejections());
    TestMember member = new TestMember(budget);
    member.handlers.bidi(
        Rpc.WATCH,
        call -> {
          call.memory().reservation().set(1000);
          call.send(WatchResponse.getDefaultInstance());
        });
    try (InProcessChannel server = new InProcessChannel(member.dispatcher, Runnable::run)) {
      for (int requested : List.of(0, 2)) {
        var call =
            server.open().orElseThrow().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.request(requested);
      }
      IntStream.range(0, 5).forEach(check -> server.checkProgress(memory));
      assertThat(budget.used()).isEqualTo(2000);

      try (MemoryBudget.Reservation others = budget.open()) {
        others.set(budget.bytesMax());
        IntStream.range(0, 5).forEach(check -> server.checkProgress(memory));
      }
      assertThat(budget.used()).isEqualTo(1000);
    }
  }

  private static MethodType type(Rpc rpc) {
    if (rpc.isUnary()) {
      return MethodType.UNARY;
    }
    return rpc.has(Rpc.Trait.BIDI) ? MethodType.BIDI_STREAMING : MethodType.SERVER_STREAMING;
  }
}
