package io.balsa.kv.http;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;

/** A gRPC method that the gateway can call. The prototype is an empty request. */
record GatewayMethod(MethodDescriptor<Message, Message> descriptor, Message prototype) {

  static GatewayMethod of(MethodDescriptor<? extends Message, ? extends Message> method) {
    // The cast is safe, because all requests are built from the marshaller's prototype.
    @SuppressWarnings("unchecked")
    MethodDescriptor<Message, Message> descriptor = (MethodDescriptor<Message, Message>) method;
    if (descriptor.getRequestMarshaller() instanceof PrototypeMarshaller<Message> requests) {
      Message prototype = requests.getMessagePrototype();
      if (prototype != null) {
        return new GatewayMethod(descriptor, prototype);
      }
    }
    throw new IllegalArgumentException("not a method with protobuf messages: " + descriptor);
  }

  boolean hasSingleRequest() {
    return descriptor.getType().clientSendsOneMessage();
  }

  boolean hasSingleResponse() {
    return descriptor.getType().serverSendsOneMessage();
  }
}
