package io.balsa.kv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Rpc;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import java.util.List;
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

  private static MethodType type(Rpc rpc) {
    if (rpc.isUnary()) {
      return MethodType.UNARY;
    }
    return rpc.has(Rpc.Trait.BIDI) ? MethodType.BIDI_STREAMING : MethodType.SERVER_STREAMING;
  }
}
