package io.balsa.kv.api;

import com.google.protobuf.Message;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.lock.LockGrpc;
import io.balsa.kv.proto.standby.StandbyGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServiceDescriptor;
import java.util.List;
import java.util.Objects;

/** The services that the {@code .proto} files declare, and the types of their messages. Stateless. */
public final class ApiServices {
  /**
   * The header size limit that a client announces in its HTTP/2 settings to signal that it fails over to another member after a
   * refusal. An unfit member then accepts the connection and says why it can't serve, instead of leaving it unanswered. The
   * signal is an unusual limit because gRPC doesn't let a client send a custom setting.
   */
  public static final int FAILOVER_HEADER_LIMIT = 0xBA15;

  public static final List<ServiceDescriptor> ALL =
      List.of(
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          ElectionGrpc.getServiceDescriptor(),
          AdminGrpc.getServiceDescriptor(),
          StandbyGrpc.getServiceDescriptor());

  private ApiServices() {}

  /** The protobuf default instances of a gRPC method's request and response. */
  public record Prototypes(Message request, Message response) {}

  /**
   * @param fullName such as {@code etcdserverpb.KV/Range}
   * @throws java.util.NoSuchElementException if there is no such method
   */
  public static MethodDescriptor<?, ?> method(String fullName) {
    return ALL.stream()
        .flatMap(service -> service.getMethods().stream())
        .filter(declared -> declared.getFullMethodName().equals(fullName))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the default instances of a {@linkplain #method method}'s request and response. */
  public static Prototypes prototypes(String fullName) {
    MethodDescriptor<?, ?> method = method(fullName);
    return new Prototypes(
        prototype(method.getRequestMarshaller()), prototype(method.getResponseMarshaller()));
  }

  private static Message prototype(MethodDescriptor.Marshaller<?> messages) {
    return (Message)
        Objects.requireNonNull(((PrototypeMarshaller<?>) messages).getMessagePrototype());
  }
}
