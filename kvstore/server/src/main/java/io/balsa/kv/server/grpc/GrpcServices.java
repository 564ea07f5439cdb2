package io.balsa.kv.server.grpc;

import io.balsa.kv.api.ApiServices;
import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.call.Rpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Binds the table of RPCs to gRPC. A declared method without a row isn't bound, and fails with UNIMPLEMENTED. Stateless. */
public final class GrpcServices {
  private static final Map<String, Rpc> RPCS =
      Arrays.stream(Rpc.values()).collect(Collectors.toMap(Rpc::fullName, rpc -> rpc));

  private GrpcServices() {}

  public static List<ServerServiceDefinition> of(Dispatcher dispatcher) {
    return declared().map(service -> bind(service, dispatcher)).toList();
  }

  static Stream<ServiceDescriptor> declared() {
    return Stream.concat(
        ApiServices.ALL.stream(),
        Stream.of(
            HealthGrpc.getServiceDescriptor(),
            io.grpc.reflection.v1.ServerReflectionGrpc.getServiceDescriptor(),
            io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor()));
  }

  private static ServerServiceDefinition bind(ServiceDescriptor service, Dispatcher dispatcher) {
    List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
    for (MethodDescriptor<?, ?> method : service.getMethods()) {
      Rpc rpc = RPCS.get(method.getFullMethodName());
      if (rpc != null) {
        methods.add(bind(method, rpc, dispatcher));
      }
    }
    return withMethods(service, methods);
  }

  private static <R> ServerMethodDefinition<Object, Object> bind(
      MethodDescriptor<?, R> method, Rpc rpc, Dispatcher dispatcher) {
    WireMarshaller<R> responses = new WireMarshaller<>(method.getResponseMarshaller());
    return ServerMethodDefinition.create(
        method.toBuilder(RequestMarshaller.of(method.getRequestMarshaller()), responses).build(),
        (call, headers) -> GrpcCall.start(dispatcher, rpc, call, headers));
  }

  /** Returns a definition of the service with these methods. Keeps the service's schema, which reflection needs. */
  static ServerServiceDefinition withMethods(
      ServiceDescriptor service, List<ServerMethodDefinition<?, ?>> methods) {
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(service.getName())
            .setSchemaDescriptor(service.getSchemaDescriptor());
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder bound = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(bound::addMethod);
    return bound.build();
  }
}
