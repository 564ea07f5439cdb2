package io.balsa.kv.server.grpc;

import com.google.protobuf.Message;
import io.balsa.kv.call.BidiCall;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.request.Feature;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;

/**
 * Runs grpc-java's reflection services as handlers, so that their calls are limited and observed like all others. They
 * find the server in gRPC's context, which they still have because the dispatcher never delays their start.
 */
public final class ReflectionService implements Feature {
  @Override
  @SuppressWarnings("deprecation") // Older tools use v1alpha.
  public void serve(Handlers handlers) {
    serve(handlers, Rpc.REFLECTION, ProtoReflectionServiceV1.newInstance());
    serve(handlers, Rpc.OLD_REFLECTION, ProtoReflectionService.newInstance());
  }

  @SuppressWarnings("unchecked") // The requests were parsed for this method.
  private static void serve(Handlers handlers, Rpc rpc, BindableService service) {
    var method =
        (ServerMethodDefinition<Message, Message>) service.bindService().getMethod(rpc.fullName());
    handlers.<Message, Message>bidi(rpc, call -> new Adapter(method, call).start());
  }

  private static final class Adapter extends ServerCall<Message, Message> {
    private final ServerMethodDefinition<Message, Message> method;
    private final BidiCall<Message, Message> call;

    Adapter(ServerMethodDefinition<Message, Message> method, BidiCall<Message, Message> call) {
      this.method = method;
      this.call = call;
    }

    void start() {
      ServerCall.Listener<Message> service =
          method.getServerCallHandler().startCall(this, new Metadata());
      call.receive(service::onMessage, service::onHalfClose);
      call.onReady(service::onReady);
    }

    @Override
    public void request(int requests) {
      call.pull(requests);
    }

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(Message response) {
      call.send(response);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (status.isOk()) {
        call.complete();
      } else {
        call.fail(status.asException());
      }
    }

    @Override
    public boolean isReady() {
      return call.isReady();
    }

    @Override
    public boolean isCancelled() {
      return call.isClosed();
    }

    @Override
    public MethodDescriptor<Message, Message> getMethodDescriptor() {
      return method.getMethodDescriptor();
    }
  }
}
